//! A worker: users, and links to all masters.

mod files;
mod reconnect_budget;
mod watched;
pub(crate) mod within_master;

use std::sync::Arc;

use actix::{Actor, Addr, Arbiter};
use akrida_actors::engine::user_pool::ExternalRunner;
use akrida_actors::engine::{Compile, EngineOptions, Prepared, RowOrigin};
use akrida_actors::worker::{AwaitEnd, Retire, WorkerActor, WorkerEnd};
use akrida_cluster::exit::Exit;
use akrida_cluster::limits;
use akrida_config::WorkerConfig;
use akrida_config::worker::Performance;
use akrida_http::{HttpOptions, KeptMax};
use akrida_locust::bridge::Bridge;
use akrida_model::bundle::Bundle;
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_os::container;
use akrida_os::shutdown::Signals;
use akrida_os::supervisor;
use akrida_run::locustfile::project::OwnCopy;
use akrida_run::options::RunOptions;
use akrida_run::runnable::{Origin, ReadLarge};
use akrida_run::{http_setup, locustfile};
use akrida_state::worker::WorkerProfile;
use akrida_transport::addresses::MasterAddress;
use akrida_transport::masters::{MasterLinks, MasterLinksOptions};
use anyhow::{Context, anyhow, bail};
use tokio::runtime::Handle;
use tokio::time::timeout;

use self::files::WorkerFiles;
use crate::role::WorkerRole;
use crate::{hangup, link_security, node_start};

/// Runs a worker until it is told to end, or no master wants it.
pub fn run(origin: &Origin, role: &WorkerRole) -> anyhow::Result<Exit> {
    node_start::begin(&role.config.node_id, &role.config.warnings, &role.options, std::io::stderr())?;
    actix_rt::System::new().block_on(async {
        let mut signals = Signals::listen()?;
        hangup::listen(None)?;
        let incarnation = Incarnation(fastrand::u64(1..));
        let links_options = links(&role.config, incarnation)?;
        let files = WorkerFiles::new(role.config.data_dir.clone(), links_options.chunks.clone());
        let bridge = match &role.listen {
            Some(address) => Some(locustfile::bridge(address, &role.options).await?),
            None => None,
        };
        let profile = profile(origin, role);
        let worker = start_worker(engine(origin, role, files, bridge)?, role, profile, incarnation);
        // Before the links: to look masters up may take long.
        let _monitoring = watched::start(&role.config, worker.clone())?;
        let links = MasterLinks::start(links_options, worker.clone().recipient()).await;
        let worker_end = worker.send(AwaitEnd);
        tokio::pin!(worker_end);
        let end = tokio::select! {
            end = &mut worker_end => end.context("the worker has stopped")?,
            end = reconnect_budget::give_up(&links, &worker, role.config.max_reconnect_attempts) => end,
            () = signals.next() => {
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
) -> Addr<WorkerActor> {
    let id = WorkerId(role.config.node_id.as_str().into());
    let allowed = role.config.memory_bytes.into_iter().chain(container::usable_memory_bytes());
    let (masters, memory_bytes) = (role.config.masters.len(), allowed.min());
    WorkerActor::start_in_arbiter(&Arbiter::new().handle(), move |_| {
        let worker = WorkerActor::new(id, incarnation, options).with_profile(profile);
        worker.with_masters(masters).with_memory_limit(memory_bytes).with_log(akrida_telemetry::logging::recent_lines)
    })
}

/// What masters share out the load by. Users of a locustfile have no more cores than there are Locust processes for them;
/// behind a bridge they are elsewhere.
#[must_use]
pub fn profile(origin: &Origin, role: &WorkerRole) -> WorkerProfile {
    let WorkerRole { config, options, listen, .. } = role;
    let runs_locust = locustfile::is_one(&options.scenario) || locustfile::is_sent(&options.scenario);
    let starts_locust = matches!(origin, Origin::File) && runs_locust && listen.is_none();
    let processes = Some(options.locust_processes.get() as u32).filter(|_| starts_locust);
    let usable_millis = processes.map_or(u32::MAX, |count| count.saturating_mul(1_000));
    WorkerProfile {
        tags: config.tags.iter().map(|tag| tag.as_str().into()).collect(),
        users_max: config.max_users,
        cpu_millis: config.cpu_millis.min(usable_millis),
        version: env!("CARGO_PKG_VERSION").into(),
        is_supervised: supervisor::is_there(config.is_supervised),
    }
}

/// Every run brings its scenario; how users connect is this worker's matter.
fn engine(
    origin: &Origin,
    role: &WorkerRole,
    files: WorkerFiles,
    bridge: Option<Addr<Bridge>>,
) -> anyhow::Result<EngineOptions> {
    let (mut compile_options, kept) = (role.options.clone(), kept(role.config.performance));
    if bridge.is_some() && !std::mem::take(&mut compile_options.allowed_hosts).is_empty() {
        tracing::warn!("--allow-host has no effect on a bridge: its Locust workers make their own connections");
    }
    if bridge.is_some() && !compile_options.pinned_addresses.is_empty() {
        tracing::warn!("--resolve has no effect on a bridge: its Locust workers make their own connections");
    }
    if bridge.is_some() && compile_options.request_log.is_some() {
        tracing::warn!("--request-log has no effect on a bridge: its Locust workers report no single requests");
    }
    // Users cannot take more processors than there are threads for them.
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let allowed = Some(role.config.cpu_millis.div_ceil(1_000).max(1) as usize).filter(|allowed| *allowed < cores);
    let asked = role.options.processes.get();
    let arbiters = allowed.map_or(asked, |allowed| asked.min(allowed));
    let natives = origin.natives();
    let has_own_copy = matches!(origin, Origin::File) && locustfile::is_one(&role.options.scenario);
    // A bridge serves the files that it read at its start; our own processes load them for each run.
    let served = (has_own_copy && bridge.is_some()).then(|| OwnCopy::read(&role.options.scenario));
    let (origin, files) = (origin.clone(), Arc::new(files));
    Ok(EngineOptions {
        scenario: None,
        external_runner: None,
        natives,
        http: HttpOptions::default(),
        arbiters,
        compile: Some(Compile(Arc::new(move |bundle| {
            let read_large = files.reader();
            let external_runner = external_runner(&origin, bundle, &read_large, bridge.as_ref(), &compile_options);
            let prepared = external_runner.and_then(|external_runner| {
                compiled(&origin, bundle, &read_large, &compile_options, kept, external_runner)
            });
            let prepared = prepared.map(|mut prepared| {
                if has_own_copy {
                    let own = served.clone().unwrap_or_else(|| OwnCopy::read(&compile_options.scenario));
                    prepared.warnings.extend(own.differences(bundle, &read_large));
                }
                prepared
            });
            files.tidy(bundle);
            prepared.map_err(|error| format!("{error:#}"))
        }))),
        row_origin: RowOrigin::Leader,
        capture: role.options.open_capture()?,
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

/// Who runs the users of a run, if we do not. A worker runs either locustfiles or what we can run ourselves, so that
/// nobody mixes the two without knowing, unless it was told to run whatever is sent.
fn external_runner(
    origin: &Origin,
    bundle: &Bundle,
    read_large: &ReadLarge,
    bridge: Option<&Addr<Bridge>>,
    options: &RunOptions,
) -> anyhow::Result<Option<Arc<dyn ExternalRunner>>> {
    let (name, file) = (&bundle.name, &options.scenario);
    // The name of a program may be that of a folder.
    let is_ours = matches!(origin, Origin::File) && locustfile::is_one(file);
    if !locustfile::is_in(bundle) {
        return match bridge {
            Some(_) => bail!("this worker is a bridge to Locust, which cannot run {name}"),
            None if is_ours => bail!("this worker runs {} and not {name}", file.display()),
            None => Ok(None),
        };
    }
    let (outline, selection) = (locustfile::outline_in(bundle)?, &bundle.selection);
    match bridge {
        Some(bridge) => Ok(Some(locustfile::guests_of(bridge, &outline, selection))),
        None if is_ours => locustfile::external_runner(options, &outline, selection, None).map(Some),
        None if locustfile::is_sent(file) => {
            locustfile::guests_of_sent(options, bundle, &outline, read_large).map(Some)
        }
        None => bail!("the users of {name} run in Locust, and this worker was not started with -f {name} or -f -"),
    }
}

/// Called on a thread that may wait.
fn compiled(
    origin: &Origin,
    bundle: &Bundle,
    read_large: &ReadLarge,
    options: &RunOptions,
    kept: KeptMax,
    external_runner: Option<Arc<dyn ExternalRunner>>,
) -> anyhow::Result<Prepared> {
    let scenario = origin.runnable(bundle, read_large)?;
    if let Some(runner) = external_runner {
        let external_runner = Some(locustfile::client::restrict(runner, &scenario, options)?);
        return Ok(Prepared { scenario, http: HttpOptions::default(), external_runner, warnings: Vec::new() });
    }
    let http = Handle::current().block_on(http_setup::http_options(&scenario, options))?;
    Ok(Prepared { scenario, http: HttpOptions { kept, ..http }, external_runner: None, warnings: Vec::new() })
}

fn links(config: &WorkerConfig, incarnation: Incarnation) -> anyhow::Result<MasterLinksOptions> {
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
        tls: link_security::tls(config.tls.as_ref())?,
        reconnect_interval: config.reconnect_interval,
        connect_timeout: config.connection_timeout,
        ..MasterLinksOptions::new(masters, WorkerId(config.node_id.as_str().into()), incarnation)
    })
}
