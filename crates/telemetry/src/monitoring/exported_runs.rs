//! Which runs have metrics, and which of their series carry the labels `run` and `scenario`.
//!
//! With one run at a time no series has them. A counter keeps its labels for the duration of its run: it would jump if
//! it passed from one run to another.

use std::sync::Arc;

use akrida_results::view::RunView;
use akrida_state::ClusterState;
use akrida_state::run::Run;

/// A run in the metrics.
#[derive(Clone, Debug)]
pub struct ExportedRun<T = RunView> {
    pub run: Arc<T>,
    /// How its gauges appear.
    pub gauges: Labelling,
    /// How its counters, histograms and summaries appear.
    pub counters: Labelling,
}

/// How the series of a run appear.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Labelling {
    /// Without labels of the run.
    Plain,
    /// With them.
    ByRun,
    /// Not at all.
    Omitted,
}

impl ExportedRun<Run> {
    /// This takes long for a run with many names.
    #[must_use]
    pub fn into_view(self) -> ExportedRun {
        ExportedRun { run: Arc::new(RunView::from_run(&self.run)), gauges: self.gauges, counters: self.counters }
    }
}

/// The default run, the active ones, and those that have just ended beside others.
#[must_use]
pub fn select_runs(state: &ClusterState, now_unix_ms: u64) -> Vec<ExportedRun<Run>> {
    let default = state.default_run().map(|run| run.id());
    let last_alone = state.last_alone();
    let others = state.recent_runs(now_unix_ms).filter(|run| Some(run.id()) != default);
    let export = |run: &Arc<Run>| {
        let labelling = |plain, is_shown| match (Some(run.id()) == plain, is_shown) {
            (true, _) => Labelling::Plain,
            (false, true) => Labelling::ByRun,
            (false, false) => Labelling::Omitted,
        };
        let gauges = labelling(default, !run.is_over());
        let counters = labelling(last_alone, !run.is_over() || run.is_concurrent());
        ([gauges, counters] != [Labelling::Omitted; 2]).then(|| ExportedRun { run: Arc::clone(run), gauges, counters })
    };
    state.default_run().into_iter().chain(others).filter_map(export).collect()
}
