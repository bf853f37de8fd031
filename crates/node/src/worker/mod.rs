//! A worker: users, and links to all masters.

mod debug_user;
mod files;
mod reconnect_budget;
mod upkeep;
mod watched;
pub(crate) mod within_master;

use std::sync::Arc;
use std::time::{Duration, Instant};

use actix::{Actor, Addr, Arbiter};
use akrida_actors::engine::user_pool::ExternalRunner;
use akrida_actors::engine::{Compile, EngineOptions, Prepared, RowOrigin};
use akrida_actors::worker::{AwaitEnd, Drain, Inspect, Retire, WorkerActor, WorkerEnd};
use akrida_cluster::exit::Exit;
use akrida_cluster::limits;
use akrida_cluster::worker::Ramp;
use akrida_config::WorkerConfig;
use akrida_config::worker::Performance;
use akrida_enrollment::identity::Identity;
use akrida_http::{HttpOptions, KeptMax};
use akrida_kind::bundle_file::ReadLarge;
use akrida_kind::options::RunOptions;
use akrida_kind::{Test, UserSource, WorkerRun};
use akrida_model::bundle::Bundle;
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_os::shutdown::Signals;
use akrida_os::{container, supervisor};
use akrida_run::kinds;
use akrida_state::worker::WorkerProfile;
use akrida_transport::addresses::MasterAddress;
use akrida_transport::chunk_lines::ChunkLines;
use akrida_transport::masters::{MasterLinks, MasterLinksOptions};
use anyhow::{Context, anyhow};
use tokio::runtime::Handle;
use tokio::time::{sleep, timeout};

use self::files::WorkerFiles;
use self::upkeep::Upkeep;
use crate::certificates::Certificates;
use crate::limits::DRAIN_IDLE_MAX;
use crate::role::WorkerRole;
use crate::{hangup, link_security, node_start};

/// Runs a worker until it is asked to shut down, or no master accepts it.
pub fn run(test: &Arc<dyn Test>, role: &WorkerRole) -> anyhow::Result<Exit> {
    node_start::begin(&role.config.node_id, &role.config.warnings, &role.options, std::io::stderr())?;
    akrida_run::start_notices::log_unoptimised();
    actix_rt::System::new().block_on(async {
        let mut signals = Signals::listen()?;
        hangup::listen(None, false)?;
        let incarnation = Incarnation(fastrand::u64(1..));
        let certificates = Arc::new(Certificates::of_worker(&role.config)?);
        let links_options = links(&role.config, incarnation, &certificates)?;
        let _upkeep = Upkeep::start(role, Arc::clone(&certificates), find_identity(&role.config), &links_options);
        let files = WorkerFiles::new(role.config.data_dir.clone(), links_options.chunks.clone());
        let source = open_source(test, role).await?;
        let profile = profile(&*source, role);
        let engine = engine(Arc::clone(&source), role, files)?;
        let worker = start_worker(engine, role, profile, incarnation, links_options.chunks.clone());
        // Start this before the links: resolving the masters' addresses may take long.
        let _monitoring = watched::start(&role.config, worker.clone(), certificates)?;
        tokio::select! {
            () = source.preload(&role.options) => {}
            () = signals.next() => return Ok(Exit::Passed),
        }
        let links = MasterLinks::start(links_options, worker.clone().recipient()).await;
        let worker_end = worker.send(AwaitEnd);
        tokio::pin!(worker_end);
        let end = tokio::select! {
            end = &mut worker_end => end.context("the worker has stopped")?,
            end = reconnect_budget::give_up(&links, &worker, role.config.max_reconnect_attempts) => end,
            () = await_shutdown(&mut signals, &worker, role.config.drains_on_shutdown) => {
tracing::info!("shutting down gracefully once the last samples are acknowledged; a second signal exits \
                     immediately");
                worker.do_send(Retire);
                tokio::select! {
                    // The worker gives up by itself after `RETIRE_WAIT`; this is for one that no longer answers.
                    end = timeout(limits::RETIRE_WAIT * 2, &mut worker_end) => match end {
                        Ok(end) => end.context("the worker has stopped")?,
                        Err(_) => WorkerEnd::Rejected { reason: "no master acknowledged the last samples in time".into() },
                    },
                    () = signals.next() => WorkerEnd::Rejected { reason: "second signal: exiting immediately".into() },
                }
            }
        };
        links.close().await;
        let exit = exit_of(&end);
        tracing::info!("this worker has shut down");
        Ok(exit)
    })
}

/// Returns when the worker is to retire. One that drains is usually retired by the leader before.
async fn await_shutdown(signals: &mut Signals, worker: &Addr<WorkerActor>, drains: bool) {
    signals.next().await;
    if !drains {
        return;
    }
    tracing::info!("shutting down after the present run; a second signal leaves that run");
    worker.do_send(Drain);
    let unused = async {
        let mut busy_at = Instant::now();
        while busy_at.elapsed() < DRAIN_IDLE_MAX {
            sleep(Duration::from_secs(1)).await;
            if worker.send(Inspect).await.is_ok_and(|snapshot| !snapshot.is_idle) {
                busy_at = Instant::now();
            }
        }
    };
    tokio::select! {
        () = unused => {}
        () = signals.next() => {}
    }
}

fn exit_of(end: &WorkerEnd) -> Exit {
    match end {
        WorkerEnd::Retired { lost_deltas: 0 } => Exit::Passed,
        WorkerEnd::Retired { lost_deltas } => {
            tracing::error!(lost_deltas, "samples may be missing from the result");
            Exit::Failed { code: 1 }
        }
        WorkerEnd::Rejected { reason } => {
            tracing::error!("{reason}");
            Exit::Failed { code: 1 }
        }
    }
}

fn start_worker(
    options: EngineOptions,
    role: &WorkerRole,
    profile: WorkerProfile,
    incarnation: Incarnation,
    chunks: ChunkLines,
) -> Addr<WorkerActor> {
    let id = WorkerId(role.config.node_id.as_str().into());
    let allowed = role.config.memory_bytes.into_iter().chain(container::usable_memory_bytes());
    let (masters, memory_bytes) = (role.config.masters.len(), allowed.min());
    let ramp = if role.listen.is_some() { Ramp::InSteps } else { Ramp::Even };
    WorkerActor::start_in_arbiter(&Arbiter::new().handle(), move |_| {
        let debug_user = debug_user::create_runner(&options);
        let worker = WorkerActor::new(id, incarnation, options)
            .with_debug_user(debug_user)
            .with_profile(profile)
            .with_ramp(ramp)
            .with_chunks(Arc::new(chunks));
        worker.with_masters(masters).with_memory_limit(memory_bytes).with_log(akrida_telemetry::logging::recent_lines)
    })
}

/// Where the users of its runs come from. Needs a running actix system.
pub async fn open_source(test: &Arc<dyn Test>, role: &WorkerRole) -> anyhow::Result<Arc<dyn UserSource>> {
    match &role.listen {
        Some(address) => kinds::open_bridge(address, &role.options).await,
        None => Ok(kinds::extend_source(Arc::clone(test) as _, &role.options.scenario)),
    }
}

/// What masters share out the load by.
#[must_use]
pub fn profile(source: &dyn UserSource, role: &WorkerRole) -> WorkerProfile {
    let WorkerRole { config, options, .. } = role;
    let usable_millis = source.cores_max(options).map_or(u32::MAX, |count| count.saturating_mul(1_000));
    WorkerProfile {
        tags: config.tags.iter().map(|tag| tag.as_str().into()).collect(),
        users_max: config.max_users,
        cpu_millis: config.cpu_millis.min(usable_millis),
        version: env!("CARGO_PKG_VERSION").into(),
        is_supervised: supervisor::is_there(config.is_supervised),
        processes: source.count_processes(options),
        cpu_limit_millis: Some(config.cpu_millis),
        support: Some(Box::new(source.describe_support(options))),
    }
}

/// Every run brings its scenario; how users connect is this worker's matter.
fn engine(source: Arc<dyn UserSource>, role: &WorkerRole, files: WorkerFiles) -> anyhow::Result<EngineOptions> {
    let (options, kept) = (role.options.clone(), kept(role.config.performance));

    let (natives, files) = (source.natives(), Arc::new(files));
    Ok(EngineOptions {
        scenario: None,
        external_runner: None,
        old_side: None,
        natives,
        http: HttpOptions::default(),
        arbiters: role.options.processes.get(),
        compile: Some(Compile(Arc::new(move |bundle| {
            let prepared = prepare(&*source, (bundle, &files.reader()), &options, kept, None);
            files.tidy(bundle);
            prepared.map_err(|error| format!("{error:#}"))
        }))),
        row_origin: RowOrigin::Leader,
        capture: role.options.open_capture()?,
        observer: role.options.network.to_observer(),
    })
}

fn kept(performance: Performance) -> KeptMax {
    let or = |asked: Option<u32>, otherwise: usize| asked.map_or(otherwise, |asked| asked as usize);
    let KeptMax { idle_servers, names } = KeptMax::default();
    KeptMax {
        idle_servers: or(performance.connection_pool_size, idle_servers),
        names: or(performance.dns_cache_size, names),
    }
}

/// Called on a thread that may wait.
fn prepare(
    source: &dyn UserSource,
    (bundle, read_large): (&Bundle, &ReadLarge),
    options: &RunOptions,
    kept: KeptMax,
    hosted: Option<Arc<dyn ExternalRunner>>,
) -> anyhow::Result<Prepared> {
    let run = WorkerRun { bundle, kind: kinds::for_bundle(bundle), read_large, options, hosted };
    Handle::current().block_on(source.prepare(&run)?.prepare(
        bundle.selection.against.as_deref(),
        &options.network,
        kept,
    ))
}

fn find_identity(config: &WorkerConfig) -> Option<Identity> {
    Identity::find(&config.tls.as_ref()?.certificate)
}

/// Adds the masters that a worker remembers, if it has joined with a token.
pub fn add_remembered_masters(config: &mut WorkerConfig) {
    let remembered = find_identity(config).map(|identity| identity.read_masters()).unwrap_or_default();
    if config.has_default_master && !remembered.is_empty() {
        config.masters.clear();
    }
    for master in remembered {
        let address = akrida_config::network::MasterAddress { host: master.host, port: master.port };
        config.masters.extend((!config.masters.contains(&address)).then_some(address));
    }
}

fn links(
    config: &WorkerConfig,
    incarnation: Incarnation,
    certificates: &Certificates,
) -> anyhow::Result<MasterLinksOptions> {
    let masters: Vec<_> = config
        .masters
        .iter()
        .map(|master| MasterAddress { host: master.host.as_str().into(), port: master.port })
        .collect();
    if masters.is_empty() {
        return Err(anyhow!("no master is specified"));
    }
    Ok(MasterLinksOptions {
        secret: link_security::secret(config.secret.as_ref())?,
        tls: certificates.link_tls(),
        reconnect_interval: config.reconnect_interval,
        connect_timeout: config.connection_timeout,
        ..MasterLinksOptions::new(masters, WorkerId(config.node_id.as_str().into()), incarnation)
    })
}
