//! What nodes report about their readiness for the next failover. Fields go by name, and unknown ones are skipped.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// The first protocol that has these reports, and whose masters expect probes.
pub const FIRST_PROTOCOL: u8 = 8;

/// The size of a worker's report. A master keeps one for each worker.
pub const WORKER_REPORT_BYTES_MAX: usize = 8 * 1024;

/// Something that a node has found wrong with itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    /// Stable, for programs.
    pub code: String,
    /// Whether a failover or a rolling restart would fail because of it.
    pub is_blocking: bool,
    /// Names the node.
    pub cause: String,
    pub remedy: String,
}

impl Problem {
    pub fn blocking(code: &str, cause: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { code: code.to_owned(), is_blocking: true, cause: cause.into(), remedy: remedy.into() }
    }

    pub fn warning(code: &str, cause: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { is_blocking: false, ..Self::blocking(code, cause, remedy) }
    }
}

/// From a worker to each master: when their link comes up, and when it changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkerReport {
    pub problems: Vec<Problem>,
    /// Why a new connection to this master fails, although the present one works.
    pub reconnect_error: Option<String>,
}

/// From a master to a worker, when it has loaded other certificates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TlsGeneration {
    pub generation: u64,
}

/// From a master to the others: regularly, and when it changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MasterReport {
    /// That of its program.
    pub version: String,
    /// Its wall clock at the time of sending.
    pub clock_unix_ms: u64,
    pub problems: Vec<Problem>,
    /// The version of the shared settings that it has in effect.
    pub settings_version: u64,
    /// A keyed hash of each setting that all masters must have alike; empty until the cluster has a key for that.
    pub fingerprints: BTreeMap<String, u64>,
    /// Those that a restart would change, because its files have changed; `None` for a key that would be gone.
    pub restart_fingerprints: BTreeMap<String, Option<u64>>,
    /// The masters to which it cannot open a new link, and why.
    pub unreachable: BTreeMap<Arc<str>, String>,
    /// The masters to which it could not forward a request, and why.
    pub web_unreachable: BTreeMap<Arc<str>, String>,
    /// The workers that have a link to it.
    pub workers: BTreeSet<Arc<str>>,
    /// Those of them that could not open a new one, and why.
    pub reconnect_errors: BTreeMap<Arc<str>, String>,
}
