//! Executes the core's orders about arrivals, and has users serve them.

use akrida_model::ids::RunId;
use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::plan::slots::SlotSet;

use super::open_model::{Handed, OpenModel, Server};
use super::users::NUMBER_MAX;
use crate::bugs::Bug;
use crate::clock::MS;
use crate::event::WorkerEvent;
use crate::invariants::arrivals::Service;
use crate::world::World;

impl World {
    /// Has the open model of a worker do something at an instant of the worker's clock; `None` in the closed model.
    fn with_open_model<T>(&mut self, at: usize, act: impl FnOnce(&mut OpenModel, u64) -> T) -> Option<(RunId, T)> {
        let now_us = self.schedule.now_us();
        let process = self.workers[at].process.as_mut()?;
        let mono_us = process.mono.at(now_us);
        let load = process.load()?;
        let done = act(load.arrivals.as_mut()?, mono_us);
        Some((load.run, done))
    }

    pub(super) fn launch_arrivals(&mut self, at: usize, anchor_us: i64, slots: &SlotSet, epoch: u64) {
        let launched = self.with_open_model(at, |open, mono_us| open.launch(anchor_us, slots, epoch, mono_us));
        self.arrivals_change_hands(at, launched);
    }

    pub(super) fn move_arrivals(&mut self, at: usize, slots: &SlotSet) {
        let bug = self.bug;
        let moved = self.with_open_model(at, |open, mono_us| match bug {
            Some(Bug::KeepArrivals) => None,
            Some(Bug::LoseArrivals) => Some(open.move_to(&SlotSet::from_flags([]), mono_us)),
            _ => Some(open.move_to(slots, mono_us)),
        });
        let Some((run, moved)) = moved else { return };
        self.arrivals_change_hands(at, moved.map(|at_us| (run, at_us)));
    }

    pub(super) fn change_arrivals(&mut self, at: usize, arrivals: &ArrivalPlan, at_us: u64) {
        self.with_open_model(at, |open, _| open.take_plan(arrivals, at_us));
        self.arm_arrivals(at);
    }

    pub(super) fn suspend_arrivals(&mut self, at: usize) {
        let given_up = self.with_open_model(at, |open, _| open.suspend());
        self.hand(at, given_up);
    }

    pub(super) fn resume_arrivals(&mut self, at: usize) {
        let resumed = self.with_open_model(at, |open, mono_us| open.resume(mono_us));
        self.arrivals_change_hands(at, resumed);
    }

    /// Hands out what is due, and then nothing more.
    pub(super) fn end_arrivals(&mut self, at: usize) {
        let due = self.with_open_model(at, |open, mono_us| open.hand_out(mono_us));
        self.hand(at, due);
        self.drop_arrivals(at);
    }

    /// Lets nothing in any more.
    pub(super) fn drop_arrivals(&mut self, at: usize) {
        let given_up = self.with_open_model(at, |open, _| open.end());
        self.hand(at, given_up);
    }

    fn arrivals_change_hands(&mut self, at: usize, changed: Option<(RunId, u64)>) {
        if let Some((run, at_us)) = changed {
            self.oracle.arrivals.change_hands(run, at_us);
            self.arm_arrivals(at);
        }
    }

    /// Comes back when there is something to do about arrivals.
    fn arm_arrivals(&mut self, at: usize) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        let mono = process.mono;
        let Some(load) = process.load() else { return };
        let preparation = load.preparation;
        let Some((timer, mono_us)) = load.arrivals.as_mut().and_then(OpenModel::arm) else { return };
        let wait_us = mono.when(mono_us).saturating_sub(now_us);
        self.plan_at_worker(at, wait_us, WorkerEvent::Arrivals { preparation, timer });
    }

    /// A timer for arrivals goes off.
    pub(super) fn arrivals_are_due(&mut self, at: usize, preparation: u64, timer: u64) {
        let is_current = self.load_at(at).is_some_and(|load| load.preparation == preparation);
        if !is_current {
            return;
        }
        let due = self.with_open_model(at, |open, mono_us| open.ring(timer, mono_us));
        self.hand(at, due);
        self.deliver_due_events(at);
        self.arm_arrivals(at);
    }

    /// Starts users for arrivals, and notes those that are given up.
    pub(super) fn hand(&mut self, at: usize, handed: Option<(RunId, Vec<Handed>)>) {
        let Some((run, handed)) = handed else { return };
        for handed in handed {
            match handed {
                Handed::ToUser(server) => self.start_server(at, server),
                Handed::ToNobody(arrival) => self.oracle.arrivals.given_up(run, arrival),
            }
        }
    }

    fn start_server(&mut self, at: usize, server: Server) {
        let wait_us = self.random.u64(MS..self.pace.request_every_us);
        if let Some(token) = self.add_user(at, server.index) {
            self.with_open_model(at, |open, _| open.started(token, server));
            self.plan_at_worker(at, wait_us, WorkerEvent::Serve(token));
        }
    }

    /// A user sends the request of its arrival if it may, and ends.
    pub(super) fn serve(&mut self, at: usize, token: u64) {
        let (now_us, number) = (self.schedule.now_us(), self.random.u64(1..NUMBER_MAX));
        let is_blind = self.bug == Some(Bug::BlindWake);
        self.draw_row(at, token);
        let Some(process) = &mut self.workers[at].process else { return };
        let (may_send, mono) = (process.may_send(now_us) || is_blind, process.mono);
        let Some(load) = process.loads.iter_mut().find(|load| load.index_of(token).is_some()) else { return };
        if may_send && let Some((arrival, due_mono_us)) = load.serve(token, number) {
            let run = load.run;
            let service = Service { worker: at, due_at_us: mono.when(due_mono_us), at_us: now_us };
            self.oracle.counts.requests += 1;
            self.oracle.counts.arrivals += 1;
            let served = self.oracle.arrivals.served(run, arrival, service);
            self.oracle.check(served);
        }
        self.leave(at, token);
    }

    /// A user ends by itself.
    pub(super) fn leave(&mut self, at: usize, token: u64) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        process.loads.iter_mut().for_each(|load| load.leave(token, now_us));
        self.user_ended(at, token);
    }
}
