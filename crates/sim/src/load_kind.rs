//! The kind of load of a seed. Most seeds have closed plans; some have arrivals or several loads, and in some users draw rows that are
//! theirs alone.

use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::plan::loads::{ClassLoad, IterationCount, Start};
use akrida_state::command::{RunSpec, UniqueFeeder};
use fastrand::Rng;

/// Makes the numbers that decide the kind others than those that decide the rest of a seed.
const SALT: u64 = 0x6172_7269_7661_6c73;

/// What all runs of a seed are like.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LoadKind {
    /// What becomes of arrivals for which no user is free; `None` in the closed model.
    late: Option<LatePolicy>,
    /// Rows of a `unique` feeder, if there is one.
    rows: Option<u64>,
    /// If runs have several loads: how many iterations one of them has.
    iterations: Option<u64>,
}

impl LoadKind {
    /// The kind of a seed. It has random numbers of its own, so that nothing else in a seed depends on whether there
    /// are kinds.
    pub(crate) fn from_seed(seed: u64) -> Self {
        let mut random = Rng::with_seed(seed ^ SALT);
        let late = if random.bool() { LatePolicy::Queue } else { LatePolicy::Drop };
        let late = (random.u32(..5) == 0).then_some(late);
        let rows = (random.u32(..4) == 0).then(|| random.u64(300..5_000));
        // Half of the files are so small that most runs use them up.
        let rows = rows.map(|rows| if rows.is_multiple_of(2) { rows / 50 } else { rows });
        let iterations = (random.u32(..4) == 0 && late.is_none()).then(|| random.u64(10..150));
        Self { late, rows, iterations }
    }

    /// How many rows there are, if users draw any.
    pub(crate) fn rows(self) -> Option<u64> {
        self.rows
    }

    /// Makes a run with a closed plan one of this kind.
    pub(crate) fn shape(self, mut spec: RunSpec) -> RunSpec {
        if let Some(late) = self.late {
            spec.plan = opened(&spec.plan, late);
            // Without a number of users that is reached there is nothing to begin again at.
            spec.reset_when_spawned = false;
        }
        if let Some(iterations) = self.iterations {
            (spec.plan, spec.run_time_ms) = (mixed(&spec.plan, iterations), None);
        }
        let feeder = |rows| Some(UniqueFeeder { rows, recycles: false, ends_with_last_row: false });
        spec.distribution.unique_rows = self.rows.map(feeder).into_iter().collect();
        spec
    }
}

/// The plan as one load, beside a total of iterations, iterations for each user, and arrivals after the total.
fn mixed(plan: &Plan, iterations: u64) -> Plan {
    let load = |plan, start, count| ClassLoad::new(vec![0], plan, start, count);
    let users = |count| Plan::new(count, plan.rate_at(0), None);
    let rate = ArrivalRate::from(plan.rate_at(0));
    let stages = vec![RateStage { from: rate, to: rate, length_us: Some(3_000_000) }];
    let open = ArrivalPlan::new(stages, Distribution::Uniform, 8, LatePolicy::Queue).expect("one short stage");
    let loads = vec![
        load(plan.clone(), Start::At(0), None),
        load(users(1 + iterations % 7), Start::At(0), Some(IterationCount::Total(iterations))),
        load(users(5), Start::At(iterations % 3 * 1_000_000), Some(IterationCount::PerUser(iterations / 5))),
        load(Plan::open(open, None), Start::After(1), None),
    ];
    Plan::of_loads(loads, None)
}

/// As many arrivals a second as users were to start, for as many users as there were to be.
fn opened(plan: &Plan, late: LatePolicy) -> Plan {
    let rate = ArrivalRate::from(plan.rate_at(0));
    let steady = RateStage { from: rate, to: rate, length_us: None };
    let arrivals = ArrivalPlan::new(vec![steady], Distribution::Uniform, plan.users_max().max(1), late);
    Plan::open(arrivals.expect("a steady rate needs no end"), plan.ends_at_us())
}
