//! Writes a backup of so many runs, for `benches/pages.py`. The newest took 8 hours and has 500 endpoints; the others took
//! a minute and have 10.
//!
//! usage: long_history FILE RUNS

mod backups;

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunSpec};
use akrida_state::gate::Gate;
use akrida_state::retention::Retention;
use backups::{Backup, Outcome, WORKER};

const SECOND_US: u64 = 1_000_000;

/// Of each endpoint.
const REQUESTS_PER_S: u64 = 2;

fn main() -> Outcome {
    let [_, file, runs] = &Vec::from_iter(std::env::args())[..] else {
        return Err("usage: long_history FILE RUNS".into());
    };
    let runs: u32 = runs.parse()?;
    let mut backup = Backup::new(Retention { runs, bytes: 512 << 20, ..Retention::default() })?;
    fastrand::seed(1);
    for number in 1..=runs {
        let (seconds, endpoints) = if number == runs { (8 * 3_600, 500) } else { (60, 10) };
        add_run(&mut backup, RunId(number.into()), seconds, endpoints)?;
    }
    backup.write(file)
}

fn add_run(backup: &mut Backup, run: RunId, seconds: u64, endpoints: u32) -> Outcome {
    let plan = Plan::new(1, SpawnRate::ONE_PER_SECOND, None);
    let spec = RunSpec { gate: Some(Gate::default()), ..RunSpec::of_one_class("shop.yml", "Visitor", plan) };
    backup.apply(Command::StartRun { run, spec: Box::new(spec) })?;
    backup.apply(Command::LaunchRun { run })?;
    let keys = Vec::from_iter((0..endpoints).map(|number| EndpointKey::request("GET", &format!("/page/{number}"))));
    for second in 1..=seconds {
        backup.time_ms += 1_000;
        if second == seconds {
            backup.apply(Command::StopRun { run, at_us: seconds * SECOND_US, reason: StopReason::Requested })?;
        }
        backup.apply(Command::MergeDeltas(Box::new(make_batch(run, &keys, second, second == seconds))))?;
    }
    Ok(())
}

/// The second that ends at `end_s`. Latencies lie between 10 and 160 ms.
fn make_batch(run: RunId, keys: &[EndpointKey], end_s: u64, finished: bool) -> DeltaBatch {
    let mut measurements = Measurements::default();
    for key in keys {
        let latencies = &mut measurements.endpoints.entry(key.clone()).or_default().ok_latency;
        (0..REQUESTS_PER_S).for_each(|_| latencies.record((10_000.0 * (4.0 * fastrand::f64()).exp2()) as u64));
    }
    let (from_us, to_us) = ((end_s - 1) * SECOND_US, end_s * SECOND_US);
    let interval = Interval { from_us, to_us, users: vec![1], measurements, ..Interval::default() };
    let (worker, mut intervals) = (WorkerId(WORKER.into()), MergedIntervals::default());
    intervals.add(&worker, &interval);
    intervals.credit_worker(&worker, &interval, Counts::of_requests(&interval.measurements));
    let (seq, exchanges_so_far) = (Seq(end_s), end_s * REQUESTS_PER_S * keys.len() as u64);
    let part = DeltaPart { worker, incarnation: Incarnation(1), first: seq, last: seq, finished, exchanges_so_far };
    DeltaBatch { run, parts: vec![part], intervals }
}
