//! The kinds of test. This is the one place that chooses between them.

pub mod program_users;
pub mod scenario_file;

use std::path::Path;
use std::sync::Arc;

use akrida_k6::{K6Kind, WithK6};
pub use akrida_k6::{is_script, takes_value as k6_takes_value};
use akrida_kind::bundle_file::ReadLarge;
use akrida_kind::{Features, FileKind, TestKind, UserSource};
use akrida_locustfile::LocustfileKind;
pub use akrida_locustfile::open_bridge;
use akrida_model::bundle::{Bundle, BundleKind};
use akrida_scenario::model::Scenario;

use self::program_users::ProgramKind;
use self::scenario_file::ScenarioKind;

/// The kind of what `-f` names.
#[must_use]
pub fn for_file(file: &Path) -> &'static dyn FileKind {
    if akrida_locustfile::is_one(file) {
        &LocustfileKind
    } else if is_script(file) {
        &K6Kind
    } else {
        &ScenarioKind
    }
}

/// The variant of [`for_file`] for a worker, which may be configured to run the files that it is sent.
#[must_use]
pub fn for_worker(file: &Path) -> &'static dyn FileKind {
    if akrida_locustfile::is_sent(file) { &LocustfileKind } else { for_file(file) }
}

#[must_use]
pub fn for_bundle(bundle: &Bundle) -> &'static dyn TestKind {
    match bundle.kind {
        BundleKind::Scenario(_) => &ScenarioKind,
        BundleKind::Program => &ProgramKind,
        BundleKind::Locustfile => &LocustfileKind,
        BundleKind::K6 => &K6Kind,
    }
}

/// [`TestKind::unpack`] for a bundle of any kind.
pub fn unpack(bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
    bundle.check_decrypted().map_err(anyhow::Error::msg)?;
    for_bundle(bundle).unpack(bundle, read_large)
}

/// [`TestKind::features`] for a bundle of any kind.
#[must_use]
pub fn features(bundle: &Bundle) -> Features {
    for_bundle(bundle).features(bundle)
}

/// What a worker runs. One that takes locustfiles from the masters takes k6 scripts too.
#[must_use]
pub fn extend_source(source: Arc<dyn UserSource>, file: &Path) -> Arc<dyn UserSource> {
    if akrida_locustfile::is_sent(file) { Arc::new(WithK6(source)) } else { source }
}
