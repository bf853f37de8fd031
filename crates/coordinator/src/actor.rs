//! The coordinator actor: runs a master's wiring (`akrida_cluster::wiring`) in this process.

use std::fmt;
use std::sync::Arc;

use actix::{Actor, AsyncContext, Context, Recipient};
use akrida_cluster::coordinator::{Now, Settings};
use akrida_cluster::master::Master;
use akrida_cluster::wiring::{Host, Wiring};
use akrida_encryption::Keyring;
use akrida_model::ids::WorkerId;
use akrida_transport::Downlink;

use super::counters;
use super::debug_users::DebugUsers;
use super::host::{Asker, OpenLog, ProcessHost};
use super::log::LogEvent;
use super::parallel_sum::add_up_in_parallel;
use super::published::{Published, Publisher};
use super::worker_logs::WorkerLogs;
use crate::limits;

/// A master's copy of the replicated state, and its part as leader.
pub struct CoordinatorActor {
    pub(super) wiring: Wiring<Asker, Recipient<Downlink>>,
    pub(super) host: ProcessHost,
    pub(super) debug_users: DebugUsers,
    worker_logs: WorkerLogs,
}

impl CoordinatorActor {
    /// A coordinator that has applied nothing, and what it publishes. `seed` differs with each incarnation of the
    /// process.
    #[must_use]
    pub fn new(settings: Settings, seed: u64, open_log: OpenLog) -> (Self, Published) {
        counters::register();
        let settings = Settings { add_up: add_up_in_parallel, ..settings };
        let (publisher, published) = Publisher::new();
        let (wiring, host) = (Wiring::new(settings, seed), ProcessHost::new(open_log, publisher));
        (Self { wiring, host, debug_users: DebugUsers::default(), worker_logs: WorkerLogs::default() }, published)
    }

    /// Sets the keys of stored secrets.
    #[must_use]
    pub fn with_keys(mut self, keys: Keyring) -> Self {
        self.host.secrets.keys = keys;
        self
    }

    pub(super) fn master(&self) -> &Master<Asker> {
        self.wiring.master()
    }

    /// Has the master's part do something, and executes what it wants.
    pub(super) fn act(&mut self, act: impl FnOnce(&mut Master<Asker>, Now)) {
        self.wiring.act(&mut self.host, act);
    }

    /// The log lines that this master has received from workers.
    pub(super) fn worker_logs(&self) -> &WorkerLogs {
        &self.worker_logs
    }

    /// Stores a worker's latest log lines.
    pub(super) fn keep_worker_log(&mut self, worker: &WorkerId, lines: &[Arc<str>]) {
        let state = self.wiring.master().state();
        self.worker_logs.keep(worker, lines, |worker| state.worker(worker).is_some());
    }

    pub(super) fn receive_log(&mut self, event: LogEvent) {
        match event {
            LogEvent::Leads { term } => tracing::debug!(term, "this master is the leader"),
            LogEvent::Follows { term, .. } if self.master().coordinator().is_some() => {
                tracing::info!(term, "this master is no longer the leader");
            }
            _ => {}
        }
        if let Err(divergence) = self.wiring.receive_log(&mut self.host, event) {
            tracing::error!("{divergence}; this master exits, so that its state cannot diverge from the others'");
            std::process::abort()
        }
    }

    fn tick(&mut self, _: &mut Context<Self>) {
        self.act(Master::tick);
        let reach = self.master().reach(self.host.now());
        self.host.log().set_reach(reach);
        self.host.publish(self.wiring.master().state());
    }
}

impl Actor for CoordinatorActor {
    type Context = Context<Self>;

    fn started(&mut self, context: &mut Self::Context) {
        context.set_mailbox_capacity(limits::COORDINATOR_MAILBOX);
        self.host.open_log(context.address().recipient());
        context.run_interval(limits::COORDINATOR_TICK, Self::tick);
    }
}

impl fmt::Debug for CoordinatorActor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CoordinatorActor").field("leads", &self.master().leadership()).finish_non_exhaustive()
    }
}
