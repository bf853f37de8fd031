//! M: every reader sees the same verdict of a run, on any master, also after a restart or from a snapshot. It never changes.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_results::verdict::Verdict;
use akrida_results::view::RunView;
use akrida_results::view::line::RunLine;
use akrida_state::run::Run;

use super::report::{Counts, Invariant};
use crate::bugs::Bug;

/// The first verdict for each run.
#[derive(Debug, Default)]
pub(crate) struct VerdictWatch(BTreeMap<RunId, Verdict>);

impl VerdictWatch {
    /// Evaluates a run as a master's readers do.
    pub(crate) fn evaluate(
        &mut self,
        run: &Run,
        bug: Option<Bug>,
        counts: &mut Counts,
    ) -> Result<(), (Invariant, String)> {
        let view = RunView::from_run(run);
        counts.failed_verdicts += u64::from(!view.verdict.has_passed());
        let sent = rmp_serde::to_vec_named(&view.clone().into_brief()).expect("writing to memory does not fail");
        let mut received: RunView = rmp_serde::from_slice(&sent).expect("a view is read as it was written");
        received.gate.take_if(|_| bug == Some(Bug::ForgetGate));
        let readers = [
            ("reports", view.verdict),
            ("the list", RunLine::from_run(run).verdict),
            ("a client", received.with_verdict(true).verdict),
        ];
        for (reader, verdict) in readers {
            let first = self.0.entry(run.id()).or_insert_with(|| verdict.clone());
            // As it is sent: a check has a field that stays on the master.
            if rmp_serde::to_vec_named(first).ok() != rmp_serde::to_vec_named(&verdict).ok() {
                return Err((
                    Invariant::M,
                    format!("run {} is {verdict:?} for {reader}, and {first:?} elsewhere", run.id()),
                ));
            }
        }
        Ok(())
    }
}
