//! S: the series of each endpoint adds up to its totals, and that of each worker to the deltas that it sent.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::delta::Delta;
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch};
use akrida_state::run::Run;

use super::report::Invariant;

type DeltaKey = (RunId, WorkerId, Incarnation, Seq);
type CheckResult = Result<(), (Invariant, String)>;

/// What workers sent, and what of it was accepted.
#[derive(Debug, Default)]
pub(crate) struct SeriesWatch {
    /// The name and the requests of each delta.
    sent: BTreeMap<DeltaKey, (Arc<str>, Counts)>,
    /// By run and segment.
    accepted: BTreeMap<(RunId, u32), BTreeMap<WorkerId, Counts>>,
}

impl SeriesWatch {
    pub(crate) fn sent(&mut self, delta: &Delta) {
        let measured = &delta.interval.measurements;
        let name = measured.generator_errors.keys().next().cloned().unwrap_or_default();
        let counted = (name, Counts::of_requests(measured));
        self.sent.insert((delta.run, delta.worker.clone(), delta.incarnation, delta.seq), counted);
    }

    /// A command was applied. Any of them may reset or end a run, so all runs are checked.
    pub(crate) fn applied(&mut self, command: &Command, state: &ClusterState) -> CheckResult {
        if let Command::MergeDeltas(batch) = command {
            self.accept(batch);
        }
        state.runs().try_for_each(|run| self.check(run))
    }

    fn accept(&mut self, batch: &DeltaBatch) {
        for part in &batch.parts {
            let key = |seq| (batch.run, part.worker.clone(), part.incarnation, seq);
            for (_, (name, counts)) in self.sent.range(key(part.first)..=key(part.last)) {
                let mut seconds = batch.intervals.seconds.iter();
                let found = seconds.find(|(_, second)| second.measurements.generator_errors.contains_key(name));
                // The ledger reports a delta that its batch lacks.
                let Some(((segment, _), _)) = found else { continue };
                let workers = self.accepted.entry((batch.run, *segment)).or_default();
                workers.entry(part.worker.clone()).or_default().merge(*counts);
            }
        }
    }

    fn check(&self, run: &Run) -> CheckResult {
        let Some(breakdown) = run.breakdown() else { return Ok(()) };
        let endpoints = breakdown.endpoint_series(|_| true).into_iter().map(|(key, points)| {
            (key, points.iter().filter(|point| !breakdown.is_warm_up(point.span)).map(|point| point.counts).sum())
        });
        let totals = run.stats().total.endpoints.iter().map(|(key, measured)| (key, Counts::of_endpoint(measured)));
        compare(run, endpoints, totals)?;
        let workers = breakdown.worker_totals().into_iter().map(|(worker, counts)| (worker.name, counts));
        let accepted = self.accepted.get(&(run.id(), run.stats().segment)).into_iter().flatten();
        compare(run, workers, accepted.map(|(worker, counts)| (worker, *counts)))
    }
}

fn compare<K: PartialEq + std::fmt::Debug>(
    run: &Run,
    found: impl Iterator<Item = (K, Counts)>,
    expected: impl Iterator<Item = (K, Counts)>,
) -> CheckResult {
    let has_requests = |(_, counts): &(K, Counts)| counts.requests > 0;
    let (found, expected): (Vec<_>, Vec<_>) =
        (found.filter(has_requests).collect(), expected.filter(has_requests).collect());
    if found == expected {
        return Ok(());
    }
    Err((Invariant::S, format!("the series of run {} add up to {found:?}, not to {expected:?}", run.id())))
}

/// [`crate::Bug::MisattributeRequests`]: credits the requests of each second to the first worker. All sums stay right.
pub(crate) fn misattribute(batch: &mut DeltaBatch) {
    for second in batch.intervals.seconds.values_mut() {
        let mut workers = second.workers.values_mut().filter_map(|figures| figures.counts.as_mut());
        let Some(first) = workers.next() else { continue };
        workers.for_each(|counts| first.merge(std::mem::take(counts)));
    }
}
