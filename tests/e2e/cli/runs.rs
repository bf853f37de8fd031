//! The options of a run.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use akrida::cli::flags::logging::LogLevel;
use akrida::cli::run_options::{ClientCertificate, Console, Log, Outputs, ProjectOptions, Tls};
use akrida::cli::{ExpectedWorkers, Invocation, RunOptions, StartMode};
use akrida_api::RunParams;
use akrida_kind::options::{LocustOptions, NetworkOptions};
use akrida_notice::Code;
use akrida_results::validity;
use akrida_results::verdict::evaluate;
use akrida_results::view::RunView;

use super::surroundings::Surroundings;

#[test]
fn defaults_are_those_of_locust() {
    let expected = RunOptions {
        scenario_text: None,
        introduction: Vec::new(),
        against: None,
        scenario: PathBuf::from("akrida.yml"),
        script: Default::default(),
        locust: LocustOptions {
            is_drop_in: false,
            stats_settings: Default::default(),
            is_default_file: true,
            python: None,
            arguments: Vec::new(),
            contested: Vec::new(),
            unknown_keys: Vec::new(),
            otel: false,
            processes: NonZeroUsize::MIN,
            client: akrida_kind::options::LocustClient::Native,
        },
        project: ProjectOptions::default(),
        host: None,
        params: RunParams {
            users: 1,
            spawn_rate_per_s: 1.0,
            run_time: None,
            stop_timeout: Duration::ZERO,
            reset_stats: false,
            profile: None,
            thresholds: Vec::new(),
            arrival_rate_per_s: None,
            max_users: None,
            max_names: None,
            baseline: None,
            baseline_estimates: None,
            tolerance: None,
            higher_is_better: Vec::new(),
            ignore: Vec::new(),
            observe_url: None,
            observe: Vec::new(),
            exit_code_on_error: None,
            fail_on_invalid: false,
            strict: false,
            may_be_stopped: false,
            seed: None,
            ..RunParams::default()
        },
        given: ["headless"].into_iter().collect(),
        mode: StartMode::Headless,
        notices: Default::default(),
        outputs: Outputs::default(),
        console: Console { only_summary: false, print_stats: false },
        tags: Vec::new(),
        exclude_tags: Vec::new(),
        user_classes: Vec::new(),
        class_changes: Vec::new(),
        equal_weights: false,
        processes: NonZeroUsize::new(2).unwrap(),
        workers: ExpectedWorkers::default(),
        network: NetworkOptions {
            observed_server: None,
            tls: Tls { insecure: false, ca: None, client: None },
            dns: None,
            allowed_hosts: Vec::new(),
            pinned_addresses: Vec::new(),
            unix_socket: None,
        },

        log: Log::default(),
        request_log: None,
    };
    assert_eq!(Surroundings::with_scenario().run(&["--headless"]), expected);
}

#[test]
fn a_whole_command_line() {
    let run = Surroundings::empty().run(&[
        "-f",
        "first.yml",
        "-H",
        "http://127.0.0.1:8000",
        "-u",
        "1000",
        "-r",
        "100",
        "-t",
        "60s",
        "-s",
        "500ms",
        "--headless",
        "--csv",
        "out/run",
        "--csv-full-history",
        "--html",
        "{u}-{r}-{t}.html",
        "--json",
        "--json-file",
        "v1.2",
        "--summary-json",
        "sum.json",
        "--junit",
        "junit.xml",
        "--only-summary",
        "-T",
        "a",
        "-E",
        "b",
        "--processes",
        "-1",
        "-L",
        "debug",
        "--insecure",
        "--client-cert",
        "c.pem",
        "--client-key",
        "k.pem",
        "Visitor",
        "Buyer",
    ]);
    assert_eq!(run.scenario, Path::new("first.yml"));
    assert_eq!(run.host.as_deref(), Some("http://127.0.0.1:8000"));
    assert_eq!((run.params.users, run.params.spawn_rate_per_s), (1_000, 100.0));
    assert_eq!(
        (run.params.run_time, run.params.stop_timeout),
        (Some(Duration::from_secs(60)), Duration::from_millis(500))
    );
    let outputs = Outputs {
        markdown: None,
        csv_prefix: Some("out/run".into()),
        csv_full_history: true,
        html: Some("{u}-{r}-{t}.html".into()),
        json_stdout: true,
        json_file: Some("v1.2.json".into()),
        summary_json: Some("sum.json".into()),
        junit: Some("junit.xml".into()),
        otlp: akrida_push::otlp::Otlp::Off,
    };
    assert_eq!(run.outputs, outputs);
    assert_eq!((run.tags, run.exclude_tags), (vec!["a".to_owned()], vec!["b".to_owned()]));
    assert_eq!(run.processes.get(), 2);
    assert_eq!(run.log.config.level, LogLevel::Debug);
    let client = ClientCertificate { certificate: "c.pem".into(), key: "k.pem".into() };
    assert_eq!(run.network.tls, Tls { insecure: true, ca: None, client: Some(client) });
    assert_eq!(run.user_classes, ["Visitor", "Buyer"]);
    assert!(run.notices.is_empty());
}

#[test]
fn a_json_file_that_is_named_in_full_keeps_its_name() {
    let run = Surroundings::with_scenario().run(&["--json-file", "out.json"]);
    assert_eq!(run.outputs.json_file.as_deref(), Some(Path::new("out.json")));
}

#[test]
fn how_a_run_starts() {
    let surroundings = Surroundings::with_scenario();
    let mode = |arguments: &[&str]| surroundings.run(arguments).mode;
    let autostart = |seconds: Option<u64>| StartMode::Autostart { autoquit: seconds.map(Duration::from_secs) };
    assert_eq!(mode(&["--headless"]), StartMode::Headless);
    assert_eq!(mode(&["--headless", "--autostart"]), StartMode::Headless);
    assert_eq!(mode(&[]), StartMode::WebUi);
    assert_eq!(mode(&["--headless", "--headful"]), StartMode::WebUi);
    assert_eq!(mode(&["--autostart"]), autostart(None));
    assert_eq!(mode(&["--autostart", "--autoquit", "5"]), autostart(Some(5)));
    assert_eq!(mode(&["--autostart", "--autoquit", "-1"]), autostart(None));
}

#[test]
fn the_last_of_a_repeated_option_counts() {
    assert_eq!(
        Surroundings::with_scenario().run(&["-u", "1", "--users=2", "--headless", "--headless"]).params.users,
        2
    );
}

#[test]
fn other_questions_take_the_same_options() {
    let surroundings = Surroundings::with_scenario();
    let Ok(Invocation::List(options)) = surroundings.parse(&["-l"]) else { panic!("no list") };
    assert_eq!(options.scenario, Path::new("akrida.yml"));
    for (flag, as_json) in [("--show-task-ratio", false), ("--show-task-ratio-json", true)] {
        let Ok(Invocation::TaskRatio { json, options }) = surroundings.parse(&[flag, "-u", "3", "-T", "a"]) else {
            panic!("{flag} is no question");
        };
        assert_eq!((json, options.params.users, options.tags), (as_json, 3, vec!["a".to_owned()]));
    }
}

#[test]
fn how_a_run_ends() {
    let surroundings = Surroundings::with_scenario();
    let strict = surroundings.run(&["--fail-on-invalid"]);
    let lenient = surroundings.run(&["--exit-code-on-error", "7"]);
    let silent = surroundings.run(&["--exit-code-on-error", "0"]);
    let code = |has_failed: bool, is_invalid: bool, options: &RunOptions| {
        let mut view = RunView::before_the_first();
        view.total.failures = has_failed.into();
        view.validity.reasons.extend(is_invalid.then(|| (validity::Verdict::Invalid, "late".to_owned())));
        evaluate(&view, &options.params.to_gate(), None).exit_code
    };
    assert_eq!(
        [code(false, false, &strict), code(true, false, &strict), code(true, true, &strict)],
        [0, 1, 3].map(Some)
    );
    assert_eq!(
        [code(false, true, &lenient), code(true, true, &lenient), code(true, false, &silent)],
        [0, 7, 0].map(Some)
    );
}

#[test]
fn options_that_only_a_locustfile_knows_are_set_aside() {
    let arguments = ["-f", "l.py", "--title", "a", "-u", "5", "--quick", "--depth=2", "--", "Visitor"];
    let run = Surroundings::empty().run(&arguments);
    assert_eq!(run.locust.arguments, ["--title", "a", "--quick", "--depth=2"]);
    assert_eq!((run.params.users, run.user_classes), (5, vec!["Visitor".to_owned()]));
    // Only Locust knows which of these words are values, and which are user classes.
    let run = Surroundings::empty().run(&["-f", "l.py", "--ids", "1", "-2", "3", "-u", "5", "--quick", "Visitor"]);
    assert_eq!(run.locust.arguments, ["--ids", "1", "-2", "3", "--quick", "Visitor"]);
    assert_eq!((run.params.users, run.user_classes), (5, Vec::new()));
    let run = Surroundings::empty().run(&["-f", "l.py", "--data-dir", "a", "--", "Visitor", "--data-dir", "b"]);
    assert_eq!(run.locust.arguments, ["--data-dir", "b"]);
    assert_eq!(run.user_classes, ["Visitor"]);
}

#[test]
fn short_options_of_a_locustfile_are_set_aside() {
    let run =
        Surroundings::empty().run(&["-m", "small", "-fl.py", "-u5", "-mlarge", "-r", "2", "-i", "-5", "-vv", "-é"]);
    assert_eq!(run.locust.arguments, ["-m", "small", "-mlarge", "-i", "-5", "-vv", "-é"]);
    assert_eq!((run.params.users, run.params.spawn_rate_per_s), (5, 2.0));
    let problems = Surroundings::with_scenario().problems(&["-m", "small"]);
    assert!(matches!(&problems[..], [one] if one.starts_with("unknown option -m")), "{problems:?}");
}

#[test]
fn an_option_that_a_locustfile_claims_is_not_akridas_in_any_layer() {
    let surroundings = Surroundings::empty().file("here/locust.conf", "users = many\nspawn-rate = 4\n");
    let arguments = ["-f", "l.py", "--headless", "--users", "all", "-u", "3"];
    let Ok(Invocation::Run(run)) = surroundings.parse_with_claims(&arguments, &["--users"]) else { panic!("no run") };
    assert_eq!(run.locust.arguments, ["--users=many", "--users", "all"]);
    assert_eq!((run.params.users, run.params.spawn_rate_per_s, run.locust.contested.len()), (3, 4.0, 0));
    let unclaimed = surroundings.parse_with_claims(&arguments, &[]).expect_err("not a number");
    assert!(unclaimed.text().contains("locust.conf:1: users: "), "{unclaimed}");
}

#[test]
fn a_locustfile_gets_its_options_whoever_names_it() {
    let named = Surroundings::empty().variable("LOCUST_LOCUSTFILE", "l.py");
    assert_eq!(named.run(&["--title", "a"]).locust.arguments, ["--title", "a"]);
    assert!(named.problems(&["-f", "a.yml", "--title", "a"])[0].starts_with("unknown option --title"));
    let settings = "locustfile = l.py\nusers = 5\ntitle = a b\nids = [1, 2]\n";
    let run = Surroundings::empty().file("here/locust.conf", settings).run(&["--title=c"]);
    assert_eq!(run.locust.arguments, ["--title=a b", "--ids", "1", "2", "--title=c"]);
    assert_eq!(run.params.users, 5);
}

#[test]
fn users_of_a_locustfile_take_any_text_for_a_host() {
    let run = Surroundings::empty().run(&["-f", "l.py", "-H", "grpc.test:50051"]);
    assert_eq!(run.host.as_deref(), Some("grpc.test:50051"));
    assert_eq!(Surroundings::with_scenario().problems(&["-H", "grpc.test:50051"]).len(), 1);
}

#[test]
fn a_locustfile_runs_in_one_process_unless_more_are_asked_for() {
    let processes = |arguments: &[&str]| {
        let run = Surroundings::empty().run(&[&["-f", "l.py", "--headless"][..], arguments].concat());
        (run.locust.processes.get(), run.notices.to_codes() == [Code::CoresUnused])
    };
    assert_eq!([processes(&[]), processes(&["--processes", "-1"])], [(1, true), (2, false)]);
    let worker = Surroundings::empty().worker(&["--worker", "-f", "-"]);
    assert_eq!((worker.options.processes.get(), worker.options.locust.processes.get()), (2, 1));
}
