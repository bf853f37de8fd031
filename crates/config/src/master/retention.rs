//! `master.retention`: the limits of the history that a master sets for its cluster when it leads.

use akrida_state::retention::Retention;

/// A limit that is `None` stays as the cluster has it, so that a master without the key evicts nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RetentionConfig {
    pub runs: Option<u32>,
    pub bytes: Option<u64>,
    pub trend_runs: Option<u32>,
}

impl RetentionConfig {
    /// The new limits of a cluster that has these; `None` if they would not change.
    #[must_use]
    pub fn find_change(self, current: Retention) -> Option<Retention> {
        let wanted = Retention {
            runs: self.runs.unwrap_or(current.runs),
            bytes: self.bytes.unwrap_or(current.bytes),
            trend_runs: self.trend_runs.unwrap_or(current.trend_runs),
        };
        (wanted != current).then_some(wanted)
    }
}
