//! The state of one Locust process, as the master knows it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use akrida_model::stats::measurements::{LOST_WITH_PROCESS, Measurements};

use super::assignment::Counts;
use super::class_settings::Past;
use crate::limits;
use crate::message::from_worker::{Program, Report, Vitals};
use crate::report::in_order;
use crate::stall_detector::StallDetector;
use crate::zmtp::router::ConnectionId;

/// A Locust process. All times are durations since the session began.
#[derive(Debug)]
pub(super) struct Peer {
    /// Its number.
    pub(super) index: u32,
    /// Where it is; `None` while it is away.
    pub(super) connection: Option<ConnectionId>,
    /// When it last sent a message, or disconnected.
    pub(super) heard_at: Duration,
    /// Since when it takes users; `None` if it has not asked for any.
    pub(super) ready_since: Option<Duration>,
    pub(super) activity: Activity,
    pub(super) program: Program,
    /// Its user classes, once it has reported them.
    pub(super) known: Option<BTreeSet<String>>,
    /// The last log line that it has sent.
    pub(super) last_line: Option<String>,
    pub(super) stalls: StallDetector,
    /// Whether it has reported its own index, which then counts the processes of all workers.
    pub(super) has_own_index: bool,
    pub(super) vitals: Vitals,
    /// The users whose memory is in `vitals`.
    users_measured: u64,
    /// The users that it should have.
    pub(super) target: Counts,
    /// The users that it last reported.
    pub(super) reported: Counts,
    pub(super) order: SpawnCommand,
    pub(super) ending: Ending,
    pub(super) past: Past,
}

/// Whether it reads commands. One of Locust's own workers reads none from a command to stop until it is ready again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    Listening,
    /// It was still stopping its users when its run ended.
    Stopping,
    /// It has stopped them, and sleeps for its stop timeout.
    Paused {
        /// It is expected to be ready by then.
        until: Duration,
    },
}

/// The state of the spawn commands sent to a process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SpawnCommand {
    /// The user counts in the last command.
    pub(super) told: Counts,
    pub(super) told_at: Option<Duration>,
    /// When to send the first command even if the process has no users yet: for its code the run begins with that.
    pub(super) first_at: Option<Duration>,
    /// The number of commands that it has not acknowledged.
    pub(super) unheard: u32,
    /// Whether it has executed the last one.
    pub(super) is_done: bool,
    /// The users in the last one that it has executed, and when the next one was sent.
    done_users: u64,
    pending_since: Duration,
    /// Whether it was notified that all users of the run exist.
    pub(super) knows_all: bool,
    /// Until when stopping users may still exit. The process counts them, so it may have too few users afterwards.
    pub(super) leaving_until: Duration,
    /// The stop timeout in the last one, which also applies to a command to stop.
    stop_timeout: Duration,
    /// When it kills the users that it has been told to stop; `None` if there are none.
    kills_at: Option<Duration>,
}

/// How far it is with the end of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// The run goes on.
    Not,
    /// It was sent a spawn command for zero users; what it reports from then on is its last report.
    Emptied {
        /// By then its users have had their time to stop.
        by: Duration,
    },
    /// It was sent a command to stop.
    Told,
    /// It has no users, and its last report is to come.
    Stopped { at: Duration },
    /// All that it measured is here, or will never be.
    Over,
}

impl Peer {
    /// A process that has connected and sent nothing yet.
    pub(super) fn new(index: u32, connection: ConnectionId, nobody: Counts, now: Duration) -> Self {
        Self {
            index,
            connection: Some(connection),
            heard_at: now,
            ready_since: None,
            activity: Activity::Listening,
            program: Program::default(),
            known: None,
            last_line: None,
            stalls: StallDetector::default(),
            has_own_index: false,
            vitals: Vitals::default(),
            users_measured: 0,
            target: nobody.clone(),
            reported: nobody.clone(),
            order: SpawnCommand { told: nobody, ..SpawnCommand::default() },
            ending: Ending::Not,
            past: Past::default(),
        }
    }

    /// Another run is to come.
    pub(super) fn begin(&mut self, nobody: Counts) {
        self.users_measured = 0;
        (self.target, self.reported, self.stalls) = (nobody.clone(), nobody.clone(), StallDetector::default());
        (self.order, self.ending) = (SpawnCommand { told: nobody, ..SpawnCommand::default() }, Ending::Not);
    }

    /// Whether it can run users of these classes. A process that we start reports its classes as soon as its code is
    /// ready for users, however long that takes. An external one that does not report them is assumed to have them all.
    pub(super) fn fits(&self, classes: &[Arc<str>], is_stranger: bool, now: Duration) -> bool {
        if self.program == Program::Other {
            return self.ready_since.is_some() && self.ending == Ending::Not;
        }
        if self.activity == Activity::Stopping || !self.remaining_pause(now).is_zero() {
            return false;
        }
        let knows = |known: &BTreeSet<String>| classes.iter().all(|class| known.contains(&**class));
        let waited = is_stranger && self.ready_since.is_some_and(|since| now >= since + limits::ABSENCE_MAX);
        self.ready_since.is_some() && self.ending == Ending::Not && self.known.as_ref().map_or(waited, knows)
    }

    /// Records that one of Locust's own workers has stopped on command.
    pub(super) fn record_pause(&mut self, now: Duration) {
        self.activity = Activity::Paused { until: now + self.order.stop_timeout + limits::READY_WAIT };
    }

    /// How long it may still take to be ready again after a stop.
    pub(super) fn remaining_pause(&self, now: Duration) -> Duration {
        let Activity::Paused { until } = self.activity else { return Duration::ZERO };
        until.saturating_sub(now)
    }

    /// The classes that it lacks, if it has reported its own.
    pub(super) fn lacks<'a>(&self, classes: &'a [Arc<str>]) -> Vec<&'a str> {
        let Some(known) = &self.known else { return Vec::new() };
        classes.iter().map(|class| &**class).filter(|class| !known.contains(*class)).collect()
    }

    /// Records the user counts of a report. Returns whether the process has any users.
    pub(super) fn note_users(&mut self, classes: &[Arc<str>], report: &Report) -> bool {
        let Some(counts) = &report.user_classes_count else { return false };
        // Programs other than Locust only echo the classes that they were sent.
        self.known = (self.program == Program::Locust).then(|| counts.keys().cloned().collect());
        self.reported = in_order(classes, counts);
        counts.values().any(|count| *count > 0)
    }

    pub(super) fn note_vitals(&mut self, vitals: Vitals) {
        self.vitals = vitals;
        self.users_measured = if self.order.is_done {
            self.order.told.iter().sum()
        } else {
            self.users_measured.max(self.reported.iter().sum())
        };
    }

    /// Its memory, with an estimate for the users that it got since its last heartbeat: a fast ramp delays the next one.
    pub(super) fn estimate_memory_bytes(&self) -> u64 {
        let added = self.target.iter().sum::<u64>().saturating_sub(self.users_measured);
        self.vitals.current_memory_usage.saturating_add(added.saturating_mul(limits::USER_BYTES))
    }

    /// The log lines that it has not sent before.
    pub(super) fn new_lines(&mut self, mut lines: Vec<String>) -> Vec<String> {
        let known = self.last_line.as_ref().and_then(|last| lines.iter().rposition(|line| line == last));
        let new = lines.split_off(known.map_or(0, |known| known + 1));
        self.last_line = new.last().cloned().or(self.last_line.take());
        new
    }

    /// Whether something of the run is still to come from it.
    pub(super) fn owes_reports(&self) -> bool {
        match self.ending {
            // One that has connected after the end has none.
            Ending::Not => self.reported.iter().any(|count| *count > 0),
            Ending::Emptied { .. } | Ending::Told | Ending::Stopped { .. } => true,
            Ending::Over => false,
        }
    }

    /// Counts its unreported requests as lost, at least one per user, so that the run's report shows the gap.
    pub(super) fn count_lost(&self, measured: &mut Measurements) {
        *measured.generator_errors.entry(LOST_WITH_PROCESS.into()).or_default() +=
            self.reported.iter().sum::<u64>().max(1);
    }

    /// When its next spawn command is due; `None` if it needs none.
    pub(super) fn spawns_at(&self) -> Option<Duration> {
        let SpawnCommand { told, told_at, first_at, is_done, leaving_until, .. } = &self.order;
        if *told != self.target {
            let would_interrupt = !is_done && self.target.iter().sum::<u64>() > told.iter().sum();
            let wait = if would_interrupt { limits::SPAWN_WAIT } else { limits::SPAWN_EVERY };
            return Some(told_at.map_or(Duration::ZERO, |at| at + wait));
        }
        let Some(told_at) = *told_at else { return *first_at };
        let again_at = told_at + limits::SPAWN_AGAIN;
        (*is_done && self.reported != *told && again_at <= *leaving_until).then_some(again_at)
    }

    /// Schedules the first spawn command once the run has begun. The delay lets that command include users that are due
    /// soon, since the next one has to wait.
    pub(super) fn takes_part(&mut self, now: Duration) {
        self.order.first_at.get_or_insert(now + limits::SPAWN_EVERY);
    }

    /// Whether it must be notified as soon as all users of the run exist.
    pub(super) fn awaits_all(&self) -> bool {
        let takes_part = self.connection.is_some() && self.ending == Ending::Not && self.order.told_at.is_some();
        takes_part && !self.order.knows_all
    }

    /// Whether it has no more users than it should.
    pub(super) fn has_stopped_enough(&self) -> bool {
        let no_more = self.reported.iter().zip(&self.target).all(|(reported, target)| reported <= target);
        self.order.told == self.target && self.order.is_done && no_more
    }

    /// Users that a slow listener or constructor holds up. Those that have ended by themselves are not among them.
    pub(super) fn count_late_users(&self, now: Duration) -> u64 {
        let SpawnCommand { told_at, is_done, done_users, pending_since, .. } = self.order;
        if is_done || told_at.is_none() || now < pending_since + limits::SPAWN_WAIT {
            return 0;
        }
        self.target.iter().sum::<u64>().saturating_sub(done_users.max(self.reported.iter().sum()))
    }

    /// Records that a spawn command was sent. Users that stop get `stop_timeout` to finish their tasks.
    pub(super) fn record_spawn_sent(&mut self, stop_timeout: Duration, now: Duration) {
        let order = &mut self.order;
        order.stop_timeout = stop_timeout;
        if order.told.iter().zip(&self.target).any(|(before, target)| target < before) {
            order.leaving_until = now + stop_timeout + 3 * limits::SPAWN_AGAIN;
            order.kills_at = Some(now + stop_timeout);
        }
        if order.is_done || order.told_at.is_none() {
            (order.done_users, order.pending_since) = (order.told.iter().sum(), now);
        }
        order.told.clone_from(&self.target);
        (order.told_at, order.is_done) = (Some(now), false);
        order.unheard = order.unheard.saturating_add(1);
    }

    /// Records that it was told to stop all its users.
    pub(super) fn record_stop_sent(&mut self, now: Duration) {
        let has_users = self.order.told.iter().any(|count| *count > 0) || self.order.kills_at.is_some();
        self.order.kills_at = has_users.then(|| now + self.order.stop_timeout);
    }

    /// Records that the users that were to stop are gone. Returns whether that took longer than their stop timeout.
    pub(super) fn record_users_stopped(&mut self, now: Duration) -> bool {
        self.order.kills_at.take().is_some_and(|at| now > at)
    }

    /// Skips the pending spawn command, because the users are stopped.
    pub(super) fn skip_order(&mut self) {
        self.order.told.clone_from(&self.target);
        (self.order.is_done, self.order.first_at, self.order.leaving_until) = (true, None, Duration::ZERO);
        self.order.kills_at = None;
    }

    /// Records that it reported a completed spawn command, which may be an earlier one.
    pub(super) fn has_spawned(&mut self) {
        self.order.is_done = self.order.unheard == 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_that_are_new_are_logged() {
        let mut peer = Peer::new(0, ConnectionId::new(1), Counts::new(), Duration::ZERO);
        let mut new = |lines: &[&str]| peer.new_lines(lines.iter().map(|line| (*line).to_owned()).collect());
        assert_eq!(new(&["a", "b"]), ["a", "b"]);
        assert_eq!(new(&["a", "b", "c"]), ["c"]);
        assert!(new(&["b", "c"]).is_empty());
        assert_eq!(new(&["c", "d"]), ["d"]);
        assert_eq!(new(&["x"]), ["x"], "all others are gone from its list");
    }
}
