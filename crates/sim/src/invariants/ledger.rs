//! A, B and U: every request has a number of its own and is in one sealed delta; every delta has a name, which travels with
//! what it holds. So the ledger knows exactly what was merged, and what the totals must be.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::stats::delta::Delta;
use akrida_model::stats::measurements::{Arrivals, Measurements};
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use akrida_state::ClusterState;
use akrida_state::command::{DeltaBatch, DeltaPart};
use akrida_state::run::{Run, RunPhase};
use akrida_wire::ToWorker;

use super::report::{Counts, Invariant};

/// A sealed delta.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DeltaId(usize);

impl DeltaId {
    /// The name that it has in its own measurements.
    pub(crate) fn name(self) -> Arc<str> {
        self.0.to_string().into()
    }

    fn named(name: &str) -> Option<Self> {
        name.parse().ok().map(Self)
    }

    fn all_in(measured: &Measurements) -> impl Iterator<Item = (Option<Self>, u64)> + '_ {
        measured.generator_errors.iter().map(|(name, count)| (Self::named(name), *count))
    }
}

/// Who has sealed a delta.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SealedBy {
    pub(crate) run: RunId,
    pub(crate) worker: WorkerId,
    pub(crate) incarnation: Incarnation,
    /// The worker's place in the run.
    pub(crate) position: usize,
    /// The worker's preparation of the run.
    pub(crate) preparation: u64,
}

#[derive(Debug)]
struct Sealed {
    by: SealedBy,
    open: Open,
    /// Known when it is sent.
    number: Option<(Seq, u32)>,
    /// The end of its interval; known when it is sent.
    to_us: u64,
    is_accepted: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Totals {
    requests: u64,
    numbers: u64,
    deltas: u64,
    arrivals: Arrivals,
}

type CheckResult = Result<(), (Invariant, String)>;

/// All deltas that were ever sealed, and what was accepted.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    sealed: Vec<Sealed>,
    /// The last accepted delta of each place in a run.
    last: BTreeMap<(RunId, usize), (WorkerId, Seq)>,
    /// Up to where its deltas were accepted, in plan time.
    until_us: BTreeMap<(RunId, usize), u64>,
    totals: BTreeMap<(RunId, u32), Totals>,
}

fn broken<T>(invariant: Invariant, what: String) -> Result<T, (Invariant, String)> {
    Err((invariant, what))
}

impl Ledger {
    /// A worker's collectors were drained.
    pub(crate) fn seal(&mut self, by: SealedBy, open: Open) -> DeltaId {
        self.sealed.push(Sealed { by, open, number: None, to_us: 0, is_accepted: false });
        DeltaId(self.sealed.len() - 1)
    }

    /// A delta is sent: the same one always has the same number.
    pub(crate) fn sent(&mut self, delta: &Delta) -> CheckResult {
        let name = DeltaId::all_in(&delta.interval.measurements).next();
        let Some(sealed) = name.and_then(|(id, _)| self.sealed.get_mut(id?.0)) else {
            return broken(Invariant::A, format!("{delta:?} holds nothing that was sealed"));
        };
        sealed.to_us = delta.interval.to_us;
        let number = (delta.seq, delta.interval.segment);
        match sealed.number.replace(number) {
            Some(before) if before != number => {
                broken(Invariant::B, format!("a delta of {} was {before:?} and is {number:?}", delta.worker))
            }
            _ => Ok(()),
        }
    }

    /// A batch was applied.
    pub(crate) fn merged(
        &mut self,
        batch: &DeltaBatch,
        places: &BTreeMap<WorkerId, usize>,
        counts: &mut Counts,
    ) -> CheckResult {
        let mut found = 0;
        for (&(segment, _), interval) in &batch.intervals.seconds {
            counts.rounded += u64::from(interval.measurements.resolution.rounded_requests > 0);
            counts.widened += u64::from(interval.measurements.resolution.interval_s > 0);
            for (id, count) in DeltaId::all_in(&interval.measurements) {
                let Some(id) = id.filter(|_| count == 1) else {
                    return broken(Invariant::B, format!("a batch holds a delta {count} times: {batch:?}"));
                };
                self.accept(id, segment, batch)?;
                found += 1;
            }
        }
        let promised: u64 = batch.parts.iter().map(|part| part.last.0 + 1 - part.first.0).sum();
        if found != promised {
            return broken(Invariant::A, format!("a batch of {promised} deltas holds {found}: {:?}", batch.parts));
        }
        counts.deltas += found;
        batch.parts.iter().try_for_each(|part| self.follows(batch.run, part, places))
    }

    fn accept(&mut self, id: DeltaId, segment: u32, batch: &DeltaBatch) -> CheckResult {
        let Some(sealed) = self.sealed.get_mut(id.0) else {
            return broken(Invariant::A, format!("{id:?} was accepted and never sealed"));
        };
        let by = &sealed.by;
        let is_of = |part: &&DeltaPart| {
            // It counts in a later segment if its worker has missed a reset.
            let is_in = |(seq, of): (Seq, u32)| (part.first..=part.last).contains(&seq) && of <= segment;
            part.worker == by.worker && part.incarnation == by.incarnation && sealed.number.is_some_and(is_in)
        };
        if by.run != batch.run {
            return broken(Invariant::U, format!("{sealed:?} counts in run {}", batch.run));
        }
        if !batch.parts.iter().any(|part| is_of(&part)) {
            return broken(Invariant::A, format!("{sealed:?} is in a batch of others: {:?}", batch.parts));
        }
        if sealed.is_accepted {
            return broken(Invariant::B, format!("{sealed:?} was accepted twice"));
        }
        sealed.is_accepted = true;
        let until_us = self.until_us.entry((batch.run, sealed.by.position)).or_default();
        *until_us = sealed.to_us.max(*until_us);
        let totals = self.totals.entry((batch.run, segment)).or_default();
        totals.requests += sealed.open.requests;
        totals.numbers += sealed.open.numbers;
        totals.deltas += 1;
        totals.arrivals.merge(sealed.open.arrivals);
        Ok(())
    }

    fn follows(&mut self, run: RunId, part: &DeltaPart, places: &BTreeMap<WorkerId, usize>) -> CheckResult {
        let Some(position) = places.get(&part.worker) else {
            return broken(Invariant::B, format!("{} has no place in run {run}", part.worker));
        };
        let (_, last) = self.last.entry((run, *position)).or_insert_with(|| (part.worker.clone(), Seq::default()));
        if part.first != last.next() {
            return broken(Invariant::B, format!("{part:?} was accepted after {last:?}"));
        }
        *last = part.last;
        Ok(())
    }

    /// Whatever other runs do, each run expects the next delta of each of its workers.
    pub(crate) fn check_sequences(&self, run: &Run, state: &ClusterState) -> CheckResult {
        for (position, participant) in run.live().filter(|_| run.phase() != RunPhase::Ended) {
            let accepted = self.last.get(&(run.id(), position)).map_or(Seq::default(), |(_, seq)| *seq);
            let known = state.worker(&participant.worker).map(|worker| worker.last_seq);
            if known != Some(accepted) {
                let what =
                    format!("run {} has {accepted:?} of {}, and goes on after {known:?}", run.id(), participant.worker);
                return broken(Invariant::U, what);
            }
        }
        Ok(())
    }

    /// The totals of a run are those of what was accepted.
    pub(crate) fn check_totals(&self, run: &Run) -> CheckResult {
        let stats = run.stats();
        let expected = self.totals.get(&(run.id(), stats.segment)).copied().unwrap_or_default();
        let total = stats.total.endpoints.values();
        let (requests, numbers) =
            total.fold((0, 0), |(requests, numbers), of| (requests + of.requests(), numbers + of.content_bytes));
        let deltas = stats.total.generator_errors.len() as u64;
        let found = Totals { requests, numbers, deltas, arrivals: stats.total.arrivals() };
        if found != expected || stats.total.count(&HTTP_EXCHANGES) != requests {
            let what = format!("the totals of run {} are {found:?}, and accepted were {expected:?}", run.id());
            return broken(Invariant::A, what);
        }
        Ok(())
    }

    /// A delta that a leader acknowledges as safe must have been accepted.
    pub(crate) fn acknowledges(&self, worker: &WorkerId, message: &ToWorker) -> CheckResult {
        let (run, seq) = match message {
            ToWorker::Acknowledge { run, seq } | ToWorker::Flush { run, last_seq: seq, .. } => (Some(*run), *seq),
            ToWorker::Welcome { last_seq, .. } => (None, *last_seq),
            _ => return Ok(()),
        };
        let of_worker = self.last.iter().filter(|((of, _), (id, _))| id == worker && run.is_none_or(|run| run == *of));
        let safe = of_worker.map(|(_, (_, seq))| *seq).max().unwrap_or_default();
        if seq > safe {
            return broken(Invariant::F, format!("{worker} is told that {seq:?} is safe, and {safe:?} is"));
        }
        Ok(())
    }

    /// A worker receives an acknowledgement: every delta that it drops as a result must have been accepted.
    pub(crate) fn confirmed(&self, by: &SealedBy, seq: Seq) -> CheckResult {
        let of_it = self.sealed.iter().rev().filter(|sealed| sealed.by == *by);
        let dropped = of_it.filter(|sealed| sealed.number.is_some_and(|(number, _)| number <= seq));
        match dropped.take(64).find(|sealed| !sealed.is_accepted) {
            Some(lost) => broken(Invariant::F, format!("{lost:?} is lost: its worker heard that {seq:?} is safe")),
            None => Ok(()),
        }
    }

    /// Everything of a place in a run was accepted.
    pub(crate) fn is_whole(&self, run: RunId, position: usize) -> CheckResult {
        let of_it = self.sealed.iter().filter(|sealed| sealed.by.run == run && sealed.by.position == position);
        match of_it.into_iter().find(|sealed| !sealed.is_accepted) {
            Some(lost) => broken(Invariant::A, format!("{lost:?} is missing, although its worker ended in good order")),
            None => Ok(()),
        }
    }

    /// Up to where the deltas of a place in a run were accepted, in plan time.
    pub(crate) fn accepted_until_us(&self, place: (RunId, usize)) -> u64 {
        self.until_us.get(&place).copied().unwrap_or(0)
    }

    /// Requests of a run that were measured, accepted or not.
    pub(crate) fn measured(&self, run: RunId) -> u64 {
        self.sealed.iter().filter(|sealed| sealed.by.run == run).map(|sealed| sealed.open.requests).sum()
    }
}

/// Requests that were sent and not drained.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Open {
    pub(crate) requests: u64,
    /// The sum of their unique numbers.
    pub(crate) numbers: u64,
    /// What became of arrivals.
    pub(crate) arrivals: Arrivals,
}
