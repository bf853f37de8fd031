//! `akrida doctor`: checks a host and a cluster.

use std::path::Path;
use std::time::Duration;

use akrida_api::masters::Trust;
use akrida_api::{ClusterStatus, MasterRole, MasterUrl};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_config::credentials::TlsFiles;
use akrida_config::monitoring::MonitoringConfig;
use akrida_config::{ConfigFile, MasterConfig, MasterOverrides, WorkerConfig, WorkerOverrides};
use akrida_enrollment::identity::Identity;
use akrida_node::master::keys::{SET_KEY, STORED_PLAINLY};
use akrida_node::worker::add_remembered_masters;
use akrida_os::preflight;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_os::wall_clock::read_machine_unix_s;
use akrida_tls::master_client;

use crate::cli::{CliError, DoctorArgs, Environment, roles};
use crate::doctor::cluster::{self, MasterReport};
use crate::doctor::{Finding, Verdict, certificate, disk, host, listing, network};

/// Users that a worker without a limit of its own is checked for.
const USERS: u64 = 1_000;

/// What a node is configured to be.
enum Node {
    Master(Box<MasterConfig>),
    Worker(Box<WorkerConfig>),
}

/// Checks what can be checked with what was named, and shows it. The exit code is 1 if something fails.
pub(super) fn examine(arguments: &DoctorArgs) -> anyhow::Result<Exit> {
    let environment = Environment::of_process();
    let node = match arguments.config.as_deref().map(|file| node(file, arguments, &environment)) {
        Some(Err(problems)) => {
            print_to_stderr(CliError::of_problems(&problems).text());
            return Ok(Exit::Usage);
        }
        Some(Ok(node)) => Some(node),
        None => None,
    };
    let masters = masters(arguments, node.as_ref());
    let system = actix_rt::System::new();
    let (conflict, (heard, leader)) = system.block_on(async {
        let client = ClusterClient::new(masters, RetryPolicy { total: Duration::ZERO, ..RetryPolicy::default() });
        (client.check_balancer().await, ask(&client).await)
    });
    let mut findings = match &node {
        Some(Node::Master(config)) => of_master(config, &heard),
        Some(Node::Worker(config)) => of_worker(config, &heard),
        None => of_host(USERS),
    };
    findings.extend(cluster::check(&heard, leader.as_ref()));
    let advice = "remove the masters of the other cluster from the load balancer";
    findings.extend(conflict.err().map(|conflict| Finding::fail("cluster", conflict.to_string(), advice)));
    findings.sort_by_key(|finding| finding.check != cluster::READINESS);
    let shown = if arguments.json { format!("{:#}\n", listing::json(&findings)) } else { listing::text(&findings) };
    print_all(shown)?;
    Ok(if listing::is_fit(&findings) { Exit::Passed } else { Exit::Failed { code: 1 } })
}

/// What each master reports by itself, and the leader's status if only followers were reached, which forward to it.
async fn ask(client: &ClusterClient) -> (Vec<MasterReport>, Option<ClusterStatus>) {
    let each = client.each().await;
    let roles = || each.iter().filter_map(|(_, answer)| Some(answer.as_ref().ok()?.0.role));
    let is_needed = roles().any(|role| role == MasterRole::Follower) && roles().all(|role| role != MasterRole::Leader);
    let forwarded = if is_needed { client.status().await.ok() } else { None };
    let leader = forwarded.filter(|status| status.role == MasterRole::Leader);
    (each.into_iter().map(|(address, said)| MasterReport { address, said }).collect(), leader)
}

fn node(
    file: &Path,
    arguments: &DoctorArgs,
    environment: &Environment,
) -> Result<Node, Vec<akrida_kind::option_problem::Problem>> {
    let written = roles::read_file(file, "config", environment)?;
    let wrong = |message: String| vec![akrida_kind::option_problem::Problem::on_command_line(message)];
    environment.with_surroundings(|surroundings| match written {
        ConfigFile::Master(written) => {
            let (node, data_dir) = (arguments.node.clone(), arguments.data_dir.clone());
            let overrides = MasterOverrides { node, data_dir, ..MasterOverrides::default() };
            let config = written.resolve(overrides, surroundings).map_err(|error| wrong(error.to_string()))?;
            Ok(Node::Master(Box::new(config)))
        }
        ConfigFile::Worker(written) => {
            let config = written.resolve(WorkerOverrides::default(), surroundings);
            let mut config = config.map_err(|error| wrong(error.to_string()))?;
            add_remembered_masters(&mut config);
            Ok(Node::Worker(Box::new(config)))
        }
    })
}

/// Those that were named, or those that the configuration of a master lists.
fn masters(arguments: &DoctorArgs, node: Option<&Node>) -> Vec<MasterUrl> {
    match (&arguments.masters, node) {
        (Some(named), _) => named.clone(),
        (None, Some(Node::Master(config))) => {
            let trust = trust(config);
            let scheme = if trust.is_some() { "https" } else { "http" };
            let address = |host: &str, port: u16| {
                let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
                format!("{scheme}://{host}:{port}").parse::<MasterUrl>().ok()
            };
            let listed = config.nodes.iter().filter_map(|node| address(&node.host, node.web_port));
            let listed = listed.map(|master| master.or_with(arguments.authorization.as_ref()));
            match trust {
                Some(trust) => listed.map(|master| master.with_trust(trust.clone())).collect(),
                None => listed.collect(),
            }
        }
        (None, _) => Vec::new(),
    }
}

/// The trust roots for HTTPS between masters: the cluster's CA and the master's own certificate. An untrusted master
/// counts as unreachable, and the files are also checked separately.
fn trust(config: &MasterConfig) -> Option<Trust> {
    let own = config.web.tls.as_ref()?.certificate.as_path();
    let authority = config.tls.as_ref().map(|tls| tls.ca.as_path());
    let believed: Vec<&Path> = authority.into_iter().chain([own]).collect();
    master_client::of_client(&believed).ok().map(Trust)
}

fn of_host(users: u64) -> Vec<Finding> {
    // What a process does at its start, so that what holds then is what is shown.
    let files = preflight::raise_descriptor_limit().ok();
    vec![host::open_files(users, files), host::local_ports(users, preflight::local_ports())]
}

fn of_master(config: &MasterConfig, heard: &[MasterReport]) -> Vec<Finding> {
    let files = preflight::raise_descriptor_limit().ok();
    let mut findings = vec![host::open_files(config.resources.max_connections.into(), files)];
    let runs = heard.iter().any(|one| one.said.as_ref().is_ok_and(|(status, _)| status.name == config.node.name));
    findings.push(network::free_port("masters and workers", &config.bind.host, config.bind.port, runs));
    findings.push(network::free_port("the web UI", &config.web.host, config.web.port, runs));
    findings.extend(observed(&config.monitoring, runs));
    findings.extend(disk::check(&config.data_dir, config.election.timeout, runs));
    if config.encryption_key.is_none() && config.secret.is_none() {
        findings.push(Finding::warn("secrets", STORED_PLAINLY, SET_KEY));
    }
    findings.extend(config.tls.iter().flat_map(|tls| check_certificates(tls, Some(&config.node.host))));
    if let Some(web) = config.web.tls.as_ref().filter(|web| Identity::find(&web.certificate).is_none()) {
        let expiry = certificate::check(&web.certificate, read_machine_unix_s());
        findings.extend(certificate::check_key(&web.certificate, &web.key).filter(|_| expiry.verdict != Verdict::Fail));
        findings.push(expiry);
    }
    let others = config.nodes.iter().filter(|node| node.name != config.node.name);
    findings.extend(others.flat_map(|node| network::reachable(&node.name, &node.host, node.port)));
    findings
}

/// Checks whether this host could serve metrics and health checks; `runs` specifies whether the checked node already
/// does.
fn observed(monitoring: &MonitoringConfig, runs: bool) -> Vec<Finding> {
    let metrics = monitoring.metrics_enabled.then_some(("metrics", monitoring.metrics_port));
    let ports = metrics.into_iter().chain(monitoring.health_check_port.map(|port| ("health checks", port)));
    ports.map(|(what, port)| network::free_port(what, "0.0.0.0", port, runs)).collect()
}

fn of_worker(config: &WorkerConfig, heard: &[MasterReport]) -> Vec<Finding> {
    let mut findings = of_host(config.max_users.unwrap_or(USERS));
    let mut workers = heard.iter().filter_map(|one| one.said.as_ref().ok()).flat_map(|(status, _)| &status.workers);
    let runs = workers.any(|worker| worker.name == config.node_id && worker.is_present());
    findings.extend(observed(&config.monitoring, runs));
    findings.extend(config.tls.iter().flat_map(|tls| check_certificates(tls, None)));
    findings.extend(config.masters.iter().flat_map(|master| network::reachable("a master", &master.host, master.port)));
    let calls = config.masters.iter();
    findings.extend(calls.filter_map(|master| cluster::web_port_called(heard, &master.host, master.port)));
    findings
}

/// A certificate that its node renews may be as short-lived as it likes.
fn check_certificates(TlsFiles { ca, certificate, key }: &TlsFiles, host: Option<&str>) -> Vec<Finding> {
    let (now_unix_s, is_renewed) = (read_machine_unix_s(), Identity::find(certificate).is_some());
    let mut findings = Vec::from_iter([ca, certificate].map(|file| certificate::check(file, now_unix_s)));
    if is_renewed {
        findings[1] = Finding::ok("certificate", format!("{} is renewed by its node", certificate.display()));
    }
    if findings.iter().all(|finding| finding.verdict != Verdict::Fail) {
        findings.extend(certificate::check_chain([ca, certificate, key], host, now_unix_s));
    }
    findings
}
