//! Named scenarios, owners and baselines keep their bytes, and so does the version of a scenario.

use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection, FileContent};
use akrida_model::chunks::ChunkedFile;
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stop_reason::StopReason;
use akrida_state::ClusterState;
use akrida_state::audit::Author;
use akrida_state::command::{Command, RunSpec};
use akrida_state::library::{LibraryChange, SavedScenario};
use akrida_state::owner::Owner;
use akrida_state::provenance::{Content, Provenance, Recipe, Source};
use akrida_state::retention::Retention;
use akrida_state::trends::TrendRecord;

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::{sample_of, samples_of};

fn bundle() -> Bundle {
    Bundle {
        name: "l.py".into(),
        kind: BundleKind::Locustfile,
        text: "{}".into(),
        files: [("l.py".into(), FileContent(b"code".as_slice().into()))].into(),
        selection: BundleSelection::default(),
        large_files: [("data/rows".into(), ChunkedFile::from_content(b"rows"))].into(),
    }
}

/// A command that saves a scenario.
pub(crate) fn save() -> LibraryChange {
    let (version, saved_by) = (Content::from_bundle(&bundle()).version(), Owner { name: "ann".into(), address: None });
    let scenario = SavedScenario { bundle: Arc::new(bundle()), version, params: "{}".into(), saved_by };
    LibraryChange::Save { name: "shop".into(), scenario }
}

pub(crate) fn record() -> LibraryChange {
    LibraryChange::RecordRun(Box::new(TrendRecord {
        run: RunId(7),
        started_unix_ms: 1,
        ended_unix_ms: 2,
        label: Some("v2".into()),
        owner: Some("ann".into()),
        version: Some(Content::from_bundle(&bundle()).version()),
        users_max: 3,
        elapsed_us: 4,
        requests: 5,
        failures: 6,
        percentiles_us: Some([7, 8, 9]),
        thresholds_missed: 10,
        validity: 1,
        exit_code: 3,
        reason: Some("too slow".into()),
    }))
}

#[test]
fn a_trend_keeps_its_bytes_and_needs_version_7() {
    let (version, source) = (Content::from_bundle(&bundle()).version(), Source::Named("shop".into()));
    let provenance = Some(Box::new(Provenance { owner: None, source, version, recipe: Recipe::default() }));
    let spec =
        RunSpec { provenance, ..RunSpec::of_one_class("shop", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None)) };
    let state = state_after([
        Command::RaiseVersion(7),
        Command::RegisterWorker {
            worker: WorkerId("w".into()),
            incarnation: Incarnation(1),
            profile: Default::default(),
        },
        Command::Library(save()),
        Command::StartRun { run: RunId(7), spec: Box::new(spec) },
        Command::StopRun { run: RunId(7), at_us: 0, reason: StopReason::Requested },
        Command::Library(record()),
        Command::Library(LibraryChange::SetRetention(Retention { runs: 2, bytes: 3, trend_runs: 4 })),
    ]);
    let stored =
        ClusterState::from_bytes(&compare("trends", &[("snapshot".to_owned(), state.to_bytes())])[0].1).unwrap();
    assert_eq!((stored.trends().longest(), stored.retention().trend_runs), (1, 4));
    assert_eq!(stored, state);
    assert_eq!([6, 7].map(|version| Command::Library(record()).find_unsupported(version).is_some()), [true, false]);
}

#[test]
fn the_library_keeps_its_bytes() {
    let LibraryChange::Save { name, scenario } = save() else { unreachable!() };
    let reencrypt = LibraryChange::Reencrypt { name: Some(name), seen: scenario.version, bundle: scenario.bundle };
    let pin = LibraryChange::SetBaseline { run: RunId(7), is_baseline: true };
    let content = Content::from_bundle(&bundle());
    let recipe = Recipe {
        file: "l.py".into(),
        outline: Some("{}".into()),
        selection: BundleSelection::default(),
        params: r#"{"users":2}"#.into(),
        secrets: vec!["${KEY}".into()],
        has_own_secrets: false,
        needs_host: true,
    };
    let owner = Some(Owner { name: "ann".into(), address: Some("10.0.0.1".into()) });
    let provenance = Provenance { owner, source: Source::Masters, version: content.version(), recipe };
    let author = Author { who: "ann".into(), from: "10.0.0.1".into(), what: "POST /stop".into(), is_restricted: true };
    let samples = [
        samples_of(
            "change",
            &[
                save(),
                LibraryChange::Delete { name: "shop".into() },
                pin,
                LibraryChange::DeleteRun { run: RunId(7) },
                reencrypt,
                record(),
                LibraryChange::SetRetention(Retention { runs: 2, bytes: 3, trend_runs: 4 }),
            ],
        ),
        samples_of("source", &[Source::Request, Source::Masters, Source::Named("shop".into())]),
        vec![sample_of("content", &content), sample_of("provenance", &provenance), sample_of("author", &author)],
        vec![sample_of("library", state_after([Command::Library(save())]).library())],
    ];
    compare("library", &samples.concat());
}
