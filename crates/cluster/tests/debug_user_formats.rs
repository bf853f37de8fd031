//! The messages about one user outside any run keep their bytes, and reach no earlier release.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_text::file_format::Format;
use akrida_wire::debug_user::{DebugOrder, DebugReport, OUTPUT_BYTES_MAX};
use akrida_wire::{FromWorker, ToWorker};

use crate::golden::compare;
use crate::golden::variants::sample_of;

pub(crate) fn to_worker() -> ToWorker {
    let bundle = Bundle {
        name: "a.yml".into(),
        kind: BundleKind::Scenario(Format::Yaml),
        text: "users: {}".into(),
        files: BTreeMap::new(),
        large_files: BTreeMap::new(),
        selection: BundleSelection::default(),
    };
    ToWorker::DebugUser(DebugOrder { id: 7, bundle: Arc::new(bundle), no_samples: true })
}

pub(crate) fn from_worker() -> FromWorker {
    FromWorker::DebugReport(DebugReport { id: 7, output: "> /".into(), failures: 1, error: Some("interrupted".into()) })
}

#[test]
fn they_keep_their_bytes() {
    let samples = [sample_of("to-worker", &to_worker()), sample_of("from-worker", &from_worker())];
    assert_eq!(compare("debug-user", &samples).len(), samples.len());
}

#[test]
fn earlier_protocols_get_none_and_a_report_is_bounded() {
    assert_eq!([7, 8].map(|protocol| to_worker().is_in_protocol(protocol)), [false, true]);
    assert_eq!([7, 8].map(|protocol| from_worker().into_protocol(protocol).is_some()), [false, true]);
    let long = DebugReport { output: "x".repeat(OUTPUT_BYTES_MAX + 1).into(), ..DebugReport::default() };
    assert!(from_worker().check_bounds().is_ok() && FromWorker::DebugReport(long).check_bounds().is_err());
}
