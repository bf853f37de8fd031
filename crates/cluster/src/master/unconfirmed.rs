//! Messages that renew leases, held back until this master has proved that it still leads.
//!
//! A leader that was paused finds greetings and heartbeats of workers that came meanwhile, before it finds out that another
//! one leads. An answer would renew their leases, although the other leader may have passed their slots on by then. So both
//! wait until a majority has confirmed, after they came, that this master leads; one question is for all that wait. What a
//! leader says by itself of what is safe waits too: a worker that greets another leader would take it for the answer.

use std::collections::BTreeMap;

use akrida_model::ids::{Incarnation, WorkerId};
use akrida_wire::{FromWorker, Greeting, PlanTime, Running, ToWorker};

use super::reads::Reader;
use super::{Action, Master};
use crate::coordinator::{Input, Now};
use crate::limits;

/// What waits, by the life of a worker that it is about.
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
    /// Its greeting, which is answered then, and when it was heard.
    hello: Option<(FromWorker, u64)>,
    /// The latest heartbeat that is to be answered.
    heartbeat: Option<Heartbeat>,
    /// What it is to be told of what is safe, without having greeted.
    welcome: Option<ToWorker>,
}

/// A heartbeat that was heard.
#[derive(Clone, Copy, Debug)]
struct Heartbeat {
    /// When it was sent, by the worker's clock.
    sent_us: u64,
    /// Plan time when it was heard.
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

    /// Keeps what a worker is to be told of what is safe.
    pub(super) fn keep_welcome(&mut self, worker: WorkerId, life: Incarnation, welcome: ToWorker) {
        self.gathered.entry((worker, life)).or_default().welcome = Some(welcome);
    }

    /// The link of a worker's incarnation is gone: there is nobody to be answered.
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

    /// The question under way is answered, or never will be. Without the proof all that waited for it is dropped: workers say
    /// it again, to the master that leads.
    pub(super) fn end_proof(&mut self, is_proved: bool, now: Now) {
        let held = self.unconfirmed.asked.take().filter(|_| is_proved);
        held.into_iter().flatten().for_each(|(of, held)| self.answer_worker(of, held, now));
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
