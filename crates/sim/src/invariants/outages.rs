//! Z: plan time goes on through a power cut. Otherwise the load of that time would be missing without any trace.

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::ids::RunId;
use akrida_state::run::{Run, RunPhase};

use super::report::Invariant;
use crate::clock::SECOND;

/// The wall clocks of two masters differ by up to 10 s.
const TOLERANCE_US: u64 = 12 * SECOND;

#[derive(Debug, Default)]
pub(crate) struct OutageWatch {
    /// Then nothing has measured an outage.
    pub(crate) has_clock_jumped: bool,
    runs: BTreeMap<RunId, Launches>,
}

#[derive(Debug, Default)]
struct Launches {
    positions: BTreeSet<usize>,
    /// The latest true time of plan time 0 that a worker has had.
    origin_us: u64,
    is_after_power_cut: bool,
    /// The plan times at which the load resumed, and how far each was behind.
    resumptions_us: Vec<(u64, u64)>,
}

impl OutageWatch {
    pub(crate) fn note_power_cut(&mut self) {
        self.runs.values_mut().for_each(|launches| launches.is_after_power_cut = true);
    }

    /// A worker is at this plan time at a true time.
    pub(crate) fn record(&mut self, run: RunId, position: usize, plan_us: u64, true_us: u64) {
        let (launches, origin_us) = (self.runs.entry(run).or_default(), true_us.saturating_sub(plan_us));
        if launches.positions.insert(position) && std::mem::take(&mut launches.is_after_power_cut) {
            launches.resumptions_us.push((plan_us, origin_us.saturating_sub(launches.origin_us)));
        }
        launches.origin_us = launches.origin_us.max(origin_us);
    }

    /// Checks a run when it has ended.
    pub(crate) fn applied(&mut self, run: &Run) -> Result<(), (Invariant, String)> {
        let ended = (run.phase() == RunPhase::Ended).then(|| self.runs.remove(&run.id())).flatten();
        let end_us = run.plan().ends_at_us().unwrap_or(u64::MAX);
        let mut resumptions = ended.iter().flat_map(|launches| &launches.resumptions_us);
        match resumptions.find(|(plan_us, behind_us)| *plan_us < end_us && *behind_us > TOLERANCE_US) {
            Some((plan_us, behind_us)) if !self.has_clock_jumped => {
                Err((Invariant::Z, format!("run {} resumed at {plan_us}, which is {behind_us} behind", run.id())))
            }
            _ => Ok(()),
        }
    }
}
