//! Watches the worker's memory, its CPU use and its contact with the leader.

use actix::{AsyncContext, Context};
use akrida_cluster::limits::NO_LEADER_EVERY;
use akrida_cluster::worker::Input;
use akrida_os::cpu::TreeMeter;
use akrida_os::memory;
use akrida_state::worker::WorkerHealth;
use akrida_wire::FromWorker;

use super::{Load, WorkerActor};
use crate::limits;

impl WorkerActor {
    pub(super) fn watch_vitals(&self, context: &mut Context<Self>) {
        if self.memory_limit_bytes.is_some() {
            context.run_interval(limits::WORKER_MEMORY_EVERY, Self::check_memory);
        }
        let mut meter = TreeMeter::default();
        context
            .run_interval(limits::WORKER_CPU_EVERY, move |actor, _| actor.vitals.cpu_millis = meter.measure_millis());
        context.run_interval(NO_LEADER_EVERY, |actor, _| {
            if actor.core.lacks_leader(actor.now_us()) {
                actor.masters.broadcast(&FromWorker::NoLeader);
            }
        });
    }

    pub(in crate::worker) fn drain(&mut self) {
        self.vitals.is_draining = true;
    }

    pub(super) fn vitals(&self) -> WorkerHealth {
        let of_users = self.load.as_ref().map_or(0, Load::memory_bytes);
        let memory_bytes = memory::resident_bytes().saturating_add(of_users);
        WorkerHealth { memory_bytes, memory_limit_bytes: self.memory_limit_bytes, ..self.vitals }
    }

    /// Lets no more users start while memory is short: at the whole of it the kernel would kill the process, and its users
    /// would move to the next one.
    pub(super) fn check_memory(&mut self, context: &mut Context<Self>) {
        let vitals = self.vitals();
        let may_start = !vitals.is_short_of_memory();
        if may_start == self.permit.may_start() {
            return;
        }
        let (used, limit) = (vitals.memory_bytes, vitals.memory_limit_bytes.unwrap_or(0));
        if may_start {
            tracing::info!("memory is available for more users again: {used} bytes used, limit {limit}");
        } else {
            tracing::warn!("no memory left for more users: {used} bytes used, limit {limit}");
        }
        self.permit.set_may_start(may_start);
        self.step(Input::MayStart(may_start), context);
    }
}
