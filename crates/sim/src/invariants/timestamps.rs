//! P, for commands: no stop, edit or reset is dated before its master became leader, which would rewrite an outage.
//!
//! The bound is the first term of that process, because the network may hold back a worker's report since then.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_model::stop_reason::StopReason;
use akrida_state::ClusterState;
use akrida_state::command::Command;
use akrida_state::master_side::HostAction;
use akrida_state::record::Record;
use akrida_state::run::RunPhase;

use super::report::Invariant;
use crate::clock::{MS, SECOND};

/// What the drift of clocks may explain.
const TOLERANCE_US: u64 = SECOND;

/// Plan time as the workers have it.
#[derive(Debug, Default)]
pub(crate) struct TimestampWatch {
    /// The true time of plan time 0, by run and position.
    origins_us: BTreeMap<RunId, BTreeMap<usize, u64>>,
}

impl TimestampWatch {
    pub(crate) fn record_origin(&mut self, run: RunId, position: usize, origin_us: u64) {
        self.origins_us.entry(run).or_default().insert(position, origin_us);
    }

    /// Checks a proposal of a process that first led at the true time `led_us`.
    pub(crate) fn check(
        &self,
        mut record: Record,
        state: &ClusterState,
        led_us: u64,
    ) -> Result<(), (Invariant, String)> {
        let Some((id, &mut at_us)) = timestamp(&mut record.command) else { return Ok(()) };
        let Some((run, origins_us)) = state.open_run(id).zip(self.origins_us.get(&id)) else { return Ok(()) };
        // Workers that still wait for the launch may make a leader launch the run again.
        let have_all_begun = (0..run.participants().len()).all(|position| origins_us.contains_key(&position));
        if run.phase() != RunPhase::Active || !have_all_begun {
            return Ok(());
        }
        let mut least_us = origins_us.values().max().map_or(0, |origin_us| led_us.saturating_sub(*origin_us));
        if matches!(record.command, Command::StopRun { .. } | Command::HostAct { action: HostAction::Stop(_), .. }) {
            // Without workers, a stop is as right as the wall clocks.
            least_us = least_us.min(record.time_ms.saturating_sub(run.started_unix_ms()) * MS);
        }
        // The automatic reset belongs at its planned time, whoever led then.
        let is_automatic = matches!(record.command, Command::ResetStatistics { .. }) && record.request.is_none();
        if let Some(planned_us) = run.fresh_start_us(at_us).filter(|planned_us| is_automatic && *planned_us <= at_us) {
            if at_us > planned_us + TOLERANCE_US {
                return Err((Invariant::P, format!("{:?} is planned for {planned_us}", record.command)));
            }
        } else if at_us + TOLERANCE_US < least_us {
            return Err((Invariant::P, format!("{:?} is dated before plan time {least_us}", record.command)));
        }
        Ok(())
    }
}

/// The planted bug: dates a command at the end of the statistics.
pub(crate) fn backdate(command: &mut Command, state: &ClusterState) {
    if let Some((run, at_us)) = timestamp(command)
        && let Some(run) = state.open_run(run).filter(|run| run.stats().until_us + 3 * SECOND < *at_us)
    {
        *at_us = run.stats().until_us;
    }
}

fn timestamp(command: &mut Command) -> Option<(RunId, &mut u64)> {
    match command {
        Command::StopRun { run, at_us, reason: StopReason::Requested }
        | Command::EditRun { run, at_us, .. }
        | Command::ResetStatistics { run, at_us, .. }
        | Command::BeginLoad { run, at_us, .. }
        | Command::LoseHost { run, at_us, .. } => Some((*run, at_us)),
        Command::HostAct { run, at_us, action, .. } => {
            matches!(action, HostAction::Edit { .. } | HostAction::Reset | HostAction::Stop(_)).then_some((*run, at_us))
        }
        _ => None,
    }
}
