//! The test that a master was started with, and who hosts the master side of a requested run.

use std::sync::Arc;

use akrida_api::StartRun;
use akrida_kind::bundle_file::list_small_files;
use akrida_model::bundle::Bundle;
use akrida_notice::Notices;
use akrida_state::master_side::HostKind;

use crate::kinds;

/// The file that a master can host; none by default.
#[derive(Clone, Debug, Default)]
pub struct OwnFile {
    bundle: Option<Arc<Bundle>>,
    /// Whether its process has all users, so that it controls every run of its kind here.
    is_local: bool,
    /// What this master has to say about its options and its test, which it adds to runs of the masters' scenario.
    pub notices: Notices,
}

impl OwnFile {
    /// The file in this bundle, which a process here has loaded.
    #[must_use]
    pub fn new(bundle: Arc<Bundle>, is_local: bool) -> Self {
        Self { bundle: Some(bundle), is_local, notices: Notices::default() }
    }

    /// Whether this master can host a run of a bundle. A client cannot make a master run any code but the master's own.
    #[must_use]
    pub fn can_host(&self, bundle: &Bundle) -> bool {
        // What is too large to travel is known by its name alone.
        let is_same = |own: &Arc<Bundle>| {
            list_small_files(bundle).eq(list_small_files(own))
                && (list_small_files(bundle).next().is_some() || bundle.name == own.name)
        };
        self.bundle.as_ref().is_some_and(|own| own.kind == bundle.kind && (self.is_local || is_same(own)))
    }

    /// Who claims a requested run's master side first; `None` if it has none, or neither client nor master can host it.
    #[must_use]
    pub fn host_of(&self, bundle: &Bundle, start: &StartRun) -> Option<HostKind> {
        if start.hosts_master_side && kinds::features(bundle).has_master_side && !self.is_local {
            return Some(HostKind::Client);
        }
        self.can_host(bundle).then_some(HostKind::Master)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use akrida_locust::python::outline::Outline;
    use akrida_model::bundle::{BundleKind, BundleSelection, FileContent};
    use akrida_model::chunks::ChunkedFile;

    use super::*;

    fn bundle(code: &str) -> Arc<Bundle> {
        let outline = Outline { has_master_side: true, ..Outline::default() };
        Arc::new(Bundle {
            name: "l.py".into(),
            kind: BundleKind::Locustfile,
            text: serde_json::to_string(&outline).expect("an outline").into(),
            files: [("l.py".into(), FileContent(code.as_bytes().into()))].into(),
            selection: BundleSelection::default(),
            large_files: BTreeMap::new(),
        })
    }

    #[test]
    fn the_key_of_a_data_file_is_no_part_of_the_code() {
        let mut sent = Bundle::clone(&bundle("a"));
        sent.large_files.insert("data/ids.csv".into(), ChunkedFile::from_content(b"rows"));
        sent.files.insert("data/ids.csv/key".into(), FileContent(b"key".as_slice().into()));
        assert!(OwnFile::new(bundle("a"), false).can_host(&sent));
    }

    #[test]
    fn a_client_goes_first_and_a_master_hosts_only_its_own_code() {
        let (own, page) = (OwnFile::new(bundle("a"), false), StartRun::default());
        let client = StartRun { hosts_master_side: true, ..StartRun::default() };
        assert_eq!(own.host_of(&bundle("a"), &client), Some(HostKind::Client));
        assert_eq!(own.host_of(&bundle("a"), &page), Some(HostKind::Master));
        assert_eq!(own.host_of(&bundle("b"), &page), None);
        assert_eq!(OwnFile::default().host_of(&bundle("a"), &page), None);
        assert_eq!(OwnFile::new(bundle("a"), true).host_of(&bundle("b"), &client), Some(HostKind::Master));
    }
}
