//! Decides whether the process is a master or a worker, and with which configuration.

use std::num::NonZeroUsize;
use std::path::Path;
use std::time::Duration;

use akrida_config::logging::LoggingConfig;
use akrida_config::master::defaults;
use akrida_config::master::resolve::MasterError;
use akrida_config::monitoring::ObservedPorts;
use akrida_config::written::{MasterFile, RawCluster, WorkerFile};
use akrida_config::{ConfigFile, MasterOverrides, WorkerOverrides};
use akrida_enrollment::identity::Identity;
use akrida_kind::option_problem::{Origin, Problem};
use akrida_kind::options::{Log, ProjectOptions, RunOptions, StartMode};
use akrida_node::role::{MasterRole, OptionalDefaults, WorkerRole};
use akrida_node::worker::add_remembered_masters;
use akrida_state::limits::LOST_AFTER;

use super::flags::Flags;
use super::flags::cluster::ClusterFlags;
use super::layers::{Effective, is_cluster_file};
pub use super::node_file::read_file;
use super::{Environment, Invocation};

/// That of ZeroMQ. Scripts start a master and its workers at once, and wait only seconds for the run.
const LOCUST_RECONNECT_INTERVAL: Duration = Duration::from_millis(100);

/// What the process is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// A run on one machine.
    Alone,
    Master,
    Worker,
}

impl Role {
    /// The fallback for an undetermined role, so that other problems are still found: a master needs the fewest
    /// options.
    pub(super) const UNKNOWN: Self = Self::Master;
}

/// Where the only master of a run on one machine listens for workers, although none may connect.
const LOOPBACK: &str = "127.0.0.1";

/// Reads the configuration of masters or workers that `--config` names, if it names one.
///
/// # Errors
/// Everything that is wrong with it.
pub(super) fn cluster_file(flags: &Flags, environment: &Environment) -> Result<Option<ConfigFile>, Vec<Problem>> {
    let Some(file) = flags.scenario.config.as_deref().filter(|file| is_cluster_file(file)) else { return Ok(None) };
    read_file(file, "config", environment).map(Some)
}

/// Determines the role from the option with the highest precedence, or else from the configuration file.
///
/// # Errors
/// If two options of equal precedence conflict.
pub(super) fn decide(flags: &Flags, effective: &Effective, file: Option<&ConfigFile>) -> Result<Role, Problem> {
    let mut claims: Vec<(u8, Role, String)> = Vec::new();
    for (key, role, is_claimed) in
        [("master", Role::Master, flags.cluster.master), ("worker", Role::Worker, flags.cluster.worker)]
    {
        if is_claimed {
            claims.push((strength(&effective.origin(key)), role, format!("--{key}")));
        }
    }
    let name = flags.scenario.config.as_deref().unwrap_or(Path::new("")).display();
    match file {
        Some(ConfigFile::Master(_)) => claims.push((strength(&Origin::CommandLine), Role::Master, name.to_string())),
        Some(ConfigFile::Worker(_)) => claims.push((strength(&Origin::CommandLine), Role::Worker, name.to_string())),
        None => {}
    }
    let strongest = claims.iter().map(|(strength, ..)| *strength).max();
    let claim_of = |wanted| claims.iter().find(|(strength, role, _)| Some(*strength) == strongest && *role == wanted);
    match (claim_of(Role::Master), claim_of(Role::Worker)) {
        (Some((.., master)), Some((.., worker))) => Err(both(master, worker)),
        (Some(_), None) => Ok(Role::Master),
        (None, Some(_)) => Ok(Role::Worker),
        (None, None) => Ok(Role::Alone),
    }
}

fn both(master: &str, worker: &str) -> Problem {
    Problem::on_command_line(format!("{master} asks for a master and {worker} for a worker; allowed: one of them"))
}

/// How strong the layer is that something was set in.
fn strength(origin: &Origin) -> u8 {
    match origin {
        Origin::CommandLine => 3,
        Origin::Variable(name) if name.starts_with("AKRIDA_") => 2,
        Origin::Variable(_) => 1,
        Origin::File { .. } | Origin::Document { .. } => 0,
    }
}

/// The role with what it runs by.
///
/// # Errors
/// If the configuration and the options do not make one.
pub(super) fn with_role(
    role: Role,
    file: Option<ConfigFile>,
    flags: &Flags,
    options: RunOptions,
    effective: &Effective,
    environment: &Environment,
) -> Result<Invocation, Problem> {
    let scenario = Some(options.scenario.clone()).filter(|scenario| !scenario.as_os_str().is_empty());
    environment.with_surroundings(|surroundings| match role {
        Role::Alone if options.mode == StartMode::Headless => Ok(Invocation::Run(Box::new(options))),
        Role::Alone => {
            let config = of_one_machine()
                .resolve(overrides_of_one_machine(flags), surroundings)
                .map_err(|error| master_problem(&error, effective))?;
            let keeps_data = flags.cluster.data_dir.is_some();
            let log = Log { is_for_one_machine: true, ..options.log.clone() };
            let project = ProjectOptions { stays_here: true, ..options.project.clone() };
            let options = RunOptions { log, project, ..options };
            Ok(Invocation::Master(Box::new(MasterRole {
                config,
                config_file: None,
                scenario,
                options,
                runs_users: true,
                keeps_data,
                is_for_one_run: false,
                optional: OptionalDefaults::default(),
            })))
        }
        Role::Master => {
            let exits_with_run =
                matches!(options.mode, StartMode::Headless | StartMode::Autostart { autoquit: Some(_) });
            let is_for_one_run = exits_with_run && file.is_none();
            let is_like_locust = file.is_none() && options.mode == StartMode::Headless;
            let optional = OptionalDefaults {
                data_dir: is_like_locust && flags.cluster.data_dir.is_none(),
                web_port: is_like_locust && flags.cluster.web_port.is_none(),
            };
            let file = match file {
                Some(ConfigFile::Master(file)) => *file,
                Some(ConfigFile::Worker(_)) | None => MasterFile::default(),
            };
            let has_joined = file.trust.tls.as_ref().is_some_and(|tls| Identity::find(&tls.certificate).is_some());
            let config = file
                .resolve(MasterOverrides { has_joined, ..master_overrides(flags) }, surroundings)
                .map_err(|error| master_problem(&error, effective))?;
            let options = RunOptions { log: log(&config.logging, flags), ..options };
            Ok(Invocation::Master(Box::new(MasterRole {
                config,
                config_file: flags.scenario.config.clone().filter(|file| is_cluster_file(file)),
                scenario,
                options,
                runs_users: false,
                keeps_data: true,
                is_for_one_run,
                optional,
            })))
        }
        Role::Worker => {
            let mut file = match file {
                Some(ConfigFile::Worker(file)) => *file,
                Some(ConfigFile::Master(_)) | None => WorkerFile::default(),
            };
            if options.locust.is_drop_in {
                file.reconnect_interval.get_or_insert(LOCUST_RECONNECT_INTERVAL);
            }
            let cores = file.cpu_millis.and_then(|millis| NonZeroUsize::new(millis.div_ceil(1_000) as usize));
            let mut config = file
                .resolve(worker_overrides(flags, effective), surroundings)
                .map_err(|error| Problem::on_command_line(error.to_string()))?;
            add_remembered_masters(&mut config);
            let project = ProjectOptions { data_dir: Some(config.data_dir.clone()), ..options.project.clone() };
            let mut options = RunOptions { log: log(&config.logging, flags), project, ..options };
            if let Some(cores) = cores {
                if options.locust.processes > cores {
                    config.warnings.push(format!("cpu_limit reduces --processes to {cores}"));
                }
                options.processes = options.processes.min(cores);
                options.locust.processes = options.locust.processes.min(cores);
            }
            let listen = flags.cluster.listen.clone();
            let config_file = flags.scenario.config.clone().filter(|file| is_cluster_file(file));
            Ok(Invocation::Worker(Box::new(WorkerRole { config, config_file, scenario, listen, options })))
        }
    })
}

/// The configuration of the only master of a single-machine run: it has no peers to wait for before becoming leader,
/// and its worker is silent only while the whole process is stalled.
fn of_one_machine() -> MasterFile {
    let election_timeout = Some(defaults::ELECTION_TIMEOUT_ALONE);
    MasterFile {
        cluster: RawCluster { election_timeout, ..RawCluster::default() },
        worker_timeout: Some(LOST_AFTER),
        max_retries: Some(u32::MAX),
        ..MasterFile::default()
    }
}

fn overrides_of_one_machine(flags: &Flags) -> MasterOverrides {
    MasterOverrides {
        node: None,
        bind_host: Some(LOOPBACK.to_owned()),
        bind_port: Some(0),
        expect_workers: None,
        expect_wait: None,
        ..master_overrides(flags)
    }
}

fn log(logging: &LoggingConfig, flags: &Flags) -> Log {
    Log { config: logging.clone(), skip: flags.logging.skip_log_setup, is_for_one_machine: false }
}

fn master_problem(error: &MasterError, effective: &Effective) -> Problem {
    let message = error.to_string();
    match error {
        MasterError::UnknownNode { .. } | MasterError::NodeNotNamed { .. } | MasterError::BadName { .. } => {
            Problem::new(effective.origin("node"), "node", message)
        }
        MasterError::PortTakenTwice { .. } | MasterError::NobodyMayLogIn | MasterError::HalfTls { .. } => {
            Problem::on_command_line(message)
        }
    }
}

fn master_overrides(flags: &Flags) -> MasterOverrides {
    let ClusterFlags { node, master_bind_host, master_bind_port, web_host, web_port, web_base_path, data_dir, .. } =
        &flags.cluster;
    MasterOverrides {
        has_joined: false,
        node: node.clone(),
        bind_host: master_bind_host.clone(),
        bind_port: *master_bind_port,
        web_host: web_host.clone(),
        web_port: *web_port,
        web_display_name: flags.cluster.web_host_display_name.clone(),
        web_base_path: web_base_path.clone(),
        class_picker: flags.cluster.class_picker,
        build_path: flags.cluster.build_path.clone(),
        tls_cert: flags.cluster.tls_cert.clone(),
        tls_key: flags.cluster.tls_key.clone(),
        web_auth: flags.cluster.web_auth.clone(),
        web_login: flags.cluster.web_login,
        expect_workers: flags.cluster.expect_workers.and_then(|count| count.try_into().ok()),
        expect_wait: flags.cluster.expect_workers_max_wait,
        data_dir: data_dir.clone(),
        ports: observed(flags),
        logging: flags.logging.overrides(),
    }
}

fn observed(flags: &Flags) -> ObservedPorts {
    let ClusterFlags { metrics_port, health_check_port, .. } = flags.cluster;
    ObservedPorts { metrics: metrics_port, health_checks: health_check_port }
}

fn worker_overrides(flags: &Flags, effective: &Effective) -> WorkerOverrides {
    let ClusterFlags { master_host, master_port, node_id, worker_tags, .. } = &flags.cluster;
    WorkerOverrides {
        masters: master_host.clone(),
        port: *master_port,
        node_id: node_id.clone(),
        tags: effective.is_set("worker-tags").then(|| worker_tags.clone()),
        ports: observed(flags),
        logging: flags.logging.overrides(),
    }
}
