//! I: a row of a `unique` feeder is given to one user, and no user goes without one while one is unused.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_state::participant::ParticipantState;
use akrida_state::run::Run;

use super::report::Invariant;
use crate::clock::SECOND;

/// The longest wait for a row in a run without faults.
const WAIT_MAX_US: u64 = 2 * SECOND;

/// Who drew a row.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Draw {
    pub(crate) worker: usize,
    pub(crate) position: usize,
    pub(crate) user: u64,
    /// When, in true time.
    pub(crate) at_us: u64,
}

/// All rows that users drew.
#[derive(Debug, Default)]
pub(crate) struct RowWatch {
    draws: BTreeMap<(RunId, u64), Draw>,
    /// When a user first found that no row is left.
    exhausted_us: BTreeMap<RunId, u64>,
    longest_wait_us: BTreeMap<RunId, u64>,
}

impl RowWatch {
    /// A user draws a row, which must never have been drawn before: no feeder here wraps around.
    pub(crate) fn drawn(&mut self, run: RunId, row: u64, by: Draw) -> Result<(), (Invariant, String)> {
        let Some(before) = self.draws.insert((run, row), by) else { return Ok(()) };
        let who = |Draw { worker, user, at_us, .. }: Draw| {
            format!("user {user} on worker {worker} at {:.6} s", at_us as f64 / SECOND as f64)
        };
        Err((Invariant::I, format!("row {row} of run {run} was given to {} and to {}", who(before), who(by))))
    }

    pub(crate) fn note_exhaustion(&mut self, run: RunId, at_us: u64) {
        self.exhausted_us.entry(run).or_insert(at_us);
    }

    pub(crate) fn note_wait(&mut self, run: RunId, waited_us: u64) {
        let longest_us = self.longest_wait_us.entry(run).or_default();
        *longest_us = waited_us.max(*longest_us);
    }

    /// Once a user has gone without a row, only workers that were given up have any.
    pub(crate) fn check_exhaustion(&self, run: &Run) -> Result<(), (Invariant, String)> {
        let id = run.id();
        let Some(exhausted_us) = self.exhausted_us.get(&id) else { return Ok(()) };
        let has_finished = |position: usize| {
            run.participants().get(position).is_some_and(|one| one.state == ParticipantState::Finished)
        };
        let mut draws = self.draws.range((id, 0)..=(id, u64::MAX));
        match draws.find(|(_, draw)| draw.at_us > *exhausted_us && has_finished(draw.position)) {
            Some(((_, row), Draw { worker, .. })) => {
                Err((Invariant::I, format!("a user of run {id} found no row while worker {worker} had row {row}")))
            }
            None => Ok(()),
        }
    }

    /// In a run without faults rows come soon, run out only when all were drawn, and the end of each is known.
    pub(crate) fn account(&self, run: &Run) -> Result<(), (Invariant, String)> {
        let id = run.id();
        if let Some(waited_us) = self.longest_wait_us.get(&id).filter(|waited_us| **waited_us > WAIT_MAX_US) {
            return Err((Invariant::I, format!("a user of run {id} waited {waited_us} µs for a row")));
        }
        let rows: u64 = run.spec().distribution.unique_rows.iter().flatten().map(|feeder| feeder.rows).sum();
        let drawn = self.draws.range((id, 0)..=(id, u64::MAX)).count() as u64;
        if self.exhausted_us.contains_key(&id) && drawn < rows {
            return Err((Invariant::I, format!("a user of run {id} found no row, and {drawn} of {rows} were drawn")));
        }
        match run.burnt_rows() {
            0 => Ok(()),
            burnt => {
                Err((Invariant::I, format!("{burnt} rows of run {} went with workers, and none was lost", run.id())))
            }
        }
    }
}
