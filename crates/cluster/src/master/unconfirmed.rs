//! Messages that renew leases, held back until this master has proved that it still leads.
//!
//! A leader that was paused reads the workers' queued greetings and heartbeats before it learns that it was replaced. A
//! response would renew their leases, although the new leader may have reassigned their slots. So both wait until a
//! majority has confirmed, after their arrival, that this master is leader; one confirmation covers all that wait. An
//! unsolicited `Welcome` waits too: a worker that is greeting another leader would mistake it for the response.

use std::collections::BTreeMap;

use akrida_model::ids::{Incarnation, WorkerId};
use akrida_wire::{FromWorker, Greeting, PlanTime, Running, ToWorker};

use super::reads::Reader;
use super::{Action, Master, Role};
use crate::coordinator::{Input, Now};
use crate::limits;

/// Held-back messages, by worker incarnation.
#[derive(Debug, Default)]
pub(super) struct PendingConfirmations {
    /// What the question under way is for.
    asked: Option<Held>,
    /// What came since.
    gathered: Held,
    /// When the last question was asked.
    asked_us: u64,
}

type Held = BTreeMap<(WorkerId, Incarnation), OfWorker>;

/// Instants are of this master's monotonic clock.
#[derive(Debug, Default)]
struct OfWorker {
    /// Its greeting, answered after the confirmation, and when it was received.
    hello: Option<(FromWorker, u64)>,
    /// The latest heartbeat that is to be answered.
    heartbeat: Option<Heartbeat>,
    /// An unsolicited `Welcome`, which reports which of its deltas are safe.
    welcome: Option<ToWorker>,
}

#[derive(Clone, Copy, Debug)]
struct Heartbeat {
    /// When it was sent, by the worker's clock.
    sent_us: u64,
    /// Plan time when it was received.
    plan: Option<PlanTime>,
    heard_us: u64,
}

impl Heartbeat {
    /// The answer to it. The worker takes plan time as that of half-way between its question and the answer, so half of
    /// what the heartbeat has waited here is added.
    fn answer(self, now_us: u64) -> ToWorker {
        let waited_us = i64::try_from(now_us.saturating_sub(self.heard_us)).unwrap_or(0);
        let later = |plan: PlanTime| PlanTime { plan_us: plan.plan_us.saturating_add(waited_us / 2), ..plan };
        ToWorker::HeartbeatHeard { sent_us: self.sent_us, plan: self.plan.map(later) }
    }
}

impl PendingConfirmations {
    /// Keeps a greeting.
    pub(super) fn keep_hello(&mut self, worker: WorkerId, life: Incarnation, hello: FromWorker, now: Now) {
        self.gathered.entry((worker, life)).or_default().hello = Some((hello, now.mono_us));
    }

    /// Keeps the answer to a heartbeat.
    pub(super) fn keep_heartbeat(
        &mut self,
        worker: WorkerId,
        life: Incarnation,
        sent_us: u64,
        plan: Option<PlanTime>,
        now: Now,
    ) {
        let heartbeat = Heartbeat { sent_us, plan, heard_us: now.mono_us };
        self.gathered.entry((worker, life)).or_default().heartbeat = Some(heartbeat);
    }

    /// Holds back an unsolicited `Welcome`.
    pub(super) fn keep_welcome(&mut self, worker: WorkerId, life: Incarnation, welcome: ToWorker) {
        self.gathered.entry((worker, life)).or_default().welcome = Some(welcome);
    }

    /// Drops what is held for an incarnation whose link has closed: no response could reach it.
    pub(super) fn forget(&mut self, worker: &WorkerId, life: Incarnation) {
        let of = (worker.clone(), life);
        self.gathered.remove(&of);
        if let Some(asked) = &mut self.asked {
            asked.remove(&of);
        }
    }

    /// What the next question is for, unless one is under way or nothing waits.
    fn begins_question(&mut self) -> bool {
        if self.asked.is_some() || self.gathered.is_empty() {
            return false;
        }
        self.asked = Some(std::mem::take(&mut self.gathered));
        true
    }
}

impl<A> Master<A> {
    /// Asks for the proof, if something waits for it that no question under way is for.
    pub(super) fn ask_for_proof(&mut self, now: Now) {
        let hundreds = (self.state.workers().len() / 100) as u32;
        let pause = (limits::CONFIRM_PAUSE_PER_100_WORKERS * hundreds).min(limits::CONFIRM_PAUSE_MAX);
        let is_due = now.mono_us.saturating_sub(self.unconfirmed.asked_us) >= pause.as_micros() as u64;
        if is_due && self.unconfirmed.begins_question() {
            self.unconfirmed.asked_us = now.mono_us;
            self.read(Reader::Workers, now);
        }
    }

    /// The pending confirmation has succeeded or failed. On failure everything that waited for it is dropped: workers
    /// resend it to the current leader.
    pub(super) fn end_proof(&mut self, is_proved: bool, now: Now) {
        for (of, mut held) in self.unconfirmed.asked.take().into_iter().flatten() {
            // One with earlier terms could overwrite those of a `Welcome` that did not have to wait.
            if let Role::Leads { core, .. } = &mut self.role
                && held.welcome.take_if(|welcome| !is_proved || !core.has_current_terms(welcome)).is_some()
            {
                core.forget_welcome(&of.0, now);
            }
            if is_proved {
                self.answer_worker(of, held, now);
            }
        }
        self.ask_for_proof(now);
    }

    fn answer_worker(&mut self, (worker, life): (WorkerId, Incarnation), held: OfWorker, now: Now) {
        let heartbeat = held.heartbeat.map(|heartbeat| heartbeat.answer(now.mono_us));
        for message in heartbeat.into_iter().chain(held.welcome) {
            self.actions.push(Action::Tell(worker.clone(), life, message));
        }
        if let Some((mut message, heard_us)) = held.hello {
            // Where it was then, it is no longer.
            if let FromWorker::Hello(Greeting { running: Some(Running { plan_us: Some(plan_us), .. }), .. }) =
                &mut message
            {
                *plan_us = plan_us.saturating_add(now.mono_us.saturating_sub(heard_us));
            }
            self.step(Input::Message { worker, incarnation: life, message }, now);
        }
    }
}
