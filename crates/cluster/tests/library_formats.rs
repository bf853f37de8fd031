//! Named scenarios, owners and baselines keep their bytes, and so does the version of a scenario.

use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection, FileContent};
use akrida_model::chunks::ChunkedFile;
use akrida_model::ids::RunId;
use akrida_state::audit::Author;
use akrida_state::command::Command;
use akrida_state::library::{LibraryChange, SavedScenario};
use akrida_state::owner::Owner;
use akrida_state::provenance::{Content, Provenance, Recipe, Source};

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
            ],
        ),
        samples_of("source", &[Source::Request, Source::Masters, Source::Named("shop".into())]),
        vec![sample_of("content", &content), sample_of("provenance", &provenance), sample_of("author", &author)],
        vec![sample_of("library", state_after([Command::Library(save())]).library())],
    ];
    compare("library", &samples.concat());
}
