//! The planned load that workers did not deliver, and what that means for the validity of a run.

use akrida_model::plan::Plan;
use akrida_model::stats::load_report::{UsersOutOfRows, scale};
use akrida_model::stats::metrics::builtin::INTERVALS_WITHOUT_USER_ROWS;
use akrida_notice::Code;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::delivery::{Delivery, Gap};
use akrida_state::limits;
use akrida_state::run::Run;
use akrida_text::numbers::whole;
use serde::{Deserialize, Serialize};

use crate::check::{Check, format_interval};
use crate::validity::Verdict;

/// Planned load that was not delivered, since the start of the statistics.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Shortfall {
    /// What the amounts count.
    pub unit: LoadUnit,
    /// What the plan had.
    pub planned: f64,
    pub missing: f64,
    /// When, oldest first.
    pub intervals: Vec<ShortfallInterval>,
    /// What it does to the validity of the run.
    pub verdict: Verdict,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoadUnit {
    /// In a closed model.
    UserSeconds,
    /// In an open model.
    Arrivals,
}

/// A time with less load than was planned, in whole seconds of plan time.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct ShortfallInterval {
    /// Start.
    pub from_s: f64,
    /// End.
    pub to_s: f64,
    pub missing: f64,
}

/// The planned and the missing load since the start of the statistics, in thousandths of a user-second or an arrival.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadTotals {
    pub planned_milli: u64,
    pub missing_milli: u64,
    /// The plan time that both cover: as far as every worker has reported.
    #[serde(default)]
    pub compared_us: u64,
}

impl LoadTotals {
    pub(crate) fn from_run(run: &Run) -> Vec<Self> {
        let Some(of_run) = run.delivery().filter(|_| !run.spec().is_segmented()) else { return Vec::new() };
        let deliveries = [of_run].into_iter().chain(run.loads().iter().map(|load| &load.delivery));
        let totals = |one: &Delivery| Self {
            planned_milli: one.planned_milli,
            missing_milli: sum(one, |gap| gap.missing_milli),
            compared_us: one.compared_us,
        };
        deliveries.map(totals).collect()
    }

    /// The share that the worst of the loads has delivered since `earlier`; `None` if nothing was planned.
    #[must_use]
    pub fn find_least_share(totals: &[Self], earlier: &[Self]) -> Option<f64> {
        let share = |(at, now): (usize, &Self)| {
            let before = earlier.get(at).copied().unwrap_or_default();
            let planned_milli = now.planned_milli.checked_sub(before.planned_milli).filter(|milli| *milli > 0)?;
            let missing_milli = now.missing_milli.saturating_sub(before.missing_milli);
            Some(planned_milli.saturating_sub(missing_milli) as f64 / planned_milli as f64)
        };
        totals.iter().enumerate().filter_map(share).reduce(f64::min)
    }
}

impl Shortfall {
    /// `None` while less is missing than the plan has in an average second.
    pub(crate) fn from_run(run: &Run) -> Option<Self> {
        Self::of_plan(run, run.plan(), run.delivery().filter(|_| !run.spec().is_segmented())?)
    }

    /// The same for the plan of the run, or of one of its loads.
    pub(crate) fn of_plan(run: &Run, plan: &Plan, delivery: &Delivery) -> Option<Self> {
        let missing_milli = sum(delivery, |gap| gap.missing_milli);
        let unit = if plan.arrivals().is_some() { LoadUnit::Arrivals } else { LoadUnit::UserSeconds };
        let interval = |gap: &Gap| ShortfallInterval {
            from_s: gap.from_us as f64 / 1e6,
            to_s: gap.to_us as f64 / 1e6,
            missing: gap.missing_milli as f64 / 1e3,
        };
        is_significant(missing_milli, delivery).then(|| Self {
            unit,
            planned: delivery.planned_milli as f64 / 1e3,
            missing: missing_milli as f64 / 1e3,
            intervals: delivery.gaps.iter().filter(|gap| gap.missing_milli > 0).map(interval).collect(),
            verdict: weigh(run, delivery, unit),
        })
    }

    pub(crate) fn to_check(&self) -> Option<Check> {
        let Self { planned, missing, .. } = self;
        let ShortfallInterval { from_s, to_s, .. } =
            self.intervals.iter().max_by(|one, other| one.missing.total_cmp(&other.missing))?;
        let unit = match self.unit {
            LoadUnit::UserSeconds => "user-seconds",
            LoadUnit::Arrivals => "arrivals",
        };
        let when = match self.intervals.len() {
            1 => format_interval(*from_s, *to_s),
            count => format!("in {count} intervals, most of all {}", format_interval(*from_s, *to_s)),
        };
        let percent = 100.0 * missing / planned;
        let text = format!(
            "the load was below the plan {when}: {} of {} {unit} are missing",
            whole(*missing),
            whole(*planned)
        );
        let check = Check::new(Code::LoadShortfall, self.verdict.into(), format!("{text} ({percent:.1} %)"));
        Some(check.with_values(*planned, planned - missing))
    }
}

/// Whether the run has lost workers, accepts such losses, and can separate their cost from other shortfalls.
fn excuses_losses(run: &Run) -> bool {
    run.spec().validity.accepted.worker_losses && !run.losses().is_empty() && run.load_measured_since_us().is_some()
}

/// Whether a file with a row for each user had too few. Unlike the end of the rows for tasks, that excuses no missing load.
pub(crate) fn lacks_user_rows(run: &Run) -> bool {
    run.rules_version() >= RELEASE_0_5 && run.stats().total.count(&INTERVALS_WITHOUT_USER_ROWS) > 0
}

/// Lost arrivals that are no shortfall: one for each task for which no row existed, and those missed in accepted losses.
pub(crate) fn excused_arrivals(run: &Run, out_of_rows: &UsersOutOfRows) -> u64 {
    let users = if lacks_user_rows(run) { 0 } else { out_of_rows.0.values().copied().fold(0, u64::saturating_add) };
    let missed = if excuses_losses(run) { run.missed_arrivals() } else { 0 };
    users.min(run.stats().total.arrivals().dropped).saturating_sub(run.stranded_rows()).saturating_add(missed)
}

fn weigh(run: &Run, delivery: &Delivery, unit: LoadUnit) -> Verdict {
    let is_excused = excuses_losses(run);
    let counted = |gap: &Gap| if is_excused { gap.suspended_milli } else { gap.missing_milli };
    let outage_us = |gap: &Gap| scale(gap.outage_us, counted(gap), gap.missing_milli);
    let invalid_ppm = match unit {
        LoadUnit::UserSeconds => limits::SHORTFALL_INVALID_PPM,
        LoadUnit::Arrivals => run.spec().validity.invalid_lost_ppm,
    };
    let missing_milli = sum(delivery, counted);
    if !is_significant(missing_milli, delivery) {
        return Verdict::Valid;
    }
    // For arrivals the scenario sets the limit, and nothing overrides it.
    let is_outage =
        unit == LoadUnit::UserSeconds && sum(delivery, outage_us) >= limits::OUTAGE_INVALID.as_micros() as u64;
    let is_large = missing_milli > scale(delivery.planned_milli, invalid_ppm, 1_000_000);
    if is_large || is_outage { Verdict::Invalid } else { Verdict::Degraded }
}

fn is_significant(missing_milli: u64, delivery: &Delivery) -> bool {
    let least_us = limits::SHORTFALL_MIN.as_micros() as u64;
    missing_milli >= scale(delivery.planned_milli, least_us, delivery.compared_us).max(1)
}

fn sum(delivery: &Delivery, of_gap: impl Fn(&Gap) -> u64) -> u64 {
    delivery.gaps.iter().map(of_gap).fold(0, u64::saturating_add)
}
