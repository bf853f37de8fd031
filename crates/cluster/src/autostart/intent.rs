//! Records, while this master leads, that a run is to be started and which masters take part in it.
//!
//! The record on disk may be from before a restart of the whole cluster. So a leader goes by the masters that are
//! connected: one that kept running knows that the run was started, and none does if all were restarted to run it again.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::ids::Incarnation;
use akrida_replica::status::ReplicaStatus;
use akrida_state::intended::{IntendedRun, Present};
use akrida_wire::handshake::PeerHello;

use super::Observation;

/// How long a leader waits for absent voters before it decides without them. Longer than any link takes to reconnect.
pub const ABSENT_MAX: Duration = Duration::from_secs(60);

/// Decides when the intent to start a run is recorded.
#[derive(Debug)]
pub struct IntentKeeper {
    command: u64,
    master: Arc<str>,
    incarnation: Incarnation,
    leads_since_us: Option<u64>,
    /// Whether the state has ever named this incarnation as taking part.
    took_part: bool,
}

/// What the caller does before it polls again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IntentStep {
    /// Nothing.
    Idle,
    /// Nothing yet: the run was intended before, and absent masters may have taken part in it.
    AwaitAbsent,
    /// Propose `IntendRun` for these masters, with a new run id.
    Record(Present),
}

impl IntentKeeper {
    /// For one incarnation of a master. `command` is a hash of what is to be run.
    #[must_use]
    pub fn new(command: u64, master: Arc<str>, incarnation: Incarnation) -> Self {
        Self { command, master, incarnation, leads_since_us: None, took_part: false }
    }

    /// Decides. `connected` are the masters that are connected, this one among them.
    pub fn poll(
        &mut self,
        observation: &Observation,
        connected: &[PeerHello],
        group: Option<&ReplicaStatus>,
        now_us: u64,
    ) -> IntentStep {
        let intended = observation.intended.as_ref().filter(|intended| intended.command == self.command);
        self.took_part |= intended.is_some_and(|intended| intended.is_of(&self.master, self.incarnation));
        if !observation.leads {
            self.leads_since_us = None;
            return IntentStep::Idle;
        }
        let led = Duration::from_micros(now_us.saturating_sub(*self.leads_since_us.get_or_insert(now_us)));
        let is_complete = led >= ABSENT_MAX || are_voters_connected(group, connected);
        decide(intended, self.took_part, find_autostarting(self.command, connected), is_complete)
    }
}

/// `intended` is the record for the same command; `is_complete` means that no master is waited for.
fn decide(intended: Option<&IntendedRun>, took_part: bool, present: Present, is_complete: bool) -> IntentStep {
    let is_due = match intended {
        Some(intended) if intended.is_of_one_of(&present) => !intended.is_of_all(&present),
        Some(_) if !is_complete => return IntentStep::AwaitAbsent,
        // If this master took part, a newer record has replaced its own.
        Some(_) | None => !took_part,
    };
    if is_due { IntentStep::Record(present) } else { IntentStep::Idle }
}

/// Masters configured to autostart a different run, or none, do not take part even if they are connected.
fn find_autostarting(command: u64, connected: &[PeerHello]) -> Present {
    let told = connected.iter().filter(|master| master.command == Some(command));
    told.map(|master| (Arc::clone(&master.name), master.incarnation)).collect()
}

fn are_voters_connected(group: Option<&ReplicaStatus>, connected: &[PeerHello]) -> bool {
    let mut voters = group.iter().flat_map(|group| &group.members).filter(|member| member.is_voter);
    voters.all(|voter| voter.name.as_ref().is_some_and(|name| connected.iter().any(|master| master.name == *name)))
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::RunId;
    use akrida_state::intended::IntentStatus;

    use super::IntentStep::{AwaitAbsent, Idle, Record};
    use super::*;
    use crate::fixtures::{hello, leader_of_three};

    fn present(masters: &[(&str, u64)]) -> Present {
        masters.iter().map(|(name, incarnation)| ((*name).into(), Incarnation(*incarnation))).collect()
    }

    fn intended(masters: &[(&str, u64)]) -> IntendedRun {
        IntendedRun { run: RunId(7), command: 1, fate: IntentStatus::Started, present: present(masters) }
    }

    #[test]
    fn what_nobody_has_written_down_is_written_down_once() {
        let only_a = || present(&[("a", 1)]);
        assert_eq!(decide(None, false, only_a(), false), Record(only_a()));
        assert_eq!(decide(None, true, only_a(), true), Idle, "something else was written down since");
    }

    #[test]
    fn masters_that_come_are_added_to_those_that_take_part() {
        let known = intended(&[("a", 1), ("b", 1)]);
        let decide =
            |took_part, masters: &[_], is_complete| decide(Some(&known), took_part, present(masters), is_complete);
        assert_eq!(decide(true, &[("a", 1), ("b", 1)], true), Idle);
        assert_eq!(decide(true, &[("a", 1)], true), Idle, "b is away");
        assert!(matches!(decide(true, &[("a", 1), ("b", 2)], true), Record(_)));
        assert!(matches!(decide(false, &[("a", 2), ("b", 1)], false), Record(_)), "a came back and leads");
    }

    #[test]
    fn masters_that_were_told_nothing_or_something_else_take_no_part() {
        let connected = [hello("a", 1, Some(1)), hello("b", 1, None), hello("c", 1, Some(2)), hello("d", 1, Some(1))];
        assert_eq!(find_autostarting(1, &connected), present(&[("a", 1), ("d", 1)]));
    }

    #[test]
    fn a_master_that_comes_back_and_leads_waits_for_the_others() {
        let (group, most_us) = (leader_of_three(), ABSENT_MAX.as_micros() as u64);
        let all = ["a", "b", "c"].map(|name| hello(name, 2, Some(1)));
        let mut keeper = IntentKeeper::new(1, "a".into(), Incarnation(2));
        let mut poll = |leads, connected: &[PeerHello], now_us| {
            let observation = Observation { leads, intended: Some(intended(&[("a", 1), ("c", 1)])), workers: 0 };
            keeper.poll(&observation, connected, Some(&group), now_us)
        };
        assert_eq!(poll(true, &all[..2], 0), AwaitAbsent);
        assert!(matches!(poll(true, &all, 1), Record(_)), "all are new");
        assert_eq!(poll(false, &all, 2), Idle);
        assert_eq!(poll(true, &all[..2], most_us), AwaitAbsent, "the wait begins with the leadership");
        assert_eq!(poll(true, &all[..2], 2 * most_us), Record(present(&[("a", 2), ("b", 2)])));
    }
}
