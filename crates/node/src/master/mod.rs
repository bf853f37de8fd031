//! A master: the Raft group, the links, the coordinator and the web port, joined. For a run on one machine there is only
//! one, and a worker in the same process.

pub mod backup;
mod control;
mod coordinator_client;
mod drills;
mod duties;
mod files;
mod host_router;
pub mod keys;
mod membership;
mod readiness;
pub mod restore;
mod runs;
mod setup;
mod startup;
mod status;

use std::net::TcpListener;
use std::sync::Arc;

use akrida_cluster::exit::Exit;
use akrida_config::MasterConfig;
use akrida_config::limits::WEB_HOLD;
use akrida_enrollment::identity::Identity;
use akrida_kind::Test;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_to_stderr;
use akrida_os::transient_error::TransientError;
use akrida_push::otlp::{Exporter, Otlp};
use akrida_push::pod_marks::PodMarks;
use akrida_report::live::LogLines;
use akrida_run::locust_log;
use akrida_storage::status::Phase;
use akrida_storage::{RaftHandle, RaftThread};
use akrida_telemetry::monitoring::Watched;
use akrida_transport::peers::Peers;
use akrida_transport::runtime::LinkRuntime;
use akrida_transport::server::LinkServer;
use akrida_transport::session::Attachments;
use akrida_web::{BuildSpec, ClusterHandle, WebServer, WebSetup};
use anyhow::{Context, bail};
use tokio::task::JoinHandle;

use self::control::Control;
use self::duties::files_reconciler::FilesReconciler;
use self::duties::reconciler::Reconciler;
use self::duties::watched::Watching;
use self::membership::members::member_of;
use self::runs::run_mode::RunMode;
pub use self::runs::run_mode::purpose;
use self::runs::{distribution, large_files, orphans};
use self::setup::settings::Settings;
use self::startup::embedded_worker::EmbeddedWorker;
use self::startup::group::{Group, Parts};
use self::startup::placement::FILES;
use self::startup::placement::Placement;
use self::startup::welcome;
use crate::certificates::Certificates;
use crate::role::MasterRole;
use crate::{hangup, limits, monitoring, node_start, web_parts};

/// Runs a master until it is asked to shut down.
pub fn run(test: &Arc<dyn Test>, role: &MasterRole) -> anyhow::Result<Exit> {
    let mut part = RunMode::new(test, role)?;
    node_start::begin(&role.config.node.name, &role.config.warnings, part.options(), LogLines)?;
    if !role.runs_users {
        // The allocator asks for them, and a page of 2 MiB is resident as soon as any of it is used. A master has many
        // threads that each keep a little, so most of its memory would be nearly empty pages. Users lie densely.
        akrida_os::memory::disable_huge_pages();
    }
    actix_rt::System::new().block_on(async {
        let mut signals = Signals::listen()?;
        let certificates = Arc::new(Certificates::of_master(&role.config)?);
        let starts_run = role.options.mode != akrida_kind::options::StartMode::WebUi;
        hangup::listen(certificates.https(), starts_run && akrida_run::local_run::has_live_view(&role.options))?;
        part.start_host(&role.config.node.name);
        let master = Master::start(role, certificates, &part).await?;
        let exit = tokio::select! {
            exit = work(test, role, &mut part, &master, &mut signals) => exit,
            () = master.removed() => {
                tracing::warn!("{}", removed_text(&role.config));
                Ok(Exit::Passed)
            }
        };
        let is_to_start_again = master.control.is_to_start_again();
        if let Some(signal) = signals.last() {
            tracing::info!("{signal}: this master is shutting down");
        }
        tokio::select! {
            () = master.stop() => tracing::info!("this master has shut down"),
            () = signals.next_repeated() => tracing::warn!("second signal: exiting immediately"),
        }
        match exit {
            // Supervisors leave alone who ends with success, as a master that was removed does.
            Ok(_) if is_to_start_again => Ok(Exit::Failed { code: 1 }),
            exit => exit,
        }
    })
}

/// Does what the master is there for, until it is to end.
async fn work(
    test: &Arc<dyn Test>,
    role: &MasterRole,
    part: &mut RunMode,
    master: &Master,
    signals: &mut Signals,
) -> anyhow::Result<Exit> {
    if role.is_for_one_run {
        tokio::select! {
            () = orphans::end_all(&master.control) => {}
            () = signals.next() => return Ok(part.left()),
        }
    }
    part.bring(&master.control, build_spec(&master.control, part)).await?;
    locust_log::log_web_interface(&role.options, &welcome::find_url(&role.config.web, master.web.address().port()));
    if !role.runs_users {
        return part.play(&master.control, signals, None).await;
    }
    let worker = tokio::select! {
        worker = EmbeddedWorker::start(test, part.options(), part.local_runner(), master) => worker?,
        () = signals.next() => return Ok(part.left()),
    };
    print_to_stderr(&welcome::welcome(&role.config.web, master.web.address().port(), role.options.mode));
    if let Some(text) = akrida_run::start_notices::describe_unoptimised() {
        print_to_stderr(&format!("Note: {text}\n"));
    }
    let exit = part.play(&master.control, signals, worker.earlier_run()).await;
    worker.retire(signals).await;
    exit
}

/// A running master.
struct Master {
    raft: RaftHandle,
    thread: RaftThread,
    control: Arc<Control>,
    /// The subscribers that are notified of workers.
    attachments: Attachments,
    peers: Peers,
    links: LinkServer,
    web: WebServer,
    _monitoring: monitoring::Monitoring,
    _watching: Watching,
    reconciler: Reconciler,
    _files_upkeep: FilesReconciler,
    readiness: JoinHandle<()>,
    _home: Placement,
    /// Dropped last: everything above speaks through it.
    _runtime: LinkRuntime,
}

impl Master {
    async fn start(role: &MasterRole, certificates: Arc<Certificates>, part: &RunMode) -> anyhow::Result<Self> {
        check_front_end(&role.config)?;
        // As configured: one process makes up a cluster secret at each start.
        let keys = keys::load(&role.config);
        let (settings, otlp) = (Settings::new(&role.config, &keys)?, otlp_of_detached_runs(role)?);
        let pods = role.config.kubernetes.as_ref().map(PodMarks::new).transpose().context("master.kubernetes")?;
        let (home, store) = Placement::open(role)?;
        let config = &home.config;
        let ports = Ports::open(config, role.optional.web_port)?;
        let runtime = LinkRuntime::start().context(TransientError::new("cannot start the network thread"))?;
        let identity = config.tls.as_ref().and_then(|tls| Identity::find(&tls.certificate));
        let parts = Parts { store, keys, settings, certificates, identity: identity.clone(), port: ports.links };
        let Group { raft, thread, control, attachments, peers, links, own } =
            Group::start(role, &home, parts, part, &runtime).await?;
        let reconciler = Reconciler::start(Arc::clone(&control), own, build_spec(&control, part), otlp, pods);
        let readiness = actix_rt::spawn(readiness::maintain(Arc::clone(&control), role.config_file.clone(), identity));
        let files_reconciler = FilesReconciler::start(Arc::clone(&control));
        let watching = Watching::start(config, Arc::clone(&control));
        let setup = web_setup(config, &control, watching.watched(), part);
        let web = akrida_web::start(ports.web, setup).context(TransientError::new("the web port cannot be used"))?;
        let monitoring = monitoring::start(&config.node.name, &config.monitoring, watching.watched())?;
        let address = config.web.display_name.clone().unwrap_or_else(|| web.address().to_string());
        tracing::info!(name = %config.node.name, links = %links.address(), web = %address, "the master is up");
        Ok(Self {
            raft,
            thread,
            control,
            attachments,
            peers,
            links,
            web,
            _monitoring: monitoring,
            _watching: watching,
            reconciler,
            _files_upkeep: files_reconciler,
            readiness,
            _home: home,
            _runtime: runtime,
        })
    }

    /// Waits until this master has learned that it was removed from the cluster.
    fn removed(&self) -> impl Future<Output = ()> + use<> {
        let (mut status, mut refused) = (self.control.raft_status(), self.control.peer_status().peers.watch_removal());
        async move {
            tokio::select! {
                Ok(_) = status.wait_for(|status| status.phase == Phase::Removed) => {}
                Ok(_) = refused.wait_for(|is_removed| *is_removed) => {}
                else => std::future::pending().await,
            }
        }
    }

    /// Ends gracefully: another master leads before this one is gone, and requests under way are answered.
    async fn stop(self) {
        self.control.drain();
        self.control.hand_over_lead().await;
        self.web.stop().await;
        self.links.stop();
        // It would call the other masters again.
        drop(self.reconciler);
        self.readiness.abort();
        self.control.settings.stop_webhooks();
        self.raft.stop();
        self.peers.stop();
        if actix_rt::task::spawn_blocking(move || self.thread.join()).await.is_err() {
            tracing::error!("the Raft thread did not stop cleanly");
        }
    }
}

/// Pages that the operator brings have one to begin with.
fn check_front_end(config: &MasterConfig) -> anyhow::Result<()> {
    match config.web.build_path.as_deref() {
        Some(directory) if !directory.join("index.html").is_file() => {
            bail!("--build-path: {} has no index.html", directory.display())
        }
        _ => Ok(()),
    }
}

fn removed_text(config: &MasterConfig) -> String {
    format!(
        "{} was removed from the cluster and exits; delete its data directory {} before it is added again",
        config.node.name,
        config.data_dir.display()
    )
}

/// The ports of a master.
struct Ports {
    links: TcpListener,
    web: TcpListener,
}

impl Ports {
    /// Opens them before anything else is started: a master that finds out later that one cannot be had would have spoken
    /// with the others already.
    fn open(config: &MasterConfig, is_web_port_optional: bool) -> anyhow::Result<Self> {
        let open = |what: &str, host: &str, port: u16| {
            let refused = || TransientError::new(format!("{what} cannot be opened: {host}:{port}"));
            TcpListener::bind((host, port)).with_context(refused)
        };
        let open_web = |port| open("the web port (--web-port)", &config.web.host, port);
        Ok(Self {
            links: open("the port for masters and workers (--master-bind-port)", &config.bind.host, config.bind.port)?,
            web: match open_web(config.web.port) {
                Err(error) if is_web_port_optional => {
                    tracing::warn!("{error:#}; using a free port");
                    open_web(0)?
                }
                opened => opened?,
            },
        })
    }
}

/// On one machine, every run is exported with the other outputs.
fn otlp_of_detached_runs(role: &MasterRole) -> anyhow::Result<Otlp> {
    let otlp = if role.runs_users { Otlp::Off } else { role.options.outputs.otlp.clone().without_deltas() };
    // A wrong setting must show now, and not at night.
    Exporter::start(&otlp)?;
    // The notices of the options have the others.
    let own = otlp.warnings().into_iter().filter(|text| !role.options.outputs.otlp.warnings().contains(text));
    own.for_each(|warning| tracing::warn!("{warning}"));
    Ok(otlp)
}

fn web_setup(config: &MasterConfig, control: &Arc<Control>, watched: &Arc<dyn Watched>, part: &RunMode) -> WebSetup {
    WebSetup {
        name: config.node.name.as_str().into(),
        cluster: ClusterHandle::from(Arc::clone(control)),
        build_spec: build_spec(control, part),
        renderers: web_parts::renderers(),
        make_document: web_parts::make_document_of(large_files(control)),
        outline_scenario: web_parts::outline_of(large_files(control)),
        load: part.load(),
        has_class_picker: config.web.class_picker,
        front_end: config.web.build_path.clone(),
        custom_routes: part.custom_routes(),
        recent_log: akrida_telemetry::logging::recent_lines,
        metrics: web_parts::metrics_of(watched),
        access: control.settings.access.clone(),
        https: control.certificates.https(),
        base_path: config.web.base_path.as_str().into(),
        hold: WEB_HOLD,
        end_wait: limits::WEB_END_WAIT,
        ready_grace: WebSetup::ready_grace_for(config.election.timeout),
    }
}

fn build_spec(control: &Arc<Control>, part: &RunMode) -> BuildSpec {
    let (settings, large_files, own_file) = (control.settings.subscribe(), large_files(control), part.own_file());
    // Pages know nothing of this master's flags for samples and traces, which were checked when they were read.
    let defaults = part.load().parse_capture().unwrap_or_default();
    let of_one_machine = part.runs_users().then(|| part.load());
    Arc::new(move |start| {
        let start = &mut start.clone();
        of_one_machine.iter().for_each(|process| start.params.inherit(process));
        let policy = distribution(&settings.borrow().config);
        let mut spec = web_parts::build_spec_of(policy, Arc::clone(&large_files), own_file.clone())(start)?;
        spec.capture = spec.capture.or(&defaults);
        Ok(spec)
    })
}
