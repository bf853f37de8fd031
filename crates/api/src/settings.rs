//! The settings that all masters share, over HTTP.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::enrollment::SecretText;

/// The shared settings in effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettingsShown {
    /// Counts the changes.
    pub version: u64,
    /// Whether each master follows its own file. The text is then that of the leader.
    pub follows_files: bool,
    /// YAML, with `***` for each secret.
    pub text: String,
}

/// An operator replaces the shared settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApplySettings {
    /// YAML, in which `***` keeps a secret. With null, each master follows its own file again.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required)]
    pub text: Option<SecretText>,
    /// The name of its file, for errors.
    #[serde(default)]
    pub file: String,
    /// The values of the `${…}` in it.
    #[serde(default)]
    pub variables: BTreeMap<String, SecretText>,
    /// Whether the changes are only listed.
    #[serde(default)]
    pub is_dry_run: bool,
}

/// What a change of the settings does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettingsApplied {
    /// The version in effect now.
    pub version: u64,
    pub changes: Vec<SettingChanged>,
    /// The masters that do not have that version in effect yet.
    pub pending: Vec<String>,
}

/// One setting that changes. Secrets are `***`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettingChanged {
    /// Such as `master.web.auth_users[ann].role`.
    pub key: String,
    /// Null if it is added.
    pub old: Option<String>,
    /// Null if it is removed.
    pub new: Option<String>,
}
