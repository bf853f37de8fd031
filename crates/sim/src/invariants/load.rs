//! P: a run reports the load that was missing, when it was missing, and no other; a large shortfall makes it INVALID.
//!
//! The truth comes from the simulated engines, which know the users that exist. It is a range: a user that is stopping
//! may count or not, and so may the beginning of a pause. Plans of several loads are not checked.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use akrida_model::ids::RunId;
use akrida_model::plan::slots::SLOTS_U64;
use akrida_model::stop_reason::StopReason;
use akrida_results::validity::Verdict;
use akrida_results::verdict::evaluate;
use akrida_results::view::RunView;
use akrida_state::gate::Gate;
use akrida_state::run::{Run, RunPhase};

use super::ledger::Ledger;
use super::report::{Counts, Invariant};
use crate::clock::{MS, SECOND};

/// The share of the planned load above which a shortfall must make a run INVALID.
const LARGE_SHARE: f64 = 0.1;

/// A worker's place in a run.
type ParticipantLoad = (RunId, usize);

/// Users, or slots whose arrivals are served, at an instant or on average in a second.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Bounds {
    pub(crate) least: f64,
    pub(crate) most: f64,
}

/// What really ran.
#[derive(Debug, Default)]
pub(crate) struct LoadWatch {
    /// By place and second of plan time.
    seconds: BTreeMap<ParticipantLoad, BTreeMap<u64, Bounds>>,
    /// When each statistics segment of a run was opened.
    segments: BTreeMap<(RunId, u32), u64>,
    /// The runs that were checked.
    checked: BTreeSet<RunId>,
}

impl LoadWatch {
    /// An engine had this load between two of its events. More than a second apart, its process was paused.
    pub(crate) fn record(&mut self, place: ParticipantLoad, from_us: u64, to_us: u64, level: Bounds) {
        let least = if to_us - from_us > SECOND { 0.0 } else { level.least };
        let (mut at_us, to_us) = (from_us, to_us.min(from_us + 2 * SECOND));
        while at_us < to_us {
            let next_us = to_us.min((at_us / SECOND + 1) * SECOND);
            let length_s = (next_us - at_us) as f64 / SECOND as f64;
            let second = self.seconds.entry(place).or_default().entry(at_us / SECOND).or_default();
            second.least += least * length_s;
            second.most += level.most * length_s;
            at_us = next_us;
        }
    }

    /// An entry was applied. Checks the run when that has ended it.
    pub(crate) fn applied(
        &mut self,
        run: &Run,
        ledger: &Ledger,
        counts: &mut Counts,
    ) -> Result<(), (Invariant, String)> {
        let (id, stats) = (run.id(), run.stats());
        let since_us = *self.segments.entry((id, stats.segment)).or_insert(stats.since_us);
        if run.phase() != RunPhase::Ended || !self.checked.insert(id) {
            return Ok(());
        }
        let outcome = match run.load_measured_since_us().filter(|_| run.plan().loads().is_empty()) {
            Some(measured_us) => self.check(run, since_us.max(measured_us), ledger, counts),
            None => Ok(()),
        };
        self.seconds.retain(|(of, _), _| *of != id);
        outcome.map_err(|(invariant, what)| (invariant, format!("run {id}: {what}")))
    }

    fn check(&self, run: &Run, since_us: u64, ledger: &Ledger, counts: &mut Counts) -> Result<(), (Invariant, String)> {
        let until_us = run.stats().until_us;
        let planned_end_us = run.plan().ends_at_us().unwrap_or(until_us);
        let is_cut_short = run.stop_reason() == Some(StopReason::WorkerLost);
        let end_us = if is_cut_short { planned_end_us.min(until_us) } else { planned_end_us };
        let view = RunView::from_run(run);
        let shortfall = view.incidents.shortfall.as_ref();
        let intervals = || shortfall.iter().flat_map(|shortfall| &shortfall.intervals);
        let (mut missing, mut planned, mut peak, mut unreported) = (Bounds::default(), 0.0, 0.0_f64, Vec::new());
        for second in since_us / SECOND..end_us.div_ceil(SECOND) {
            let (demand, per_unit) = demand(run, second);
            let delivered = self.delivered(run, second, ledger);
            let is_whole = second * SECOND >= since_us && (second + 1) * SECOND <= end_us;
            let least = if is_whole { (demand.least - delivered.most).max(0.0) * per_unit } else { 0.0 };
            missing.least += least;
            missing.most += (demand.most - delivered.least).max(0.0) * per_unit;
            planned += demand.most * per_unit;
            peak = peak.max(demand.most * per_unit);
            let is_reported = intervals().any(|interval| (interval.from_s..interval.to_s).contains(&(second as f64)));
            if least > 0.0 && delivered.most == 0.0 && !is_reported {
                unreported.push(second);
            }
        }
        // Less than a second's load is not reported, and the interval of a paused worker is spread evenly.
        let slack = 2.0 * peak;
        let reported = shortfall.map_or(0.0, |shortfall| shortfall.missing);
        if !(missing.least - slack..=missing.most + slack).contains(&reported) {
            return Err((
                Invariant::P,
                format!("{reported} is reported missing of {planned}, and the truth is {missing:?}"),
            ));
        }
        if missing.least > slack && unreported.len() > 2 {
            return Err((
                Invariant::P,
                format!("no interval of {shortfall:?} has the seconds {unreported:?}, which had no load"),
            ));
        }
        if missing.least > LARGE_SHARE * planned + slack {
            counts.large_shortfalls += 1;
            if evaluate(&view, &Gate { is_strict: true, ..Gate::default() }, None).has_passed() {
                return Err((Invariant::Z, format!("{missing:?} of {planned} is missing, and a strict gate passes")));
            }
            let is_reason = |(verdict, text): &(Verdict, String)| *verdict == Verdict::Invalid && text.contains("plan");
            if !view.validity.reasons.iter().any(is_reason) {
                return Err((
                    Invariant::P,
                    format!("{missing:?} of {planned} is missing, and that is not INVALID: {shortfall:?}"),
                ));
            }
        }
        Ok(())
    }

    /// What ran in a second, as far as its deltas were accepted.
    fn delivered(&self, run: &Run, second: u64, ledger: &Ledger) -> Bounds {
        let mut sum = Bounds::default();
        for (place, seconds) in self.seconds.range((run.id(), 0)..=(run.id(), usize::MAX)) {
            let (ran, until_us) = (seconds.get(&second).copied().unwrap_or_default(), ledger.accepted_until_us(*place));
            sum.least += if (second + 1) * SECOND <= until_us { ran.least } else { 0.0 };
            sum.most += if second * SECOND < until_us { ran.most } else { 0.0 };
        }
        sum
    }
}

/// What the plan has in a second, and the user-seconds or arrivals that one unit of it stands for.
fn demand(run: &Run, second: u64) -> (Bounds, f64) {
    let (plan, from_us) = (run.plan(), second * SECOND);
    if plan.arrivals().is_some() {
        let slots = SLOTS_U64 as f64;
        return (Bounds { least: slots, most: slots }, plan.arrivals_due(from_us, from_us + SECOND) as f64 / slots);
    }
    let users = |span: RangeInclusive<u64>| span.step_by(10 * MS as usize).map(|at_us| plan.users_at(at_us) as f64);
    // Workers may follow a change of the plan a second late.
    let least = users(from_us.saturating_sub(SECOND)..=from_us + SECOND).fold(f64::MAX, f64::min);
    (Bounds { least, most: users(from_us..=from_us + SECOND).fold(0.0, f64::max) }, 1.0)
}
