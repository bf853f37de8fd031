//! I: a row of a `unique` feeder is given to one user.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_state::run::Run;

use super::Invariant;
use crate::clock::SECOND;

/// Who drew a row.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Draw {
    pub(crate) worker: usize,
    pub(crate) user: u64,
    /// When, in true time.
    pub(crate) at_us: u64,
}

/// All rows that users drew.
#[derive(Debug, Default)]
pub(crate) struct RowWatch {
    draws: BTreeMap<(RunId, u64), Draw>,
}

impl RowWatch {
    /// A user draws a row, which nobody else may ever have had: no feeder here begins again.
    pub(crate) fn drawn(&mut self, run: RunId, row: u64, by: Draw) -> Result<(), (Invariant, String)> {
        let Some(before) = self.draws.insert((run, row), by) else { return Ok(()) };
        let who = |Draw { worker, user, at_us }: Draw| {
            format!("user {user} on worker {worker} at {:.6} s", at_us as f64 / SECOND as f64)
        };
        Err((Invariant::I, format!("row {row} of run {run} was given to {} and to {}", who(before), who(by))))
    }

    /// In a run without faults the end of every row is known.
    pub(crate) fn account(run: &Run) -> Result<(), (Invariant, String)> {
        match run.burnt_rows() {
            0 => Ok(()),
            burnt => {
                Err((Invariant::I, format!("{burnt} rows of run {} went with workers, and none was lost", run.id())))
            }
        }
    }
}
