//! A worker's part of one run, from getting ready to the last delta.

mod announcements;
mod due;
mod held_back;
mod level;

use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::slots::SlotSet;
use akrida_model::stop_reason::StopReason;
use akrida_state::limits::HANDOVER_AHEAD;
use akrida_wire::{FromWorker, Running, ToWorker};

use super::lease::Lease;
use super::loads::Loads;
use super::outbox::Outbox;
use super::rows::RowRequests;
use super::sealing::{Pressure, Sealing};
use super::{Output, Ramp, Sealed};
use crate::limits;

/// A run that a worker takes part in.
#[derive(Debug)]
pub(super) struct ActiveRun {
    pub(super) id: RunId,
    plan: Plan,
    /// Whether the engine knows other arrivals than the plan has.
    has_new_arrivals: bool,
    users: Loads,
    phase: Phase,
    /// Since when the leader that is there wants load.
    pub(super) to_launch_since_us: Option<u64>,
    /// When plan time is 0, on the worker's clock; may lie before its start.
    anchor_us: Option<i64>,
    epoch: u64,
    release: Release,
    sealing: Sealing,
    pub(super) outbox: Outbox,
    pub(super) rows: RowRequests,
    /// By when users must be gone whose lease has ended.
    drained_by_us: Option<u64>,
    /// Deltas that were sealed since then.
    sealed_since_drained: u32,
    /// Since when nothing is left for users to do, in plan time, and why.
    exhausted: Option<(u64, StopReason)>,
    /// Whether the users were stopped because the worker leaves, not because the plan is over.
    retires: bool,
    /// The last statistics segment in which held-back users were reported.
    held_back_in: Option<u32>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Phase {
    /// The scenario is being compiled.
    Preparing,
    /// It could not be.
    Failed(Arc<str>),
    /// The launch is awaited.
    Ready,
    /// Users follow the plan.
    Running,
    /// The lease has ended; users stop.
    Draining,
    /// The lease has ended, and no user is left.
    Drained,
    /// The plan is over here; users stop.
    Stopping,
    /// No user is left; the last delta is due, or sealed.
    Stopped,
}

/// Whether users are left in slots that the worker has lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Release {
    /// No slot has changed hands.
    Nothing,
    /// There may be some.
    Pending,
    /// There are none, and this has been reported `said` times.
    Done { said: u32 },
}

impl ActiveRun {
    /// A run that is to be prepared, in which users may start or not.
    pub(super) fn new(assignment: &Assignment, ramp: Ramp, may_start: bool) -> Self {
        let mut users = Loads::none(assignment, ramp);
        users.let_start(may_start);
        Self {
            id: assignment.run,
            plan: assignment.plan.clone(),
            has_new_arrivals: false,
            users,
            phase: Phase::Preparing,
            to_launch_since_us: None,
            anchor_us: None,
            epoch: assignment.epoch,
            release: Release::Nothing,
            sealing: Sealing::new(assignment),
            outbox: Outbox::default(),
            rows: RowRequests::new(assignment.position),
            drained_by_us: None,
            sealed_since_drained: 0,
            exhausted: None,
            retires: false,
            held_back_in: None,
        }
    }

    /// Where the run stands, for a leader.
    pub(super) fn running(&self, now_us: u64) -> Running {
        Running { run: self.id, plan_us: self.plan_us(now_us) }
    }

    /// The statistics segment of the open interval.
    pub(super) fn segment(&self) -> u32 {
        self.sealing.segment()
    }

    pub(super) fn ends_segment(&self) -> bool {
        self.sealing.ends_segment()
    }

    /// Handles a leader's message about the run.
    pub(super) fn receive(&mut self, message: ToWorker, now_us: u64) -> Vec<Output> {
        match message {
            ToWorker::Slots { epoch, slots, .. } => self.move_slots(epoch, slots),
            ToWorker::Update { plan, segment, .. } => self.update(plan, segment, now_us).into_iter().collect(),
            ToWorker::IntervalWidth { width, .. } => {
                self.sealing.set_width(width);
                self.outbox.set_leader_overloaded(width.width_s > 1);
                Vec::new()
            }
            ToWorker::RowReply { reply, .. } if self.is_launched() => {
                self.rows.receive(&reply);
                vec![Output::RowReply(reply)]
            }
            ToWorker::Rows { feeder, request, rows, .. } => {
                let is_awaited = self.rows.answered(feeder, request);
                is_awaited.then_some(Output::GiveRows { feeder, rows }).into_iter().collect()
            }
            _ => Vec::new(),
        }
    }

    /// A leader gives the run again: it may know more than the last one.
    pub(super) fn begin_again(&mut self, assignment: Assignment, now_us: u64) -> Vec<Output> {
        let edited = self.update(assignment.plan, assignment.segment, now_us);
        let moved = if assignment.epoch > self.epoch { self.take(assignment.epoch, assignment.slots) } else { vec![] };
        self.readiness().into_iter().chain(edited).chain(moved).collect()
    }

    /// Handles the outcome of the engine's preparation.
    pub(super) fn prepared(&mut self, outcome: Result<(), Arc<str>>, now_us: u64) -> Vec<Output> {
        if self.phase != Phase::Preparing {
            return Vec::new();
        }
        self.phase = outcome.map_or_else(Phase::Failed, |()| Phase::Ready);
        self.readiness().into_iter().chain(self.start(now_us)).collect()
    }

    /// Whether load is wanted, and plan time is not known.
    pub(super) fn awaits_plan_time(&self) -> bool {
        self.to_launch_since_us.is_some() && self.anchor_us.is_none()
    }

    /// Whether the answer to what was sent at this time is believed, however old it may be: no better one comes.
    pub(super) fn takes_any_answer_to(&self, sent_us: u64, now_us: u64) -> bool {
        let wait_us = limits::LAUNCH_WAIT.as_micros() as u64;
        self.to_launch_since_us
            .is_some_and(|since_us| sent_us >= since_us && now_us >= since_us.saturating_add(wait_us))
    }

    /// Plan time was `plan_us` at a leader `one_way_us` ago.
    pub(super) fn launch(&mut self, plan_us: i64, one_way_us: u64, now_us: u64) -> Vec<Output> {
        let now = i64::try_from(now_us).unwrap_or(i64::MAX);
        let one_way_us = i64::try_from(one_way_us).unwrap_or(0);
        self.anchor_us = Some(now.saturating_sub(plan_us).saturating_sub(one_way_us));
        self.start(now_us)
    }

    fn start(&mut self, now_us: u64) -> Vec<Output> {
        let Some(anchor_us) = self.anchor_us.filter(|_| self.phase == Phase::Ready) else { return Vec::new() };
        self.phase = Phase::Running;
        if let Some(plan_us) = self.plan_us(now_us) {
            self.users.miss_all(&self.plan, plan_us);
            self.sealing.open_at(plan_us);
        }
        // The engine was prepared with an earlier plan. An edit decides which arbiter serves an arrival, so all
        // arbiters receive it before any arrival is served.
        let edited = self.change_arrivals(0);
        let launch = Output::Launch { anchor_us, slots: self.users.slots().clone(), epoch: self.epoch };
        edited.into_iter().chain([launch]).collect()
    }

    /// The plan or the statistics segment is this one from now on. Other arrivals are passed on at once, also before
    /// plan time begins: an edit may be for its very first instant.
    fn update(&mut self, plan: Plan, segment: u32, now_us: u64) -> Option<Output> {
        self.has_new_arrivals |= plan.arrivals() != self.plan.arrivals();
        self.users.take_homes(&plan);
        self.plan = plan;
        self.sealing.open_segment(segment);
        if self.phase != Phase::Running {
            return None;
        }
        // Arbiters keep serving arrivals meanwhile. By this time all of them have the edit, however late the worker got
        // it.
        let all_know_us = now_us.saturating_add(HANDOVER_AHEAD.as_micros() as u64);
        self.change_arrivals(self.plan_us(all_know_us).unwrap_or(0))
    }

    /// The slots are these from now on, unless that is out of date.
    fn move_slots(&mut self, epoch: u64, slots: SlotSet) -> Vec<Output> {
        match epoch.cmp(&self.epoch) {
            std::cmp::Ordering::Less => Vec::new(),
            std::cmp::Ordering::Equal if self.release == Release::Pending => Vec::new(),
            std::cmp::Ordering::Equal => vec![self.released()],
            std::cmp::Ordering::Greater => self.take(epoch, slots),
        }
    }

    fn take(&mut self, epoch: u64, slots: SlotSet) -> Vec<Output> {
        self.epoch = epoch;
        self.users.move_to(&self.plan, slots.clone());
        if self.is_launched() {
            self.release = Release::Pending;
            return vec![Output::MoveSlots { epoch, slots }];
        }
        self.release = Release::Done { said: 1 };
        vec![self.released()]
    }

    /// No user is left in slots that were lost by this distribution.
    pub(super) fn slots_left(&mut self, epoch: u64) -> Option<Output> {
        let done = epoch == self.epoch && self.release == Release::Pending;
        done.then(|| {
            self.release = Release::Done { said: 1 };
            self.released()
        })
    }

    fn released(&self) -> Output {
        Output::Send(FromWorker::Released { run: self.id, epoch: self.epoch })
    }

    /// Stops the users if their lease has ended.
    pub(super) fn check_lease(&mut self, lease: &Lease, now_us: u64) -> Option<Output> {
        let has_users = matches!(self.phase, Phase::Running | Phase::Stopping);
        if lease.holds(now_us) || !has_users || self.drained_by_us.is_some() {
            return None;
        }
        if self.phase == Phase::Running {
            self.phase = Phase::Draining;
        }
        self.drained_by_us = Some(lease.drained_by_us());
        Some(Output::Drain { within_us: lease.drained_by_us().saturating_sub(now_us) })
    }

    /// Until when users may send requests. Users that were ordered to stop may finish their current work.
    pub(super) fn may_send_until_us(&self, lease: &Lease) -> u64 {
        lease.until_us().max(self.drained_by_us.unwrap_or(0))
    }

    /// Time has passed.
    pub(super) fn tick(&mut self, lease: &Lease, now_us: u64) -> Vec<Output> {
        let Some(plan_us) = self.plan_us(now_us).filter(|_| self.is_launched()) else { return Vec::new() };
        // What was measured up to now, users included, is of the interval that is over.
        let sealed = self.seal_if_due(plan_us);
        sealed.into_iter().chain(self.follow_plan(plan_us, lease.holds(now_us))).collect()
    }

    fn follow_plan(&mut self, plan_us: u64, lease_holds: bool) -> Vec<Output> {
        if !matches!(self.phase, Phase::Running | Phase::Draining | Phase::Drained) {
            return Vec::new();
        }
        if self.is_plan_over(plan_us) {
            self.phase = Phase::Stopping;
            return vec![Output::EndLoad { within_us: None }];
        }
        let mut outputs = Vec::new();
        if self.phase == Phase::Drained && lease_holds {
            self.phase = Phase::Running;
            self.drained_by_us = None;
            self.users.restart(&self.plan, plan_us);
            // Before arrivals are readmitted, which are those of the new plan.
            outputs.extend(self.change_arrivals(0));
            outputs.push(Output::Resume);
        }
        if self.phase == Phase::Running {
            outputs.extend(self.users.follow(&self.plan, plan_us, self.catches_up()));
        }
        outputs
    }

    /// Passes on arrivals that the engine does not know. They count from their last edit on, but not before `from_us`.
    fn change_arrivals(&mut self, from_us: u64) -> Option<Output> {
        let has_new = std::mem::take(&mut self.has_new_arrivals);
        let arrivals = self.plan.arrivals().filter(|_| has_new)?;
        let at_us = arrivals.followed_from_us().max(from_us);
        Some(Output::ChangeArrivals { arrivals: Arc::new(arrivals.clone()), at_us })
    }

    /// After [`Output::Drain`]: no user is left.
    pub(super) fn drained(&mut self) {
        if self.phase == Phase::Draining {
            (self.phase, self.sealed_since_drained) = (Phase::Drained, 0);
        }
    }

    /// After [`Output::EndLoad`]: no user is left.
    pub(super) fn users_stopped(&mut self, now_us: u64) -> Option<Output> {
        if self.phase != Phase::Stopping {
            return None;
        }
        self.phase = Phase::Stopped;
        self.seal_if_due(self.plan_us(now_us).unwrap_or(0))
    }

    /// Whether the load has begun: then there are statistics to be sealed.
    pub(super) fn has_begun(&self, now_us: u64) -> bool {
        self.is_launched() && self.plan_us(now_us).is_some()
    }

    /// The worker leaves: its users stop, although the plan goes on, and in time for what they measure to be safe.
    pub(super) fn retire(&mut self) -> Option<Output> {
        match self.phase {
            Phase::Running | Phase::Draining | Phase::Drained => {
                (self.phase, self.retires) = (Phase::Stopping, true);
            }
            Phase::Stopping => {}
            Phase::Preparing | Phase::Failed(_) | Phase::Ready | Phase::Stopped => return None,
        }
        Some(Output::EndLoad { within_us: Some(limits::RETIRE_STOP_MAX.as_micros() as u64) })
    }

    /// The worker has timed out, and others have its slots. Its users stop at once, and all that is not safe is resent.
    pub(super) fn flush(&mut self) -> Option<Output> {
        self.outbox.rewind();
        let has_users = matches!(self.phase, Phase::Running | Phase::Draining | Phase::Drained | Phase::Stopping);
        has_users.then(|| {
            self.phase = Phase::Stopping;
            Output::EndLoad { within_us: Some(0) }
        })
    }

    /// Nothing is left for users to do.
    pub(super) fn exhausted(&mut self, reason: StopReason, now_us: u64) -> Option<Output> {
        if self.exhausted.is_some() {
            return None;
        }
        self.exhausted = self.plan_us(now_us).map(|at_us| (at_us, reason));
        self.request_stop()
    }

    /// The stop request for the leader. Repeated until the plan has an end, since the leader may have missed it.
    fn request_stop(&self) -> Option<Output> {
        let (at_us, reason) = self.exhausted.filter(|_| self.phase == Phase::Running)?;
        Some(Output::Send(FromWorker::StopRun { run: self.id, at_us, reason }))
    }

    /// Seals what was drained.
    pub(super) fn sealed(&mut self, worker: &WorkerId, incarnation: Incarnation, mut sealed: Sealed) -> Vec<Output> {
        let is_held_back = self.report_held_back(&mut sealed.measurements);
        let tallies = std::mem::take(&mut sealed.iterations);
        let Some(mut delta) = self.sealing.seal((worker, incarnation, self.id), sealed, !self.retires) else {
            return Vec::new();
        };
        delta.interval.is_held_back = is_held_back;
        self.report_iterations(&tallies, &mut delta.interval);
        let to_us = delta.interval.to_us;
        self.outbox.push(delta);
        self.sealed_since_drained += 1;
        self.request_stop().into_iter().chain(self.seal_if_due(to_us)).collect()
    }

    fn seal_if_due(&mut self, plan_us: u64) -> Option<Output> {
        let pressure = self.pressure();
        self.sealing.takes_end(plan_us, pressure).then_some(Output::Seal)
    }

    fn pressure(&self) -> Pressure {
        match self.phase {
            Phase::Stopped => Pressure::Closing,
            _ if self.outbox.is_full() => Pressure::Full,
            _ => Pressure::Regular,
        }
    }

    /// Deltas up to this one are safe.
    pub(super) fn acknowledge(&mut self, seq: Seq, now_us: u64) {
        self.outbox.acknowledge(seq, now_us);
    }

    /// Whether everything is sealed and safe.
    pub(super) fn is_finished(&self) -> bool {
        self.sealing.is_over() && self.outbox.is_empty()
    }

    /// Whether users run, or may run without anything further from a leader.
    pub(super) fn has_load(&self) -> bool {
        matches!(self.phase, Phase::Running | Phase::Draining | Phase::Stopping)
            || (self.phase == Phase::Stopped && !self.sealing.is_over())
    }

    /// Whether no user is left or may start, and all that was measured is safe.
    pub(super) fn has_nothing_to_lose(&self) -> bool {
        match self.phase {
            Phase::Preparing | Phase::Failed(_) | Phase::Ready => true,
            // The first seal may have been under way when the last user stopped; behind the second nothing is open.
            Phase::Drained => self.sealed_since_drained >= 2 && self.outbox.is_without_samples(),
            Phase::Running | Phase::Draining | Phase::Stopping | Phase::Stopped => false,
        }
    }

    fn is_plan_over(&self, plan_us: u64) -> bool {
        self.plan.ends_at_us().is_some_and(|end| plan_us >= end)
    }

    /// Users of slots that were just gained wait until the ones that were lost are empty: they may be the same.
    fn catches_up(&self) -> bool {
        self.release != Release::Pending
    }

    /// Whether its users have ever been let start.
    pub(super) fn is_launched(&self) -> bool {
        !matches!(self.phase, Phase::Preparing | Phase::Failed(_) | Phase::Ready)
    }

    /// Plan time; `None` before it begins.
    fn plan_us(&self, now_us: u64) -> Option<u64> {
        let now_us = i64::try_from(now_us).unwrap_or(i64::MAX);
        u64::try_from(now_us.saturating_sub(self.anchor_us?)).ok()
    }

    /// The worker's clock at a plan time.
    fn mono_us(&self, plan_us: u64) -> u64 {
        let plan_us = i64::try_from(plan_us).unwrap_or(i64::MAX);
        u64::try_from(plan_us.saturating_add(self.anchor_us.unwrap_or(0))).unwrap_or(0)
    }
}
