//! The settings that all masters share, once an operator has applied some.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SharedSettings {
    /// Counts the changes.
    pub version: u64,
    /// The document, under a key that only masters have. Without one, each master follows its file.
    pub encrypted: Option<Arc<str>>,
}

/// Replaces the document, if it is still the one that was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsChange {
    pub seen_version: u64,
    pub encrypted: Option<Arc<str>>,
    /// The keys that change, for the audit.
    pub summary: Arc<str>,
}
