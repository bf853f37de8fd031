//! Writes a backup of 200 named scenarios whose trends have so many runs each, for `benches/trends.py`.
//!
//! usage: full_trends FILE RUNS

mod backups;

use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::ids::RunId;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stop_reason::StopReason;
use akrida_state::command::{Command, RunSpec};
use akrida_state::library::{LibraryChange, SavedScenario};
use akrida_state::limits;
use akrida_state::owner::Owner;
use akrida_state::provenance::{Content, Provenance, Recipe, Source, Version};
use akrida_state::retention::Retention;
use akrida_state::trends::TrendRecord;
use backups::{Backup, Outcome, UNIX_MS};

fn main() -> Outcome {
    let [_, file, runs] = &Vec::from_iter(std::env::args())[..] else {
        return Err("usage: full_trends FILE RUNS".into());
    };
    let mut backup = Backup::new(Retention { runs: 2, ..Retention::default() })?;
    for name in (0..limits::NAMED_SCENARIOS_MAX).map(|number| Arc::<str>::from(format!("scenario-{number}"))) {
        let scenario = make_scenario(&name);
        let version = scenario.version;
        backup.apply(Command::Library(LibraryChange::Save { name: Arc::clone(&name), scenario }))?;
        for number in 0..runs.parse()? {
            let run = RunId(fastrand::u64(..));
            backup.apply(Command::StartRun { run, spec: Box::new(make_spec(&name, version)) })?;
            backup.apply(Command::StopRun { run, at_us: 0, reason: StopReason::Requested })?;
            backup.apply(Command::Library(LibraryChange::RecordRun(Box::new(make_record(run, number, version)))))?;
        }
    }
    backup.write(file)
}

fn make_scenario(name: &Arc<str>) -> SavedScenario {
    let (name, selection) = (Arc::clone(name), BundleSelection::default());
    let (files, large_files) = Default::default();
    let bundle = Bundle { name, kind: BundleKind::Program, text: "".into(), files, selection, large_files };
    let (version, saved_by) = (Content::from_bundle(&bundle).version(), Owner { name: "ci".into(), address: None });
    SavedScenario { bundle: Arc::new(bundle), version, params: "{}".into(), saved_by }
}

fn make_spec(name: &Arc<str>, version: Version) -> RunSpec {
    let provenance =
        Provenance { owner: None, source: Source::Named(Arc::clone(name)), version, recipe: Recipe::default() };
    let spec = RunSpec::of_one_class(name, "Visitor", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    RunSpec { provenance: Some(Box::new(provenance)), profile: Some("build 2027.01.1234".into()), ..spec }
}

/// Every fifth run has failed, with a reason of the greatest length.
fn make_record(run: RunId, number: u64, version: Version) -> TrendRecord {
    let has_failed = number.is_multiple_of(5);
    TrendRecord {
        run,
        started_unix_ms: UNIX_MS + number,
        ended_unix_ms: UNIX_MS + number + 600_000,
        label: None,
        owner: Some("token:nightly".into()),
        version: Some(version),
        users_max: 5_000,
        elapsed_us: 600_000_000,
        requests: 3_000_000,
        failures: 300,
        percentiles_us: Some([80_000, 250_000, 900_000]),
        thresholds_missed: has_failed.into(),
        validity: 0,
        exit_code: has_failed.into(),
        reason: has_failed.then(|| "x".repeat(limits::TREND_REASON_BYTES_MAX).into()),
    }
}
