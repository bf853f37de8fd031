//! Metrics and health of a worker.

use std::sync::Arc;
use std::time::Duration;

use actix::Addr;
use akrida_actors::worker::{Inspect, WorkerActor, WorkerSnapshot};
use akrida_config::WorkerConfig;
use akrida_http::KeptMax;
use akrida_http::counts::HttpCounts;
use akrida_http::open_connections::Connections;
use akrida_model::ids::RunId;
use akrida_telemetry::logging;
use akrida_telemetry::monitoring::metrics::WorkerMetrics;
use akrida_telemetry::monitoring::resources::{Limit, Use, Warned};
use akrida_telemetry::monitoring::{Answering, NodeMetrics, Watched};
use tokio::task::JoinHandle;

use crate::certificates::Certificates;
use crate::monitoring::{self, Monitoring, process_figures};

/// How often to check how near the worker is to its limits.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Fewer names or connections than this may all be taken without a warning.
const FEW: f64 = 10.0;

/// Watches a worker until it is dropped.
#[derive(Debug)]
pub(super) struct Watching {
    _monitoring: Monitoring,
    looking: JoinHandle<()>,
}

impl Drop for Watching {
    fn drop(&mut self) {
        self.looking.abort();
    }
}

/// Opens the ports that the configuration asks for, and logs when the worker gets near one of its limits.
///
/// # Errors
/// When a port cannot be listened on.
pub(super) fn start(
    config: &WorkerConfig,
    worker: Addr<WorkerActor>,
    certificates: Arc<Certificates>,
) -> anyhow::Result<Watching> {
    let watched = WatchedWorker {
        users_max: config.max_users,
        cpu_limit_millis: config.cpu_millis,
        kept_max: super::kept(config.performance),
        certificates,
        worker,
    };
    let watched = Arc::new(watched);
    let looking = actix_rt::spawn(check_limits(Arc::clone(&watched)));
    let watched: Arc<dyn Watched> = watched;
    Ok(Watching { _monitoring: monitoring::start(&config.node_id, &config.monitoring, &watched)?, looking })
}

async fn check_limits(watched: Arc<WatchedWorker>) {
    let warned = Warned::default();
    let mut last_run = None;
    while let Some(snapshot) = watched.snapshot().await {
        warned.check("this worker", &watched.uses(&snapshot));
        note_run(&mut last_run, snapshot.run);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Adds the worker's current run to the log context, and logs when the worker joins and finishes it.
fn note_run(last: &mut Option<RunId>, now: Option<RunId>) {
    logging::change_context(|context| context.run = now.map(|run| run.to_string()));
    let before = std::mem::replace(last, now);
    if before == now {
        return;
    }
    if let Some(run) = before {
        tracing::info!(%run, "this worker has finished its part of the run");
    }
    if let Some(run) = now {
        tracing::info!(%run, "this worker has joined a run");
    }
}

struct WatchedWorker {
    users_max: Option<u64>,
    cpu_limit_millis: u32,
    kept_max: KeptMax,
    certificates: Arc<Certificates>,
    worker: Addr<WorkerActor>,
}

impl WatchedWorker {
    async fn snapshot(&self) -> Option<WorkerSnapshot> {
        self.worker.send(Inspect).await.ok()
    }

    /// What it uses of what is bounded.
    fn uses(&self, snapshot: &WorkerSnapshot) -> Vec<Use> {
        let memory = snapshot.vitals.memory_limit_bytes.map(|bytes| Use {
            limit: Limit::memory(bytes, "its limit", "it starts no more users"),
            used: snapshot.vitals.memory_bytes as f64 / 1e6,
        });
        let beyond = "other workers must run them";
        let users = self.users_max.map(|most| Use {
            limit: Limit { says: "runs {} users", unit: "", name: "max_users", beyond, most: most as f64 },
            used: snapshot.vitals.users as f64,
        });
        let cpu = Use::above_cpu_limit(snapshot.vitals.cpu_millis, self.cpu_limit_millis);
        memory.into_iter().chain(users).chain(cpu).chain(kept(self.kept_max, &HttpCounts::now())).collect()
    }
}

/// What its users want to keep for later, held against what they may. A few that are all taken are no warning: where users go
/// to two servers, two connections are enough.
fn kept(kept_max: KeptMax, http: &HttpCounts) -> impl Iterator<Item = Use> {
    let limit = |says, name, beyond, most: usize| Limit { says, unit: "", name, beyond, most: most as f64 };
    let (says, beyond) = ("needs {} DNS cache entries or more", "it resolves them again");
    let names = limit(says, "dns_cache_size", beyond, kept_max.names);
    let (says, beyond) =
        ("has a user that needs to keep {} connections or more", "those unused for longest are closed");
    let connections = limit(says, "connection_pool_size", beyond, kept_max.idle_servers);
    let uses =
        [Use { limit: names, used: http.names_most as f64 }, Use { limit: connections, used: http.kept_most as f64 }];
    uses.into_iter().filter(|one| one.is_beyond() || one.limit.most >= FEW)
}

impl Watched for WatchedWorker {
    fn figures(&self) -> Answering<'_, Option<NodeMetrics>> {
        Box::pin(async {
            let snapshot = self.snapshot().await?;
            let limits_near = self.uses(&snapshot).iter().filter_map(|one| one.warning("")).count();
            let (http, connections) = (HttpCounts::now(), Connections::now());
            Some(NodeMetrics::Worker(Box::new(WorkerMetrics {
                users: snapshot.vitals.users,
                users_max: self.users_max,
                is_connected: snapshot.is_welcomed,
                masters_linked: snapshot.masters_linked as u64,
                reconnects: snapshot.reconnects,
                unsafe_deltas: snapshot.unsafe_deltas as u64,
                cpu_ratio: f64::from(snapshot.vitals.cpu_permille) / 1_000.0,
                requests: snapshot.measured.requests,
                failures: snapshot.measured.failures,
                latency: snapshot.measured.latency.clone(),
                builtins: snapshot.measured.builtins.clone(),
                names_known: http.names_known,
                names_looked_up: http.names_looked_up,
                connections_displaced: http.connections_displaced,
                connections_busy: connections.busy,
                connections_idle: connections.idle,
                process: process_figures(
                    snapshot.vitals.memory_limit_bytes,
                    limits_near,
                    self.certificates.first_expiry_unix_s(),
                ),
            })))
        })
    }

    fn is_alive(&self) -> Answering<'_, bool> {
        Box::pin(async { self.snapshot().await.is_some() })
    }

    fn is_ready(&self) -> Answering<'_, bool> {
        Box::pin(async { self.snapshot().await.is_some_and(|snapshot| snapshot.is_welcomed) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_users_want_to_keep_is_held_against_what_they_may() {
        let warnings = |idle_servers, names, kept_most, names_most| {
            let http = HttpCounts { kept_most, names_most, ..HttpCounts::default() };
            let uses = kept(KeptMax { idle_servers, names }, &http);
            uses.filter_map(|one| one.warning("w")).collect::<Vec<_>>()
        };
        assert_eq!(warnings(2, 100, 2, 89), Vec::<String>::new());
        let near = warnings(100, 100, 90, 90);
        assert!(near.len() == 2 && near.iter().all(|warning| warning.contains("near")), "{near:?}");
        let beyond = warnings(2, 1, 3, 2);
        let expected = "w needs 2 DNS cache entries or more, more than dns_cache_size (1): it resolves them again";
        assert_eq!((beyond.len(), &*beyond[0]), (2, expected));
    }
}
