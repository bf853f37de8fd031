//! The invariants: rules that must always hold. Each invariant has a letter, which code, messages and documents use.

pub(crate) mod actions;
pub(crate) mod arrivals;
pub(crate) mod autostart;
pub(crate) mod chunks;
pub(crate) mod durability;
pub(crate) mod hooks;
pub(crate) mod hosts;
pub(crate) mod iterations;
pub(crate) mod ledger;
pub(crate) mod load;
pub(crate) mod log;
pub(crate) mod members;
pub(crate) mod occurrences;
mod outages;
mod ownership;
pub(crate) mod report;
pub(crate) mod rows;
pub(crate) mod series;
pub(crate) mod sharing;
pub(crate) mod slots;
pub(crate) mod terms;
pub(crate) mod timestamps;
pub(crate) mod verdicts;

use std::collections::BTreeMap;

use actions::ActionWatch;
use akrida_cluster::master::AppliedCommand;
use akrida_model::ids::{RunId, WorkerId};
use akrida_model::stats::delta::Delta;
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunSpec};
use akrida_state::schedules::ScheduleChange;
use akrida_wire::ToWorker;
use arrivals::ArrivalWatch;
use autostart::AutostartWatch;
use chunks::ChunkWatch;
use hooks::HookWatch;
use hosts::HostWatch;
use iterations::IterationWatch;
use ledger::Ledger;
use load::LoadWatch;
use log::LogWatch;
use rows::RowWatch;
use sharing::SharingWatch;
use slots::SlotWatch;
use terms::TermWatch;
use verdicts::VerdictWatch;

use self::report::{Counts, Invariant, Violation};
use crate::message::Asker;

/// Sees everything, and keeps the first violation.
#[derive(Debug, Default)]
pub(crate) struct Oracle {
    now_us: u64,
    pub(crate) violation: Option<Violation>,
    pub(crate) counts: Counts,
    pub(crate) ledger: Ledger,
    pub(crate) log: LogWatch,
    pub(crate) slots: SlotWatch,
    pub(crate) terms: TermWatch,
    pub(crate) actions: ActionWatch,
    pub(crate) rows: RowWatch,
    pub(crate) series: series::SeriesWatch,
    pub(crate) arrivals: ArrivalWatch,
    pub(crate) autostart: AutostartWatch,
    pub(crate) verdicts: VerdictWatch,
    pub(crate) chunks: ChunkWatch,
    pub(crate) hooks: HookWatch,
    pub(crate) hosts: HostWatch,
    pub(crate) load: LoadWatch,
    pub(crate) outages: outages::OutageWatch,
    pub(crate) timestamps: timestamps::TimestampWatch,
    pub(crate) iterations: IterationWatch,
    pub(crate) sharing: SharingWatch,
    occurrences: occurrences::OccurrenceWatch,
    /// Since when the first queued run could have started.
    pub(crate) startable_since_us: Option<u64>,
}

impl Oracle {
    /// Sets the time of the events that are recorded from now on.
    pub(crate) fn at_us(&mut self, now_us: u64) {
        self.now_us = now_us;
    }

    /// Keeps a violation if it is the first.
    pub(crate) fn fail(&mut self, invariant: Invariant, what: String) {
        let at_us = self.now_us;
        self.violation.get_or_insert(Violation { invariant, at_us, what });
    }

    pub(crate) fn check(&mut self, outcome: Result<(), (Invariant, String)>) {
        if let Err((invariant, what)) = outcome {
            self.fail(invariant, what);
        }
    }

    /// A master has applied an entry; one without a record if the log made it for itself.
    pub(crate) fn applied(&mut self, state: &ClusterState, done: Option<&AppliedCommand<Asker>>) {
        let is_first = match self.log.applied(state) {
            Ok(is_first) => is_first,
            Err(what) => return self.fail(Invariant::E, what),
        };
        let Some(done) = done.filter(|_| is_first) else { return };
        let outcome = self.actions.applied(done, &mut self.counts);
        self.check(outcome);
        match (&done.command, &done.applied.reply) {
            (Command::MergeDeltas(batch), Ok(_)) => {
                let places = places_of(batch, state);
                let merged = self.ledger.merged(batch, &places, &mut self.counts);
                self.check(merged);
                let is_late = |part: &&DeltaPart| state.has_timed_out_in(batch.run, &part.worker, part.incarnation);
                for part in batch.parts.iter().filter(is_late).filter(|part| part.finished) {
                    self.counts.flushes += 1;
                    let whole = places.get(&part.worker).map_or(Ok(()), |at| self.ledger.is_whole(batch.run, *at));
                    self.check(whole);
                }
            }
            (Command::MergeDeltas(_), Err(_)) => self.counts.refused_batches += 1,
            (
                Command::StartRun { run, .. }
                | Command::StartQueued { run }
                | Command::Schedule { change: ScheduleChange::Settle { run, .. }, .. },
                Ok(_),
            ) if !done.is_repeated => {
                state.open_run(*run).into_iter().for_each(|run| self.started(run.id(), run.spec()));
            }
            (Command::LoseWorker { .. }, Ok(_)) => self.counts.losses += 1,
            _ => {}
        }
        if done.applied.reply.is_ok() {
            let shared = self.sharing.applied(done, state, &mut self.counts);
            self.check(shared);
            let settled = self.occurrences.applied(&done.command, state);
            self.check(settled);
        }
        for run in state.open_runs().filter(|_| done.applied.reply.is_ok()) {
            let hosted = self.hosts.applied(&done.command, run, &mut self.counts);
            self.check(hosted);
            let hooked = self.hooks.applied(&done.command, run);
            self.check(hooked);
            let delivered = self.load.applied(run, &self.ledger, &mut self.counts);
            self.check(delivered);
            let timed = self.outages.applied(run);
            self.check(timed);
            let counted = self.iterations.applied(run, &mut self.counts);
            self.check(counted);
        }
        for run in state.open_runs() {
            self.check(self.ledger.check_totals(run));
            self.check(self.ledger.check_sequences(run, state));
        }
        if done.applied.reply.is_ok() {
            let sums = self.series.applied(&done.command, state);
            self.check(sums);
        }
    }

    fn started(&mut self, run: RunId, spec: &RunSpec) {
        self.counts.runs += 1;
        self.check(self.chunks.start(spec));
        if &*spec.scenario == autostart::SCENARIO {
            self.counts.autostarts += 1;
            let outcome = self.autostart.start(run);
            self.check(outcome);
        }
    }

    /// A master's state was replaced.
    pub(crate) fn restored(&mut self, state: &ClusterState) {
        if let Err(what) = self.log.restored(state) {
            self.fail(Invariant::E, what);
        }
    }

    /// A master begins to lead, in the eyes of its raft thread.
    pub(crate) fn leads(&mut self, at: usize, term: u64, now_us: u64) {
        self.now_us = now_us;
        self.counts.leads += 1;
        let outcome = self.terms.leads(at, term);
        self.check(outcome);
    }

    /// Records that a worker sends a delta.
    pub(crate) fn sent(&mut self, delta: &Delta) {
        self.series.sent(delta);
        let outcome = self.ledger.sent(delta);
        self.check(outcome);
    }

    /// Checks a leader's acknowledgement to a worker.
    pub(crate) fn acknowledges(&mut self, worker: &WorkerId, message: &ToWorker) {
        let outcome = self.ledger.acknowledges(worker, message);
        self.check(outcome);
    }
}

/// Where the workers of a batch are in the run.
fn places_of(batch: &DeltaBatch, state: &ClusterState) -> BTreeMap<WorkerId, usize> {
    let place = |part: &DeltaPart| {
        let (position, _) = state.open_run(batch.run)?.participant(&part.worker, part.incarnation)?;
        Some((part.worker.clone(), position))
    };
    batch.parts.iter().filter_map(place).collect()
}
