//! The state of one Locust process, as the master knows it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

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
    /// When it was heard last, or went away.
    pub(super) heard_at: Duration,
    /// Since when it takes users; `None` if it has not asked for any.
    pub(super) ready_since: Option<Duration>,
    pub(super) program: Program,
    /// The user classes that it has, once it has told them.
    pub(super) known: Option<BTreeSet<String>>,
    /// The last line of its log that it has told.
    pub(super) last_line: Option<String>,
    pub(super) stalls: StallDetector,
    /// Whether it has told its number, which then counts the processes of all workers.
    pub(super) has_own_index: bool,
    pub(super) vitals: Vitals,
    /// The users whose memory is in `vitals`.
    users_measured: u64,
    /// The users that it should have.
    pub(super) target: Counts,
    /// Those that it has, by what it said last.
    pub(super) reported: Counts,
    pub(super) order: SpawnCommand,
    pub(super) ending: Ending,
    pub(super) past: Past,
}

/// What it was told of its users.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SpawnCommand {
    /// The users that it was told to have last.
    pub(super) told: Counts,
    pub(super) told_at: Option<Duration>,
    /// When it is told of a run that has no users for it yet: for its code the run begins with that.
    pub(super) first_at: Option<Duration>,
    /// Orders of which it has not said that they came.
    pub(super) unheard: u32,
    /// Whether it has executed the last one.
    pub(super) is_done: bool,
    /// Whether it was told that all users of the run exist.
    pub(super) knows_all: bool,
    /// Until when users may end that had been told to stop: it counts them, and they may be missing afterwards.
    pub(super) leaving_until: Duration,
}

/// How far it is with the end of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// The run goes on.
    Not,
    /// It was told to have no users; what it reports from then on is its last report.
    Emptied {
        /// By then its users have had their time to stop.
        by: Duration,
    },
    /// It was told to stop.
    Told,
    /// It has no users, and its last report is to come.
    Stopped,
    /// All that it measured is here, or will never be.
    Over,
}

impl Peer {
    /// One that has connected and said nothing yet.
    pub(super) fn new(index: u32, connection: ConnectionId, nobody: Counts, now: Duration) -> Self {
        Self {
            index,
            connection: Some(connection),
            heard_at: now,
            ready_since: None,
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

    /// Whether it can have users of these classes. One of our own tells its classes as soon as its code is ready for users,
    /// however long that takes. A stranger that does not tell them is believed to have them all.
    pub(super) fn fits(&self, classes: &[Arc<str>], is_stranger: bool, now: Duration) -> bool {
        if self.program == Program::Other {
            return self.ready_since.is_some() && self.ending == Ending::Not;
        }
        let knows = |known: &BTreeSet<String>| classes.iter().all(|class| known.contains(&**class));
        let waited = is_stranger && self.ready_since.is_some_and(|since| now >= since + limits::ABSENCE_MAX);
        self.ready_since.is_some() && self.ending == Ending::Not && self.known.as_ref().map_or(waited, knows)
    }

    /// The classes that it lacks, if it has told its own.
    pub(super) fn lacks<'a>(&self, classes: &'a [Arc<str>]) -> Vec<&'a str> {
        let Some(known) = &self.known else { return Vec::new() };
        classes.iter().map(|class| &**class).filter(|class| !known.contains(*class)).collect()
    }

    /// Takes in what it says of its users; whether it has any.
    pub(super) fn note_users(&mut self, classes: &[Arc<str>], report: &Report) -> bool {
        let Some(counts) = &report.user_classes_count else { return false };
        // Others repeat the classes that they were told.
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

    /// The lines of its log that it has not told before.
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
            Ending::Emptied { .. } | Ending::Told | Ending::Stopped => true,
            Ending::Over => false,
        }
    }

    /// When it is to be told of its users; `None` if it has been.
    pub(super) fn spawns_at(&self) -> Option<Duration> {
        let SpawnCommand { told, told_at, first_at, is_done, leaving_until, .. } = &self.order;
        if *told != self.target {
            return Some(told_at.map_or(Duration::ZERO, |at| at + limits::SPAWN_EVERY));
        }
        let Some(told_at) = *told_at else { return *first_at };
        let again_at = told_at + limits::SPAWN_AGAIN;
        (*is_done && self.reported != *told && again_at <= *leaving_until).then_some(again_at)
    }

    /// The run has begun, and may have users for it: those that come soon are told with the first order, as the next one
    /// has to wait.
    pub(super) fn takes_part(&mut self, now: Duration) {
        self.order.first_at.get_or_insert(now + limits::SPAWN_EVERY);
    }

    /// Whether it is to hear that all users of the run exist, as soon as they do.
    pub(super) fn awaits_all(&self) -> bool {
        let takes_part = self.connection.is_some() && self.ending == Ending::Not && self.order.told_at.is_some();
        takes_part && !self.order.knows_all
    }

    /// Whether it has no more users than it should.
    pub(super) fn has_stopped_enough(&self) -> bool {
        let no_more = self.reported.iter().zip(&self.target).all(|(reported, target)| reported <= target);
        self.order.told == self.target && self.order.is_done && no_more
    }

    /// It is told of its users. Those that stop get this long for their tasks.
    pub(super) fn tell(&mut self, stop_timeout: Duration, now: Duration) {
        let order = &mut self.order;
        if order.told.iter().zip(&self.target).any(|(before, target)| target < before) {
            order.leaving_until = now + stop_timeout + 3 * limits::SPAWN_AGAIN;
        }
        order.told.clone_from(&self.target);
        (order.told_at, order.is_done) = (Some(now), false);
        order.unheard = order.unheard.saturating_add(1);
    }

    /// It is not told of its users, because they are stopped.
    pub(super) fn skip_order(&mut self) {
        self.order.told.clone_from(&self.target);
        (self.order.is_done, self.order.first_at, self.order.leaving_until) = (true, None, Duration::ZERO);
    }

    /// It says that it has carried an order out, which may be an earlier one.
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
