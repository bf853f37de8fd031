//! The kinds of test. This is the one place that chooses between them.

pub mod program_users;
pub mod scenario_file;

use std::path::Path;
use std::sync::Arc;

use akrida_kind::bundle_file::ReadLarge;
use akrida_kind::{Features, FileKind, TestKind};
use akrida_locustfile::LocustfileKind;
pub use akrida_locustfile::open_bridge;
use akrida_model::bundle::{Bundle, BundleKind};
use akrida_scenario::model::Scenario;

use self::program_users::ProgramKind;
use self::scenario_file::ScenarioKind;

/// The kind of what `-f` names.
#[must_use]
pub fn for_file(file: &Path) -> &'static dyn FileKind {
    if akrida_locustfile::is_one(file) { &LocustfileKind } else { &ScenarioKind }
}

/// The same on a worker, which may be told to run the files that it is sent.
#[must_use]
pub fn for_worker(file: &Path) -> &'static dyn FileKind {
    if akrida_locustfile::is_sent(file) { &LocustfileKind } else { for_file(file) }
}

/// The kind of a bundle.
#[must_use]
pub fn for_bundle(bundle: &Bundle) -> &'static dyn TestKind {
    match bundle.kind {
        BundleKind::Scenario(_) => &ScenarioKind,
        BundleKind::Program => &ProgramKind,
        BundleKind::Locustfile => &LocustfileKind,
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
