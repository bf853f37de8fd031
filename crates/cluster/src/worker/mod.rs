//! A worker's decisions: which users to start and stop, when to seal, what to send to whom, and when to resend it.
//!
//! - [`WorkerCore`]: turns leader messages, ticks and engine events into outputs
//! - `session`: the session with the current leader
//! - [`leader`]: which master the worker follows
//! - `lease`: how long users may run without a response from a leader
//! - `run`: the worker's part of one run; `users` are those of its slots in one of its `loads`,
//!   `sealing` is about their statistics,
//!   and `meter` measures how much of the plan they were
//! - [`Ramp`]: whether users start one by one, or in steps
//! - [`outbox`]: sealed deltas that are not yet known to be safe
//! - `hooks`: the setup, refresh or teardown that it was ordered to run
//! - `rows`: requests for rows that only one user may have
//! - [`open_load`]: the arrivals of an open model on one arbiter, which the engine hands to its users
//!
//! All times are microseconds of the worker's own monotonic clock unless they are called plan time.

mod event;
mod hooks;
pub mod leader;
mod lease;
mod loads;
mod meter;
pub mod open_load;
pub mod outbox;
mod ramp;
mod rows;
mod run;
mod sealing;
mod session;
mod users;

use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::rows::request::RowRequest;
use akrida_model::settings::Capabilities;
use akrida_state::worker::WorkerProfile;
use akrida_wire::{FromWorker, Greeting, PlanTime, Running, ToWorker};
pub use event::{Input, Output, RunEvent, Sealed, UserStart};
pub use hooks::HookAction;
use hooks::HookJobs;
use lease::Lease;
pub use loads::LoadOrder;
pub use ramp::Ramp;
use run::ActiveRun;
use session::Session;

use crate::limits;

/// What a worker knows.
#[derive(Debug)]
pub struct WorkerCore {
    id: WorkerId,
    incarnation: Incarnation,
    profile: WorkerProfile,
    ramp: Ramp,
    now_us: u64,
    session: Session,
    lease: Lease,
    run: Option<ActiveRun>,
    hooks: HookJobs,
    /// The number of its last request for rows. It counts on when the worker joins a run again: a request from before may
    /// be applied only then, and a leader answers none with a lower number.
    row_requests: u64,
    /// Whether more users may start.
    may_start: bool,
    stay: Stay,
}

/// Whether the worker goes on.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Stay {
    /// It does.
    Staying,
    /// It leaves once its last deltas are safe, at this time at the latest.
    Retiring { until_us: u64 },
    /// No master can be reached any more: it leaves once its users have stopped.
    Unreachable { reason: Arc<str> },
    /// It has left.
    Gone,
}

impl WorkerCore {
    /// A worker without a leader and without a run.
    #[must_use]
    pub fn new(id: WorkerId, incarnation: Incarnation, profile: WorkerProfile) -> Self {
        Self {
            id,
            incarnation,
            profile,
            ramp: Ramp::Even,
            now_us: 0,
            session: Session::NONE,
            lease: Lease::ENDLESS,
            run: None,
            hooks: HookJobs::default(),
            row_requests: 0,
            may_start: true,
            stay: Stay::Staying,
        }
    }

    /// The same with another profile.
    #[must_use]
    pub fn with_profile(self, profile: WorkerProfile) -> Self {
        Self { profile, ..self }
    }

    /// The same with another way to start users.
    #[must_use]
    pub fn with_ramp(self, ramp: Ramp) -> Self {
        Self { ramp, ..self }
    }

    /// Decides what to do about an input. Time never goes back: an earlier one counts as the last.
    ///
    /// The lease is checked first, so that after a pause of the process users are stopped before a queued message can
    /// have any effect.
    pub fn step(&mut self, input: Input, now_us: u64) -> Vec<Output> {
        self.now_us = self.now_us.max(now_us);
        if self.stay == Stay::Gone {
            return Vec::new();
        }
        let (lease, now_us) = (self.lease, self.now_us);
        self.run.iter_mut().for_each(|run| run.measure_load(now_us));
        let drain = self.run.as_mut().and_then(|run| run.check_lease(&lease, now_us));
        let interrupt = self.hooks.check_lease(&lease, now_us);
        let mut outputs: Vec<_> = drain.into_iter().chain(interrupt).chain(self.take(input)).collect();
        outputs.extend(self.leave_if_due());
        let is_heard = self.session.is_welcomed();
        outputs.retain(|output| is_heard || !matches!(output, Output::Send(message) if !is_greeting(message)));
        if let Some(run) = self.run.as_mut().filter(|_| is_heard) {
            outputs.extend(
                run.outbox.take_due(now_us).into_iter().map(|delta| to_leader(FromWorker::Delta(Box::new(delta)))),
            );
        }
        outputs
    }

    /// When to tick next; `None` when nothing is due before the next other input.
    #[must_use]
    pub fn next_tick_us(&self) -> Option<u64> {
        let deadline = match self.stay {
            Stay::Retiring { until_us } => Some(until_us),
            Stay::Gone => return None,
            Stay::Staying | Stay::Unreachable { .. } => None,
        };
        let run = self.run.as_ref().and_then(|run| run.next_us(&self.lease, self.now_us));
        let hook = Some(self.lease.until_us()).filter(|until_us| self.hooks.is_running() && *until_us < u64::MAX);
        [self.session.next_us(), run, hook, deadline].into_iter().flatten().min().map(|next| next.max(self.now_us))
    }

    /// Until when users may send requests; `u64::MAX` if unlimited. A user checks it before each request: after a pause
    /// of the process, the lease may have expired before the next tick runs.
    #[must_use]
    pub fn may_send_until_us(&self) -> u64 {
        self.run.as_ref().map_or(self.lease.until_us(), |run| run.may_send_until_us(&self.lease))
    }

    /// Whether a leader knows the worker and listens to it.
    #[must_use]
    pub fn is_welcomed(&self) -> bool {
        self.session.is_welcomed()
    }

    /// Whether to send [`FromWorker::NoLeader`] to all masters.
    #[must_use]
    pub fn lacks_leader(&self, now_us: u64) -> bool {
        self.session.is_unanswered(now_us)
    }

    /// Whether it has neither a run nor a hook.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.run.is_none() && self.hooks.is_idle()
    }

    /// The run that it is in or prepares.
    #[must_use]
    pub fn run(&self) -> Option<RunId> {
        self.run.as_ref().map(|run| run.id)
    }

    /// The statistics segment of the open interval, which is the one that [`Output::Seal`] ends.
    #[must_use]
    pub fn segment(&self) -> u32 {
        self.run.as_ref().map_or(0, ActiveRun::segment)
    }

    /// Whether the statistics are reset after the interval that [`Output::Seal`] ends.
    #[must_use]
    pub fn ends_segment(&self) -> bool {
        self.run.as_ref().is_some_and(ActiveRun::ends_segment)
    }

    /// Sealed deltas that are not known to be safe.
    #[must_use]
    pub fn unsafe_deltas(&self) -> usize {
        self.run.as_ref().map_or(0, |run| run.outbox.len())
    }

    /// Whether nothing is lost if the worker ends now: no leader listens, no user may run any more, and all that was
    /// measured is safe.
    #[must_use]
    pub fn may_give_up(&self) -> bool {
        let is_idle = |run: &ActiveRun| !self.lease.holds(self.now_us) && run.has_nothing_to_lose();
        !self.is_welcomed() && !self.hooks.is_running() && self.run.as_ref().is_none_or(is_idle)
    }

    fn take(&mut self, input: Input) -> Vec<Output> {
        match input {
            Input::LeaderFound => {
                self.session.greet(self.now_us);
                // Slots may have been reassigned since another leader ordered the launch; this leader sends them first.
                self.run.iter_mut().for_each(|run| run.to_launch_since_us = None);
                vec![self.hello()]
            }
            Input::LeaderLost => {
                self.session.lose();
                Vec::new()
            }
            Input::Message(message) => self.receive(message),
            Input::Tick => self.tick(),
            Input::Retire => self.retire(),
            Input::Unreachable { reason } => {
                self.stay = match self.stay {
                    // No leader will accept its last deltas.
                    Stay::Retiring { .. } => Stay::Retiring { until_us: self.now_us },
                    _ => Stay::Unreachable { reason },
                };
                Vec::new()
            }
            Input::MayStart(may_start) => {
                self.may_start = may_start;
                // The leader must know before it places the next run.
                self.session.hasten_heartbeat(self.now_us);
                self.run.iter_mut().for_each(|run| run.let_start(may_start));
                Vec::new()
            }
            Input::HookEnded(job, outcome) => self.hooks.ended(job, outcome).into_iter().collect(),
            Input::OfRun { run, event } => self.happen(run, event),
        }
    }

    fn happen(&mut self, run: RunId, event: RunEvent) -> Vec<Output> {
        let now_us = self.now_us;
        let Some(active) = self.run.as_mut().filter(|active| active.id == run) else { return Vec::new() };
        match event {
            RunEvent::Prepared(outcome) => active.prepared(outcome, now_us),
            RunEvent::ValuesLoaded(outcome) => self.hooks.finish_loading(run, outcome).into_iter().collect(),
            RunEvent::Sealed(sealed) => active.sealed(&self.id, self.incarnation, *sealed),
            RunEvent::Drained => {
                active.drained();
                Vec::new()
            }
            RunEvent::UsersStopped => active.users_stopped(now_us).into_iter().collect(),
            RunEvent::SlotsLeft { epoch } => active.slots_left(epoch).into_iter().collect(),
            RunEvent::Exhausted(reason) => active.exhausted(reason, now_us).into_iter().collect(),
            // No user has drawn a row yet: these are the last messages of users from the worker's previous
            // participation in this run, whose rows were discarded with them.
            RunEvent::Rows(RowRequest::Lease { .. } | RowRequest::Close { .. }) if !active.is_launched() => Vec::new(),
            RunEvent::Rows(RowRequest::Lease { feeder, used, want }) => {
                self.row_requests += 1;
                vec![to_leader(active.rows.ask(run, feeder, self.row_requests, used, want))]
            }
            RunEvent::Rows(RowRequest::Exchange(request)) => {
                active.rows.exchange(run, request).map(to_leader).into_iter().collect()
            }
            RunEvent::Rows(RowRequest::Close { feeder, unused }) => {
                vec![to_leader(active.rows.close(run, feeder, unused))]
            }
        }
    }

    fn receive(&mut self, message: ToWorker) -> Vec<Output> {
        let now_us = self.now_us;
        match message {
            ToWorker::Welcome { last_seq, lease_ms, heartbeat_ms, greeted_us }
                if greeted_us == self.session.greeted_us() =>
            {
                self.hooks.report().into_iter().chain(self.welcome(last_seq, lease_ms, heartbeat_ms)).collect()
            }
            // Until the leader responds, its responses to an earlier greeting may still arrive. They would restart the
            // lease, and mark deltas of this run as safe that share their numbers with others.
            ToWorker::Welcome { .. } => Vec::new(),
            ToWorker::Flush { greeted_us, .. } if greeted_us != self.session.greeted_us() => Vec::new(),
            ToWorker::Flush { run, last_seq, heartbeat_ms, .. } => self.flush(run, last_seq, heartbeat_ms),
            ToWorker::Acknowledge { .. } if self.session.is_greeting() => Vec::new(),
            ToWorker::HeartbeatHeard { sent_us, plan } => {
                let sent_us = self.session.heartbeat_heard(sent_us, now_us);
                self.lease.renew(sent_us);
                let takes_any = self.run.as_ref().is_some_and(|run| run.takes_any_answer_to(sent_us, now_us));
                let is_recent = takes_any || self.session.is_recent(sent_us, now_us);
                plan.map_or_else(Vec::new, |plan| self.take_plan_time(plan, is_recent, (now_us - sent_us) / 2))
            }
            ToWorker::Begin(assignment) => self.begin(*assignment),
            ToWorker::Acknowledge { run, seq } => self.acknowledge(run, seq),
            ToWorker::Leave { run } => self.leave(run),
            ToWorker::Quit => self.retire(),
            ToWorker::Die if self.profile.is_supervised => vec![Output::Die],
            ToWorker::Die => Vec::new(),
            // The shell handles these by itself.
            ToWorker::MasterSide { .. } | ToWorker::DebugUser(_) => Vec::new(),
            ToWorker::NotNow { reason } => {
                self.session.put_off(now_us);
                let run = self.run.as_ref().map(|run| run.id);
                let left = run.into_iter().flat_map(|run| self.leave(run)).collect::<Vec<_>>();
                left.into_iter().chain([Output::PutOff { reason }]).collect()
            }
            ToWorker::Refused { reason } => {
                self.stay = Stay::Gone;
                self.abandon().into_iter().chain([Output::Rejected { reason }]).collect()
            }
            ToWorker::Hook(message) => self.receive_hook_message(message),
            // The leader repeats it, after the values.
            ToWorker::Launch { .. } if self.hooks.awaits_values() => Vec::new(),
            ToWorker::Launch { run, plan_us } => {
                let is_recent = self.session.is_recent(self.session.answered_us(), now_us);
                let active = self.run.iter_mut().filter(|active| active.id == run);
                active.for_each(|active| _ = active.to_launch_since_us.get_or_insert(now_us));
                self.take_plan_time(PlanTime { run, plan_us }, is_recent, self.session.one_way_us())
            }
            ToWorker::Slots { run, .. }
            | ToWorker::Update { run, .. }
            | ToWorker::Rows { run, .. }
            | ToWorker::RowReply { run, .. }
            | ToWorker::IntervalWidth { run, .. } => match self.run.as_mut().filter(|active| active.id == run) {
                Some(active) => active.receive(message, now_us),
                None => Vec::new(),
            },
        }
    }

    /// Takes plan time as it was known at a leader so long ago. If it may be out of date, a heartbeat asks for it.
    fn take_plan_time(&mut self, plan: PlanTime, is_recent: bool, one_way_us: u64) -> Vec<Output> {
        let now_us = self.now_us;
        let is_awaited = |active: &&mut ActiveRun| active.id == plan.run && active.awaits_plan_time();
        match self.run.as_mut().filter(is_awaited) {
            Some(active) if is_recent => active.launch(plan.plan_us, one_way_us, now_us),
            Some(_) => {
                self.session.hasten_heartbeat(now_us);
                Vec::new()
            }
            None => Vec::new(),
        }
    }

    fn welcome(&mut self, last_seq: Seq, lease_ms: Option<u64>, heartbeat_ms: u64) -> Vec<Output> {
        self.session.welcome(heartbeat_ms, self.now_us);
        self.lease.set_length(lease_ms);
        self.lease.renew(self.session.answered_us());
        let now_us = self.now_us;
        let Some(run) = &mut self.run else { return Vec::new() };
        run.acknowledge(last_seq, now_us);
        let outputs = run.announce_all();
        outputs.into_iter().chain(self.finish()).collect()
    }

    fn flush(&mut self, run: RunId, last_seq: Seq, heartbeat_ms: u64) -> Vec<Output> {
        let now_us = self.now_us;
        let Some(active) = self.run.as_mut().filter(|active| active.id == run && active.has_begun(now_us)) else {
            return self.leave(run);
        };
        self.session.welcome(heartbeat_ms, now_us);
        active.acknowledge(last_seq, now_us);
        active.flush().into_iter().chain(self.finish()).collect()
    }

    fn begin(&mut self, assignment: Assignment) -> Vec<Output> {
        let id = assignment.run;
        if self.stay != Stay::Staying {
            return vec![to_leader(FromWorker::CannotRun { run: id, reason: "the worker is leaving".into() })];
        }
        if let Some(active) = self.run.as_mut().filter(|active| active.id == id) {
            return active.begin_again(assignment, self.now_us);
        }
        let abandoned = self.abandon();
        self.hooks.begin_run(assignment.has_hooks);
        // A run that it was in before as well: it has a new place in it, where deltas are numbered from 1.
        self.run = Some(ActiveRun::new(&assignment, self.ramp, self.may_start));
        abandoned.into_iter().chain([Output::Prepare(Box::new(assignment))]).collect()
    }

    fn acknowledge(&mut self, run: RunId, seq: Seq) -> Vec<Output> {
        let now_us = self.now_us;
        if let Some(active) = self.run.as_mut().filter(|active| active.id == run) {
            active.acknowledge(seq, now_us);
        }
        self.finish()
    }

    fn leave(&mut self, run: RunId) -> Vec<Output> {
        let is_in = self.run.as_ref().is_some_and(|active| active.id == run);
        if is_in { self.abandon().into_iter().collect() } else { Vec::new() }
    }

    /// Forgets the run, whatever state it is in.
    fn abandon(&mut self) -> Option<Output> {
        self.run.take().map(|run| Output::Abandon { run: run.id, lost_deltas: run.outbox.with_samples() })
    }

    fn finish(&mut self) -> Vec<Output> {
        let over = self.run.take_if(|run| run.is_finished());
        over.map(|run| Output::Finished(run.id)).into_iter().collect()
    }

    fn tick(&mut self) -> Vec<Output> {
        let now_us = self.now_us;
        let mut outputs = Vec::new();
        if self.session.takes_heartbeat(now_us) {
            outputs.push(Output::Heartbeat { sent_us: now_us, running: self.running() });
        }
        if self.session.take_announcement_due(now_us) {
            outputs.extend(self.session.is_greeting().then(|| self.hello()));
            outputs.extend(self.hooks.report());
            outputs.extend(self.run.iter_mut().flat_map(|run| run.announce_again(now_us)));
        }
        let lease = self.lease;
        outputs.extend(self.run.iter_mut().flat_map(|run| run.tick(&lease, now_us)));
        outputs
    }

    fn retire(&mut self) -> Vec<Output> {
        if self.stay != Stay::Staying {
            return Vec::new();
        }
        self.stay = Stay::Retiring { until_us: self.now_us + limits::RETIRE_WAIT.as_micros() as u64 };
        let now_us = self.now_us;
        match &mut self.run {
            Some(run) if run.has_begun(now_us) => run.retire().into_iter().collect(),
            _ => self.abandon().into_iter().collect(),
        }
    }

    /// Ends the worker once there is nothing left to wait for.
    fn leave_if_due(&mut self) -> Vec<Output> {
        match &self.stay {
            Stay::Retiring { until_us } => {
                let is_late = self.now_us >= *until_us;
                let is_done = self.is_idle();
                if !is_done && !is_late {
                    return Vec::new();
                }
                let lost_deltas = self.run.as_ref().map_or(0, |run| run.outbox.with_samples());
                // One that stops its users only now has not left gracefully.
                let goodbye = is_done.then(|| to_leader(FromWorker::Goodbye));
                self.stay = Stay::Gone;
                self.abandon().into_iter().chain(goodbye).chain([Output::Retired { lost_deltas }]).collect()
            }
            Stay::Unreachable { reason } if !self.run.as_ref().is_some_and(ActiveRun::has_load) => {
                let rejected = Output::Rejected { reason: Arc::clone(reason) };
                self.stay = Stay::Gone;
                self.abandon().into_iter().chain([rejected]).collect()
            }
            Stay::Staying | Stay::Unreachable { .. } | Stay::Gone => Vec::new(),
        }
    }

    fn hello(&self) -> Output {
        let (profile, greeted_us) = (self.profile.clone(), self.session.greeted_us());
        to_leader(FromWorker::Hello(Greeting {
            profile,
            running: self.running(),
            greeted_us,
            capabilities: Capabilities::own(),
        }))
    }

    fn running(&self) -> Option<Running> {
        self.run.as_ref().map(|run| run.running(self.now_us))
    }
}

fn to_leader(message: FromWorker) -> Output {
    Output::Send(message)
}

fn is_greeting(message: &FromWorker) -> bool {
    matches!(message, FromWorker::Hello(_))
}

#[cfg(test)]
mod tests;
