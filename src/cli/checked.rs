//! Checks the options against each other and fills in the defaults.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use akrida_api::RunParams;
use akrida_config::logging::LoggingConfig;
use akrida_kind::given_options::GivenOptions;
use akrida_kind::option_problem::Problem;
use akrida_kind::options::{
    ClientCertificate, Console, ExpectedWorkers, LocustOptions, Log, NetworkOptions, Outputs, ProjectOptions,
    RunOptions, ScriptOptions, StartMode, Tls,
};
use akrida_locustfile::{SENT_LOCUSTFILE, is_locustfile};
use akrida_model::class_change::ClassChange;
use akrida_model::observe::ServerAccess;
use akrida_notice::{Code, Notice};
use akrida_push::otlp::Otlp;

use super::flags::connection::ConnectionFlags;
use super::flags::logging::LoggingFlags;
use super::flags::output::OutputFlags;
use super::layers::Effective;
use super::roles::Role;
use super::scenario_source::Source;
use super::values::{self, PROCESSES_MAX, Processes};
use super::{Environment, Flags, class_changes, opentelemetry, option_notices, otlp, start_mode};

/// What does not follow from one option alone.
struct Decided {
    scenario: PathBuf,
    class_changes: Vec<ClassChange>,
    mode: StartMode,
    given: GivenOptions,
    otel: bool,
    otlp: Otlp,
    baseline_estimates: Option<String>,
    observed_server: Option<ServerAccess>,
}

/// Fills in the defaults and checks the options against each other.
///
/// # Errors
/// All that does not fit, each with the place where the option was set.
pub(super) fn check(
    flags: &Flags,
    effective: &Effective,
    environment: &Environment,
    source: &Source,
    role: Role,
) -> Result<RunOptions, Vec<Problem>> {
    let mut problems = unmet_needs(flags, effective);
    let conflict = flags.connection.resolve_conflict();
    problems.extend(conflict.map(|message| Problem::new(effective.origin("resolve"), "resolve", message)));
    if source.is_for_cluster() && flags.capture.request_log.is_some() {
        let message = "each worker writes its own request log: start the workers with this option";
        problems.push(Problem::new(effective.origin("request-log"), "request-log", message.to_owned()));
    }
    let scenario = or_noted(source.scenario(flags, effective, environment, role), &mut problems);
    problems.extend(request_log_conflict(flags, effective, environment, &scenario));
    // A program may bear the name of a directory.
    let is_python = !source.is_program() && is_locustfile(&scenario, &environment.current_dir);
    if !source.is_program() && !is_python {
        let refused = flags.load.host.as_deref().and_then(|host| values::http_host(host).err());
        problems.extend(refused.map(|message| Problem::new(effective.origin("host"), "host", message)));
    }
    let runs_locustfile = is_python || scenario.as_os_str() == SENT_LOCUSTFILE;
    let otel = or_noted(opentelemetry::decide(flags, effective, role, runs_locustfile), &mut problems);
    let otlp = or_noted(otlp::decide(flags, environment, role), &mut problems);
    // A worker gets them with the run.
    let of_classes = if role == Role::Worker { &[][..] } else { &flags.scenario.config_users[..] };
    let class_changes = class_changes::read(of_classes, environment)
        .map_err(|message| Problem::new(effective.origin("config-users"), "config-users", message));
    let class_changes = or_noted(class_changes, &mut problems);
    let problem = |key, message| Problem::new(effective.origin(key), key, message);
    let summary = flags.output.summary_json.as_ref().and_then(|file| file.canonicalize().ok());
    if summary.is_some() && flags.analysis.baseline.iter().any(|file| file.canonicalize().ok() == summary) {
        problems.push(problem(
            "baseline",
            "--summary-json names the same file, so a slow run would become the baseline".to_owned(),
        ));
    }
    let baseline = if role == Role::Worker { Ok(None) } else { flags.analysis.read_baseline() };
    let baseline_estimates = or_noted(baseline.map_err(|message| problem("baseline", message)), &mut problems);
    let observed_server =
        or_noted(flags.analysis.parse_server().map_err(|message| problem("observe-url", message)), &mut problems);
    if !problems.is_empty() {
        return Err(problems);
    }
    let mode = if source.is_for_cluster() { StartMode::Headless } else { start_mode::decide(&flags.load) };
    let given = option_notices::list_given(effective.settings());
    Ok(filled_in(
        flags,
        environment,
        Decided { scenario, class_changes, mode, given, otel, otlp, baseline_estimates, observed_server },
    ))
}

/// The request log is appended to its file, which would damage a scenario and be overwritten by a report.
fn request_log_conflict(
    flags: &Flags,
    effective: &Effective,
    environment: &Environment,
    scenario: &Path,
) -> Option<Problem> {
    let log = environment.current_dir.join(flags.capture.request_log.as_ref()?);
    let Outputs { html, json_file, summary_json, junit, markdown, .. } = outputs(&flags.output);
    let files = [
        ("--locustfile", Some(scenario.to_owned())),
        ("--html", html),
        ("--json-file", json_file),
        ("--summary-json", summary_json),
        ("--junit", junit),
        ("--markdown", markdown),
        ("--logfile", flags.logging.logfile.clone()),
    ];
    let is_log = |file: &PathBuf| environment.current_dir.join(file) == log;
    let (option, _) = files.iter().find(|(_, file)| file.as_ref().is_some_and(is_log))?;
    let message = format!("{option} names the same file; the request log needs its own");
    Some(Problem::new(effective.origin("request-log"), "request-log", message))
}

/// The value, or an empty one in its place once the problem is noted.
fn or_noted<T: Default>(value: Result<T, Problem>, problems: &mut Vec<Problem>) -> T {
    value.unwrap_or_else(|problem| {
        problems.push(problem);
        T::default()
    })
}

/// The options that were given without the option that they need.
fn unmet_needs(flags: &Flags, effective: &Effective) -> Vec<Problem> {
    let Flags { load, connection, output, capture, .. } = flags;
    let autoquits = matches!(load.autoquit, Some(super::values::Autoquit::After(_)));
    [
        ("csv-full-history", output.csv_full_history, "csv", output.csv.is_some()),
        ("debug-secrets", flags.scenario.debug_secrets, "debug-user", flags.scenario.debug_user),
        ("debug-body", flags.scenario.debug_body.is_some(), "debug-user", flags.scenario.debug_user),
        ("request-log-lines", capture.request_log_lines.is_some(), "request-log", capture.request_log.is_some()),
        ("trace-sampled", capture.trace_sampled.is_some(), "trace-context", capture.trace_context),
        ("autoquit", autoquits, "autostart", load.autostart),
        ("client-cert", connection.client_cert.is_some(), "client-key", connection.client_key.is_some()),
        ("client-key", connection.client_key.is_some(), "client-cert", connection.client_cert.is_some()),
    ]
    .into_iter()
    .filter(|(_, given, _, met)| *given && !met)
    .map(|(key, _, needed, _)| Problem::new(effective.origin(key), key, format!("needs --{needed}")))
    .collect()
}

fn filled_in(flags: &Flags, environment: &Environment, decided: Decided) -> RunOptions {
    let Flags { scenario: selection, load, connection, cluster, output, capture, analysis, logging } = flags;
    let Decided { scenario, class_changes, mode, given, otel, otlp, baseline_estimates, observed_server } = decided;
    RunOptions {
        scenario,
        scenario_text: None,
        introduction: Vec::new(),
        locust: LocustOptions {
            python: selection.python.clone(),
            arguments: Vec::new(),
            contested: Vec::new(),
            unknown_keys: Vec::new(),
            otel,
            processes: processes(load.processes.unwrap_or(Processes::Count(NonZeroUsize::MIN)), environment),
            client: connection.locust_client.unwrap_or_default(),
            is_drop_in: environment.is_named_locust,
            stats_settings: Default::default(),
            is_default_file: selection.locustfile.is_none(),
        },
        script: ScriptOptions {
            program: selection.k6.clone(),
            variables: selection.env.clone(),
            arguments: Vec::new(),
        },
        project: ProjectOptions {
            directory: selection.project.clone(),
            installs_requirements: cluster.install_requirements,
            ..ProjectOptions::default()
        },
        host: load.host.clone(),
        against: analysis.against.clone(),
        // With the web UI, the operator may stop the run there.
        params: RunParams {
            may_be_stopped: mode != StartMode::Headless,
            baseline_estimates,
            observe_url: observed_server.as_ref().map(ServerAccess::public_url),
            ..analysis.add_to(capture.add_to(load.to_params(output.profile.clone())))
        },
        given,
        mode,
        notices: otlp.warnings().into_iter().map(|text| Notice::new(Code::VariableIgnored, text)).collect(),
        outputs: Outputs { otlp, ..outputs(output) },
        console: Console { only_summary: output.only_summary, print_stats: output.print_stats },
        tags: selection.tags.clone(),
        exclude_tags: selection.exclude_tags.clone(),
        user_classes: selection.user_classes.clone(),
        class_changes,
        equal_weights: selection.equal_weights,
        processes: processes(load.processes.unwrap_or(Processes::Cores), environment),
        workers: ExpectedWorkers { count: cluster.expect_workers, max_wait: cluster.expect_workers_max_wait },
        network: NetworkOptions {
            tls: tls(connection),
            dns: connection.dns,
            observed_server,
            allowed_hosts: connection.allow_host.clone(),
            pinned_addresses: connection.resolve.clone(),
            unix_socket: connection.unix_socket.clone(),
        },

        log: log(logging),
        request_log: capture.request_log(),
    }
}

fn processes(asked_for: Processes, environment: &Environment) -> NonZeroUsize {
    let max = NonZeroUsize::new(PROCESSES_MAX).unwrap_or(NonZeroUsize::MIN);
    match asked_for {
        Processes::Cores => environment.cores.min(max),
        Processes::Count(count) => count,
    }
}

fn outputs(output: &OutputFlags) -> Outputs {
    Outputs {
        csv_prefix: output.csv.clone(),
        csv_full_history: output.csv_full_history,
        html: output.html.clone().map(PathBuf::from),
        json_stdout: output.json,
        json_file: output.json_file.clone().map(Outputs::add_json_extension),
        summary_json: output.summary_json.clone(),
        junit: output.junit.clone(),
        markdown: output.markdown.clone(),
        otlp: Otlp::Off,
    }
}

fn tls(connection: &ConnectionFlags) -> Tls {
    let client = connection.client_cert.clone().zip(connection.client_key.clone());
    Tls {
        insecure: connection.insecure,
        ca: connection.cacert.clone(),
        client: client.map(|(certificate, key)| ClientCertificate { certificate, key }),
    }
}

fn log(logging: &LoggingFlags) -> Log {
    let (level, format) = (logging.loglevel.unwrap_or_default(), logging.log_format.unwrap_or_default());
    let config = LoggingConfig { level, format, file: logging.logfile.clone(), ..LoggingConfig::default() };
    Log { config, skip: logging.skip_log_setup, is_for_one_machine: false }
}
