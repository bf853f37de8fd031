//! X: an occurrence of a schedule starts at most once, never beside the one before, and is otherwise reported.

use akrida_model::ids::RunId;
use akrida_state::ClusterState;
use akrida_state::command::Command;
use akrida_state::schedules::ScheduleChange;

use super::report::Invariant;

/// Occurrences are due at its multiples.
pub(crate) const PERIOD_MS: u64 = 10_000;

#[derive(Debug, Default)]
pub(crate) struct OccurrenceWatch {
    added_unix_ms: Option<u64>,
    submitted: Vec<RunId>,
}

impl OccurrenceWatch {
    pub(crate) fn applied(&mut self, command: &Command, state: &ClusterState) -> Result<(), (Invariant, String)> {
        let Some(schedule) = state.schedules().values().next() else { return Ok(()) };
        if let Command::Schedule { change: ScheduleChange::Settle { run, .. }, .. } = command {
            self.submitted.push(*run);
        }
        self.submitted.retain(|run| state.find_unstarted(*run).is_none());
        let added_unix_ms = *self.added_unix_ms.get_or_insert(schedule.settled_unix_ms);
        let due = schedule.settled_unix_ms / PERIOD_MS - added_unix_ms / PERIOD_MS;
        let current = state.active_runs().map(|run| run.id()).chain(state.queue().map(|entry| entry.id));
        let current = current.filter(|run| self.submitted.contains(run)).count();
        let (submitted, missed) = (self.submitted.len() as u64, schedule.missed);
        if due == submitted + missed && current <= 1 {
            return Ok(());
        }
        Err((
            Invariant::X,
            format!("of {due} occurrences, {submitted} were submitted, {missed} missed, {current} go on"),
        ))
    }
}
