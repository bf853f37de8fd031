//! M: every master reaches the same verdict for a run, also after a restart or from a snapshot.

use std::collections::BTreeMap;

use akrida_cluster::verdict::{Circumstances, ExitPolicy, Verdict, evaluate};
use akrida_model::ids::RunId;
use akrida_state::run::Run;
use akrida_state::view::RunView;

use super::{Counts, Invariant};

/// The strictest ones, so that as much of a run as possible counts.
const CIRCUMSTANCES: Circumstances = Circumstances {
    policy: ExitPolicy { exit_code_on_error: 1, fail_on_invalid: true },
    locustfile_code: None,
    may_be_stopped: false,
};

/// The first verdict for each run.
#[derive(Debug, Default)]
pub(crate) struct VerdictWatch(BTreeMap<RunId, Verdict>);

impl VerdictWatch {
    /// A master evaluates a run.
    pub(crate) fn evaluate(&mut self, run: &Run, counts: &mut Counts) -> Result<(), (Invariant, String)> {
        let verdict = evaluate(&RunView::of(run), CIRCUMSTANCES);
        counts.failed_verdicts += u64::from(verdict.reason.is_some());
        let first = self.0.entry(run.id()).or_insert_with(|| verdict.clone());
        if *first == verdict {
            Ok(())
        } else {
            Err((Invariant::M, format!("run {} is {verdict:?} here, and {first:?} elsewhere", run.id())))
        }
    }
}
