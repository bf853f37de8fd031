//! The master's side of Locust's protocol: gives orders to Locust processes, and handles what they report.
//!
//! It has no clock and no socket: the actor that owns a [`Session`] passes it events with their times, and sends the
//! messages that it returns.
//!
//! - [`class_settings`]: the user class settings that are sent to a process
//! - [`assignment`]: which process runs how many users
//! - `receive`: handles the messages of processes
//! - `master_side`: applies the actions of a run's master-side code to its processes
//! - `command_times`: the timestamps of commands, as processes see them
//! - `user_time`: the time of the users of Locust's own workers
//! - `peer`: the state of one process

pub mod assignment;
pub mod class_settings;
mod command_times;
mod master_side;
mod options;
mod peer;
mod receive;
mod user_time;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use akrida_model::stats::measurements::Measurements;
use serde_json::Value;

use crate::limits;
use crate::message::from_worker::Program;
use crate::message::to_worker::{Spawn, ToWorker};
use crate::missing_load::MissingLoad;
use crate::zmtp::router::ConnectionId;
use assignment::Counts;
use class_settings::ClassSettings;
use command_times::CommandTimes;
pub use options::SessionOptions;
use peer::{Ending, Peer};

/// The settings of a run that are sent to Locust processes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Run {
    /// The names of its user classes, in the order in which users are counted.
    pub classes: Vec<Arc<str>>,
    /// The base URL of the target, if there is one for all classes.
    pub host: Option<Arc<str>>,
    /// Options that the locustfile's code may read, plus `tags` and `exclude_tags`.
    pub options: BTreeMap<String, Value>,
    /// How the user classes are in it.
    pub settings: Vec<ClassSettings>,
    /// How long users that stop have for the task that they are at.
    pub stop_timeout: Duration,
}

/// A message to a Locust process.
#[derive(Clone, Debug, PartialEq)]
pub struct Send {
    /// On which connection.
    pub to: ConnectionId,
    /// Its name.
    pub node: Arc<str>,
    pub message: ToWorker,
}

/// How far a run is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    None,
    /// Users may run.
    Running,
    /// They stop, and the last reports are awaited until then.
    Ending {
        until: Duration,
    },
    /// Nothing more is to come.
    Over,
}

/// The conversation with all Locust processes. All times are durations since it began.
#[derive(Debug)]
pub struct Session {
    manners: SessionOptions,
    /// Who is at the other end of each connection.
    connections: BTreeMap<ConnectionId, Arc<str>>,
    peers: BTreeMap<Arc<str>, Peer>,
    joined: u32,
    run: Run,
    phase: Phase,
    /// Whether the run has its clock.
    is_launched: bool,
    /// From when on all users exist, and how many they are; `None` before the run has its clock.
    all_exist: Option<(Duration, u64)>,
    /// How many processes have ended in this run because their code wanted it.
    quits: usize,
    /// Whether master-side code has stopped the users, in a run that goes on.
    is_paused: bool,
    wanted: Counts,
    stop_timeout: Duration,
    measured: Measurements,
    /// What was reported before the first run here.
    measured_before: Measurements,
    order_times: CommandTimes,
    not_started: MissingLoad,
    /// Until when the time of users has been counted.
    counted_at: Option<Duration>,
}

impl Session {
    /// A session without processes and without a run.
    #[must_use]
    pub fn new(manners: SessionOptions) -> Self {
        Self {
            order_times: CommandTimes::since(manners.began_s),
            manners,
            connections: BTreeMap::new(),
            peers: BTreeMap::new(),
            joined: 0,
            run: Run::default(),
            phase: Phase::None,
            is_launched: false,
            all_exist: None,
            quits: 0,
            is_paused: false,
            wanted: Counts::new(),
            stop_timeout: Duration::ZERO,
            measured: Measurements::default(),
            measured_before: Measurements::default(),
            not_started: MissingLoad::default(),
            counted_at: None,
        }
    }

    /// A run is to come. It has no users yet.
    pub fn begin(&mut self, run: Run) {
        self.wanted = vec![0; run.classes.len()];
        self.stop_timeout = run.stop_timeout;
        (self.run, self.phase, self.measured) = (run, Phase::Running, Measurements::default());
        (self.is_launched, self.all_exist, self.quits, self.is_paused) = (false, None, 0, false);
        (self.not_started, self.counted_at) = (MissingLoad::default(), None);
        let nobody = &self.wanted;
        self.peers.values_mut().for_each(|peer| peer.begin(nobody.clone()));
    }

    /// The run has its clock. If it is older than this session, a process that has measured something before has done
    /// so for it, behind a bridge that was lost.
    pub fn launched(&mut self, is_older: bool) {
        self.is_launched = true;
        let before = std::mem::take(&mut self.measured_before);
        if is_older {
            self.measured.merge(&before);
        }
    }

    /// The processes begin their test at once: no users are to come that their first order could wait for.
    pub fn start_without_users(&mut self, now: Duration) {
        let ready = self.peers.values_mut().filter(|peer| peer.fits(&self.run.classes, false, now));
        ready.for_each(|peer| peer.order.first_at = Some(now));
    }

    /// Sets the target number of users per class. Users that stop get `stop_timeout` to finish their task, or the run's
    /// stop timeout if it is `None`.
    pub fn want(&mut self, wanted: Counts, stop_timeout: Option<Duration>, now: Duration) {
        if self.phase == Phase::Running {
            // A spike may be over by the next drain.
            self.not_started.add(self.users_not_started(now), now);
            // An operator may start users again while the master side is lost.
            if self.wanted.iter().all(|count| *count == 0) && wanted.iter().any(|count| *count > 0) {
                self.resume();
            }
            (self.wanted, self.stop_timeout) = (wanted, stop_timeout.unwrap_or(self.run.stop_timeout));
            self.deal(now);
        }
    }

    /// Sets when all `user_count` users of the run exist, including those of other workers: locustfiles may wait for
    /// that. A process that joins later is notified too, after its first spawn command.
    pub fn all_exist_from(&mut self, at: Duration, user_count: u64) {
        self.all_exist = Some((at, user_count));
    }

    /// How long processes get from the end of a run to their last report. Only ours go on reporting during `on_stop`.
    #[must_use]
    pub fn end_wait(&self) -> Duration {
        self.stop_timeout + if self.manners.end_with_run { limits::STOP_WAIT } else { limits::LAST_REPORT_WAIT }
    }

    /// Stops all users, then waits for the last reports. A stop command carries no stop timeout, so the one sent
    /// earlier applies.
    pub fn end(&mut self, now: Duration) -> Vec<Send> {
        if self.phase != Phase::Running {
            return Vec::new();
        }
        self.phase = Phase::Ending { until: now + self.end_wait() };
        let message = if self.manners.end_with_run { ToWorker::Quit } else { ToWorker::Stop };
        let (mut sends, mut emptied) = (Vec::new(), Vec::new());
        for (node, peer) in &mut self.peers {
            let has_users = peer.connection.is_some() && peer.ready_since.is_some();
            peer.ending = if has_users { Ending::Told } else { Ending::Over };
            if has_users && peer.program == Program::Other {
                // It would not report what it did since its last report.
                peer.ending = Ending::Emptied { by: now + self.stop_timeout };
                peer.target.fill(0);
                emptied.push(Arc::clone(node));
                continue;
            }
            peer.record_stop_sent(now);
            sends.extend(send(node, peer, message.clone()));
        }
        sends.extend(emptied.iter().flat_map(|node| self.spawn(node, now)));
        self.conclude(now);
        sends
    }

    /// A process has connected, or connected again.
    pub fn join(&mut self, node: &str, connection: ConnectionId, now: Duration) {
        let node: Arc<str> = node.into();
        self.connections.insert(connection, Arc::clone(&node));
        if let Some(known) = self.peers.get_mut(&node) {
            (known.connection, known.heard_at) = (Some(connection), now);
            // Earlier commands may have been lost.
            (known.order.told, known.order.unheard) = (Counts::new(), 0);
            return;
        }
        let nobody = vec![0; self.wanted.len()];
        self.peers.insert(node, Peer::new(self.joined, connection, nobody, now));
        self.joined += 1;
    }

    /// A connection has ended.
    pub fn leave(&mut self, connection: ConnectionId, now: Duration) {
        self.connections.remove(&connection);
        let gone = self.peers.values_mut().find(|peer| peer.connection == Some(connection));
        if let Some(peer) = gone {
            (peer.connection, peer.heard_at) = (None, now);
            self.forget_lost(now);
        }
    }

    /// What is due: new numbers of users, and the end of waiting.
    pub fn tick(&mut self, now: Duration) -> Vec<Send> {
        self.forget_lost(now);
        if self.phase != Phase::Running {
            return Vec::new();
        }
        if self.is_paused {
            self.peers.values_mut().for_each(Peer::skip_order);
        }
        let due: Vec<_> = self
            .peers
            .iter()
            .filter(|(_, peer)| peer.connection.is_some() && peer.spawns_at().is_some_and(|at| at <= now))
            .map(|(node, _)| Arc::clone(node))
            .collect();
        let mut sends: Vec<_> = due.iter().flat_map(|node| self.spawn(node, now)).collect();
        sends.extend(self.announce_spawning_complete(now));
        sends
    }

    /// When to tick next; `None` if nothing is due before something else happens.
    #[must_use]
    pub fn next_tick(&self) -> Option<Duration> {
        let spawns = self.peers.values().filter(|peer| peer.connection.is_some()).filter_map(Peer::spawns_at);
        let returns = self.peers.values().map(|peer| self.lost_at(peer));
        let end = match self.phase {
            Phase::Ending { until } => Some(until),
            Phase::None | Phase::Running | Phase::Over => None,
        };
        let all_exist = self.all_exist.filter(|_| self.peers.values().any(Peer::awaits_all)).map(|(at, _)| at);
        let spawns = spawns.chain(all_exist).filter(|_| self.phase == Phase::Running);
        spawns.chain(returns).chain(end).min()
    }

    /// Whether the session relies on externally started processes and has none.
    #[must_use]
    pub fn is_deserted(&self) -> bool {
        !self.manners.end_with_run && self.peers.is_empty()
    }

    /// How many processes have quit in this run on their own. Other processes take over their users.
    #[must_use]
    pub fn quits(&self) -> usize {
        self.quits
    }

    /// Whether the run has begun, and each of so many processes has quit in it.
    #[must_use]
    pub fn has_been_left_by(&self, processes: usize) -> bool {
        self.is_launched && processes > 0 && self.quits >= processes
    }

    /// Processes that can have users of the run.
    #[must_use]
    pub fn ready(&self, now: Duration) -> usize {
        let is_stranger = !self.manners.end_with_run;
        self.peers.values().filter(|peer| peer.fits(&self.run.classes, is_stranger, now)).count()
    }

    /// How long a run may have to wait for processes that pause after the run before.
    #[must_use]
    pub fn remaining_pause(&self, now: Duration) -> Duration {
        self.peers.values().map(|peer| peer.remaining_pause(now)).max().unwrap_or_default()
    }

    /// The user classes of the run that a process does not have.
    #[must_use]
    pub fn missing_classes(&self) -> BTreeSet<&str> {
        self.peers.values().flat_map(|peer| peer.lacks(&self.run.classes)).collect()
    }

    /// The processes that are here and cannot serve the run before they are started again.
    #[must_use]
    pub fn worn_out(&self) -> Vec<&str> {
        let is_worn_out = |peer: &Peer| peer.program == Program::Locust && peer.past.rules_out(&self.run);
        let here = self.peers.iter().filter(|(_, peer)| peer.connection.is_some());
        here.filter(|(_, peer)| is_worn_out(peer)).map(|(node, _)| &**node).collect()
    }

    /// Whether no more users are left than are wanted.
    #[must_use]
    pub fn has_stopped_enough(&self) -> bool {
        self.peers.values().filter(|peer| peer.ending != Ending::Over).all(Peer::has_stopped_enough)
    }

    /// Whether nothing more of the run is to come.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.phase == Phase::Over
    }

    /// The current users per class, as the processes last reported them.
    #[must_use]
    pub fn users(&self) -> Counts {
        let mut users = vec![0; self.wanted.len()];
        let live = self.peers.values().filter(|peer| !matches!(peer.ending, Ending::Stopped { .. } | Ending::Over));
        live.for_each(|peer| peer.reported.iter().zip(&mut users).for_each(|(reported, sum)| *sum += reported));
        users
    }

    /// The time that users have waited for their start since the last call, summed over them.
    pub fn take_not_started_us(&mut self, now: Duration) -> u64 {
        self.not_started.add(self.users_not_started(now), now);
        self.not_started.take_us()
    }

    /// Users that are wanted and that no connected process has been given or has started in time, unless the locustfile's
    /// code has stopped them.
    fn users_not_started(&self, now: Duration) -> u64 {
        if self.phase != Phase::Running || self.is_paused || self.quits > 0 {
            return 0;
        }
        let present = self.peers.values().filter(|peer| peer.connection.is_some() && peer.ending != Ending::Over);
        let assigned: u64 = present.clone().flat_map(|peer| &peer.target).sum();
        let late: u64 = present.map(|peer| peer.count_late_users(now)).sum();
        self.wanted.iter().sum::<u64>().saturating_sub(assigned - late)
    }

    /// CPU use of the busiest process, in thousandths of a core.
    #[must_use]
    pub fn cpu_permille(&self) -> u16 {
        let busiest = self.peers.values().map(|peer| peer.vitals.current_cpu_usage).fold(0.0, f64::max);
        (busiest * 10.0).min(1_000.0) as u16
    }

    /// Resident memory of all processes in bytes, estimated from their last heartbeats and the users added since.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        self.peers.values().fold(0, |sum, peer| sum.saturating_add(peer.estimate_memory_bytes()))
    }

    /// Takes out what was measured since the last time.
    pub fn drain(&mut self, now: Duration) -> Measurements {
        self.count_user_time(now);
        std::mem::take(&mut self.measured)
    }

    /// Sends a process its target user counts, preceded the first time by the run's class settings.
    fn spawn(&mut self, node: &Arc<str>, now: Duration) -> Vec<Send> {
        let Some(peer) = self.peers.get_mut(node) else { return Vec::new() };
        let is_first = peer.order.told_at.is_none();
        if is_first && peer.past.may_lack_tasks_in_sets(&self.run) {
            let doubt = "if it had tags there, tasks in sets are missing until it is started again";
            tracing::warn!(%node, "a Locust worker has served another bridge: {doubt}");
        }
        let changes = if is_first { peer.past.changes(&self.run) } else { Vec::new() };
        let changes = changes.into_iter().map(ToWorker::UpdateUserClass);
        let counts = self.run.classes.iter().cloned().zip(peer.target.iter().copied());
        let spawn = Spawn {
            timestamp: self.order_times.next(now),
            user_classes_count: counts.collect(),
            host: self.run.host.clone(),
            stop_timeout: self.stop_timeout.as_secs_f64(),
            parsed_options: self.run.options.clone(),
        };
        let sends = changes.chain([ToWorker::Spawn(spawn)]).filter_map(|message| send(node, peer, message)).collect();
        peer.record_spawn_sent(self.stop_timeout, now);
        sends
    }

    /// Notifies each process once, after its first spawn command, which is when the run begins for its code.
    fn announce_spawning_complete(&mut self, now: Duration) -> Vec<Send> {
        let Some((_, user_count)) = self.all_exist.filter(|(at, _)| *at <= now) else { return Vec::new() };
        let waiting = self.peers.iter_mut().filter(|(_, peer)| peer.awaits_all());
        let told = waiting.filter_map(|(node, peer)| {
            peer.order.knows_all = true;
            send(node, peer, ToWorker::SpawningComplete { user_count })
        });
        told.collect()
    }

    /// Gives each process its part of the users that are wanted.
    fn deal(&mut self, now: Duration) {
        if self.phase != Phase::Running {
            return;
        }
        let (classes, wanted, is_stranger) = (&self.run.classes, &self.wanted, !self.manners.end_with_run);
        let fit = self.peers.values_mut().filter(|peer| peer.fits(classes, is_stranger, now));
        let mut held: Vec<&mut Peer> = fit.collect();
        if self.is_launched {
            held.iter_mut().for_each(|peer| peer.takes_part(now));
        }
        let has_newcomer = held.iter().any(|peer| peer.order.told_at.is_none());
        let mut counts: Vec<&mut Counts> = held.iter_mut().map(|peer| &mut peer.target).collect();
        assignment::deal(wanted, &mut counts);
        if has_newcomer {
            assignment::even_out(&mut counts);
        }
    }

    /// When a silent or disconnected process counts as lost.
    fn lost_at(&self, peer: &Peer) -> Duration {
        peer.heard_at + if peer.connection.is_some() { limits::SILENCE_MAX } else { self.manners.absence_max }
    }

    /// Gives up who is gone, and lets the others have its users.
    fn forget_lost(&mut self, now: Duration) {
        let lost: Vec<_> =
            self.peers.iter().filter(|(_, peer)| now >= self.lost_at(peer)).map(|(node, _)| Arc::clone(node)).collect();
        for node in lost {
            let Some(peer) = self.peers.remove(&node) else { continue };
            if peer.owes_reports() {
                tracing::warn!(%node, "a Locust process is gone; its unreported statistics are lost");
                peer.count_lost(&mut self.measured);
            }
        }
        self.deal(now);
        self.conclude(now);
    }

    /// Ends the run once the last report is here, or will not come.
    fn conclude(&mut self, now: Duration) {
        let Phase::Ending { until } = self.phase else { return };
        if self.peers.values().any(Peer::owes_reports) && now < until {
            return;
        }
        self.phase = Phase::Over;
        for (node, mut peer) in std::mem::take(&mut self.peers) {
            self.note_unfinished_stop(&node, &mut peer);
            if peer.owes_reports() {
                tracing::error!(%node, "the last report of a Locust process did not come in time");
                peer.count_lost(&mut self.measured);
            }
            self.peers.insert(node, peer);
        }
    }
}

fn send(node: &Arc<str>, peer: &Peer, message: ToWorker) -> Option<Send> {
    Some(Send { to: peer.connection?, node: Arc::clone(node), message })
}

#[cfg(test)]
mod tests;
