//! Starts the coordinator of a master with its log. Without the two the process ends.

use std::panic::{AssertUnwindSafe, resume_unwind};

use actix::dev::channel::channel;
use actix::{Addr, Arbiter, Context, Recipient};
use akrida_cluster::coordinator::Settings;
use akrida_cluster::limits;
use akrida_config::MasterConfig;
use akrida_coordinator::limits::COORDINATOR_MAILBOX;
use akrida_coordinator::log::LogMessage;
use akrida_coordinator::{CoordinatorActor, NoLog, OpenLog, Published};
use akrida_encryption::Keyring;
use akrida_storage::store::LogStore;
use akrida_storage::{RaftHandle, RaftOptions, RaftThread, or_end_process};
use akrida_transport::peers::PeerAddress;
use futures_util::FutureExt;
use tokio::sync::oneshot;

use super::links::RaftOutbound;

type Opened = oneshot::Receiver<std::io::Result<(RaftHandle, RaftThread)>>;

/// Starts the coordinator, which opens the log once it is ready to receive the log's events.
pub(crate) fn start(
    config: &MasterConfig,
    remembered: &[PeerAddress],
    store: Box<dyn LogStore>,
    outbound: RaftOutbound,
    keys: Keyring,
) -> (Addr<CoordinatorActor>, Published, Opened) {
    let (sender, opened) = oneshot::channel();
    let options = raft_options(config, remembered);
    let open_log: OpenLog = Box::new(move |events: Recipient<LogMessage>| {
        let started = akrida_storage::start(options, store, Box::new(outbound), events);
        let log = started.as_ref().map(|(handle, _)| Box::new(handle.clone()) as _);
        let log = log.unwrap_or_else(|_| Box::new(NoLog) as _);
        // The task that waits for it has ended the program otherwise.
        let _ = sender.send(started);
        log
    });
    let (actor, published) = CoordinatorActor::new(settings(config), fastrand::u64(..), open_log);
    (start_actor(actor.with_keys(keys)), published, opened)
}

/// The first of the masters founds a cluster, and so a master that has joined one comes after those that it remembers.
fn raft_options(config: &MasterConfig, remembered: &[PeerAddress]) -> RaftOptions {
    let remembered = remembered.iter().map(|master| master.name.clone());
    let names = remembered.chain(config.nodes.iter().map(|node| node.name.as_str().into())).collect();
    RaftOptions {
        election_timeout: config.election.timeout,
        heartbeat_interval: config.election.heartbeat_interval,
        ..RaftOptions::new(config.node.name.as_str().into(), names, config.node.priority)
    }
}

/// What the configuration asks of a leader. A worker counts as lost only when its users have surely stopped: after its
/// lease, the time that they may take to stop, and the time that an election may have kept the lease from being renewed.
pub(crate) fn settings(config: &MasterConfig) -> Settings {
    let lease_is_over = config.worker_timeout + limits::DRAIN_MAX + config.election.timeout * 2;
    Settings {
        rebalance_every: config.rebalance_interval,
        heartbeat: config.workers.heartbeat_interval,
        lease: Some(config.worker_timeout),
        lost_after: config.worker_lost_after().max(lease_is_over),
        losses_max: if config.retry_failed_workers { config.max_retries } else { 0 },
        sync_interval: config.sync_interval,
        ..Settings::default()
    }
}

/// Starts the actor on its own arbiter. If it panics, the process exits: otherwise the arbiter would drop only the
/// actor, the raft threads would continue, and this master would stay leader without coordinating any worker.
fn start_actor(coordinator: CoordinatorActor) -> Addr<CoordinatorActor> {
    let (sender, receiver) = channel(COORDINATOR_MAILBOX);
    Arbiter::new().handle().spawn_fn(move || {
        let acting = Context::with_receiver(receiver).into_future(coordinator);
        actix_rt::spawn(async move {
            if let Err(panic) = AssertUnwindSafe(acting).catch_unwind().await {
                or_end_process("coordinator", || resume_unwind(panic));
            }
        });
    });
    Addr::new(sender)
}
