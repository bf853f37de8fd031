//! The order in which checks and groups have their first samples, which is their order in k6's summary. Each is known by
//! its path: `::outer::inner::` for a group, and `::outer::name` for a check.

use std::collections::HashSet;

use akrida_model::hooks::Hook;
use akrida_model::stats::script::{POSITIONS_MAX, ScriptReport};
use md5::{Digest, Md5};

/// The paths that one process has seen.
#[derive(Default)]
pub(crate) struct SeenOrder(HashSet<u64>);

impl SeenOrder {
    pub(crate) fn note(&mut self, path: &str, hook: Option<Hook>, report: &mut ScriptReport) {
        let (key, seen) = (to_key(path), self.0.len());
        if seen < POSITIONS_MAX && self.0.insert(key) {
            let phase = hook.map_or(1, |hook| if hook == Hook::Teardown { 2 } else { 0 });
            report.positions.insert(key, (phase * POSITIONS_MAX + seen) as u32);
        }
    }
}

/// Last for a path that no worker has noted.
pub(crate) fn find_position(report: Option<&ScriptReport>, path: &str) -> u32 {
    report.and_then(|report| report.positions.get(&to_key(path))).copied().unwrap_or(u32::MAX)
}

/// Names may hold secrets that are known only later.
fn to_key(path: &str) -> u64 {
    u128::from_be_bytes(Md5::digest(path).into()) as u64
}
