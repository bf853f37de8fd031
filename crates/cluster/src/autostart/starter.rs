//! Starts the intended run if this master leads when its workers are there; otherwise waits for its start or
//! cancellation.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::ids::{Incarnation, RunId};
use akrida_state::command::Refusal;
use akrida_state::intended::{IntendedRun, IntentStatus};

use super::Observation;

/// How much longer than the leader the others wait for workers: the leader gives up for all.
const FOLLOWERS_WAIT_LONGER: Duration = Duration::from_secs(30);

/// Decides when the intended run is started or given up. Times count from when the master began to wait.
#[derive(Debug)]
pub struct Starter {
    command: u64,
    master: Arc<str>,
    incarnation: Incarnation,
    expect_workers: usize,
    max_wait: Option<Duration>,
    /// Whether this master led at the last poll.
    leads: bool,
    /// Whether the state has ever named this incarnation as taking part.
    took_part: bool,
}

/// What the caller does before it polls again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartStep {
    /// Nothing.
    Idle,
    /// Too few workers are there.
    AwaitWorkers {
        connected: usize,
        /// If the wait is over, propose `CancelIntended` for this run.
        cancel: Option<RunId>,
    },
    /// Submit the start under this id. Cancel the run if that is refused, unless [`may_retry`].
    Start(RunId),
    /// Stop polling.
    Finish(StartOutcome),
}

/// What became of the intended run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartOutcome {
    /// This master or another one started it.
    Run(RunId),
    /// It will not be started, for this reason.
    GivenUp(String),
}

impl Starter {
    /// For one incarnation of a master. `command` is a hash of what is to be run; without `max_wait` it waits forever.
    #[must_use]
    pub fn new(
        command: u64,
        master: Arc<str>,
        incarnation: Incarnation,
        expect_workers: usize,
        max_wait: Option<Duration>,
    ) -> Self {
        Self { command, master, incarnation, expect_workers, max_wait, leads: false, took_part: false }
    }

    /// Decides.
    pub fn poll(&mut self, observation: &Observation, waited: Duration) -> StartStep {
        self.leads = observation.leads;
        let Some(intended) = &observation.intended else { return StartStep::Idle };
        let IntendedRun { run, command, fate, .. } = intended;
        if *command != self.command && self.took_part {
            return give_up("the leader is configured to start another run");
        }
        if *command != self.command || !intended.is_of(&self.master, self.incarnation) {
            return StartStep::Idle;
        }
        self.took_part = true;
        match fate {
            IntentStatus::Started => StartStep::Finish(StartOutcome::Run(*run)),
            IntentStatus::Cancelled { reason } => give_up(reason),
            IntentStatus::Waiting if !observation.leads => StartStep::Idle,
            IntentStatus::Waiting if observation.workers >= self.expect_workers => StartStep::Start(*run),
            IntentStatus::Waiting => {
                let cancel = self.max_wait.is_some_and(|most| waited >= most).then_some(*run);
                StartStep::AwaitWorkers { connected: observation.workers, cancel }
            }
        }
    }

    /// Gives up if no leader has started or cancelled the run in time. Called after each step, and also when the state
    /// could not be observed.
    #[must_use]
    pub fn check_timeout(&self, waited: Duration) -> Option<StartOutcome> {
        let most = self.max_wait?.saturating_add(FOLLOWERS_WAIT_LONGER);
        let is_over = !self.leads && waited >= most;
        is_over.then(|| StartOutcome::GivenUp("timed out waiting for a leader to start or cancel the run".to_owned()))
    }
}

fn give_up(reason: &str) -> StartStep {
    StartStep::Finish(StartOutcome::GivenUp(reason.to_owned()))
}

/// Whether polling goes on after a refused start: suitable workers may still come, or the next poll shows the outcome.
#[must_use]
pub fn may_retry(refusal: &Refusal) -> bool {
    matches!(
        refusal,
        Refusal::NoWorkers | Refusal::NoWorkerHasTags { .. } | Refusal::RunWasStarted | Refusal::RunIsCancelled
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const RUN: RunId = RunId(7);
    const MAX_WAIT: Duration = Duration::from_secs(10);

    fn starter(incarnation: u64) -> Starter {
        Starter::new(1, "a".into(), Incarnation(incarnation), 2, Some(MAX_WAIT))
    }

    /// The state names the first incarnation of `a`.
    fn observe(leads: bool, command: u64, fate: IntentStatus, workers: usize) -> Observation {
        let present = [("a".into(), Incarnation(1))].into();
        Observation { leads, intended: Some(IntendedRun { run: RUN, command, fate, present }), workers }
    }

    #[test]
    fn only_the_leader_starts_or_cancels_and_only_when_due() {
        let poll = |leads, workers, waited| starter(1).poll(&observe(leads, 1, IntentStatus::Waiting, workers), waited);
        assert_eq!(poll(true, 1, Duration::ZERO), StartStep::AwaitWorkers { connected: 1, cancel: None });
        assert_eq!(poll(true, 1, MAX_WAIT), StartStep::AwaitWorkers { connected: 1, cancel: Some(RUN) });
        assert_eq!(poll(true, 2, MAX_WAIT), StartStep::Start(RUN));
        assert_eq!(poll(false, 2, MAX_WAIT), StartStep::Idle);
    }

    #[test]
    fn a_master_relies_only_on_a_record_that_names_its_own_incarnation() {
        let started = observe(false, 1, IntentStatus::Started, 0);
        assert_eq!(starter(1).poll(&started, Duration::ZERO), StartStep::Finish(StartOutcome::Run(RUN)));
        assert_eq!(starter(2).poll(&started, Duration::ZERO), StartStep::Idle);
    }

    #[test]
    fn another_command_ends_the_wait_only_of_a_master_that_took_part() {
        let mut starter = starter(1);
        let mut poll = |command| starter.poll(&observe(false, command, IntentStatus::Waiting, 0), Duration::ZERO);
        assert_eq!([poll(2), poll(1)], [StartStep::Idle, StartStep::Idle]);
        assert_eq!(poll(2), give_up("the leader is configured to start another run"));
    }

    #[test]
    fn followers_time_out_later_than_the_leader_would_cancel() {
        let mut starter = starter(1);
        assert_eq!(starter.check_timeout(MAX_WAIT), None);
        assert!(starter.check_timeout(MAX_WAIT + FOLLOWERS_WAIT_LONGER).is_some());
        starter.poll(&observe(true, 1, IntentStatus::Waiting, 2), Duration::ZERO);
        assert_eq!(starter.check_timeout(Duration::MAX), None, "it leads");
    }
}
