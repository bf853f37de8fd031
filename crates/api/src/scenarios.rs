//! Named scenarios, repeats and trends over HTTP.

use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind};
use akrida_model::ids::RunId;
use akrida_state::library::{NamedScenario, SavedScenario};
use akrida_state::provenance::Source;
use akrida_text::file_format::Format;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use crate::limits::SCENARIO_NAME_CHARS_MAX;
use crate::openapi::of_core;
use crate::{RunParams, StartRun};

/// Stands for the baseline where a run is compared with another.
pub const BASELINE: &str = "baseline";

/// Validates the name of a scenario. A valid one needs no escaping in a URL, a page, a shell or a file name.
///
/// # Errors
/// What is allowed.
pub fn scenario_name(text: &str) -> Result<String, String> {
    checked_name("scenario", text)
}

pub(crate) fn checked_name(what: &str, text: &str) -> Result<String, String> {
    let is_allowed = |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
    let starts_well = text.starts_with(|first: char| first.is_ascii_alphanumeric());
    if starts_well && text.len() <= SCENARIO_NAME_CHARS_MAX && text.chars().all(is_allowed) {
        return Ok(text.to_owned());
    }
    Err(format!(
        "invalid {what} name: expected 1 to {SCENARIO_NAME_CHARS_MAX} of the characters A-Z, a-z, 0-9, '.', '_' and \
         '-', beginning with a letter or a digit"
    ))
}

/// Creates or replaces a named scenario.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SaveScenario {
    /// The name under which the scenario is saved.
    #[schema(schema_with = of_core::scenario_name)]
    pub name: String,
    /// The scenario with its files; the current version if there is none.
    #[serde(default)]
    #[schema(schema_with = of_core::bundle)]
    pub bundle: Option<Arc<Bundle>>,
    /// The text, in place of that of the bundle or of the current version; their data files stay.
    #[serde(default)]
    pub text: Option<String>,
    /// Without a bundle: the named scenario to copy, or "" for the default one. The copy has its data files, host and
    /// selection of tasks, and a named one's load.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy_of: Option<String>,
    /// The `text_version` that was edited, or "" for none. If the scenario has another one, the answer is 409.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The defaults of its starts; unchanged if `None`.
    #[serde(default)]
    #[schema(inline)]
    pub load: Option<RunParams>,
    /// The name to record if the cluster requires no authentication.
    #[serde(default)]
    pub user: Option<String>,
}

/// Names a scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScenarioName {
    /// The name under which the scenario is saved.
    #[schema(schema_with = of_core::scenario_name)]
    pub name: String,
}

/// Starts a named scenario. Omitted keys of the load are those that it was saved with.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct StartScenario {
    /// The name under which the scenario is saved.
    #[schema(schema_with = of_core::scenario_name)]
    pub name: String,
    /// As for any start, but without a `bundle`.
    #[serde(flatten)]
    #[schema(inline)]
    pub start: StartRun,
}

/// Repeats a run, with the same version of its scenario and the same parameters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RepeatRun {
    /// As for a start: how long the run may wait in the queue.
    #[serde(default)]
    pub wait_for_turn_ms: Option<u64>,
    /// As for a start: whether it stays queued without being renewed.
    #[serde(default)]
    pub detach: bool,
    /// The name to record if the cluster requires no authentication.
    #[serde(default)]
    pub user: Option<String>,
    /// As for a start: whether an INVALID run fails.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fail_on_invalid: bool,
    /// Whether the repeat is strict although the run was not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub strict: bool,
    /// As for a start: whether anyone may stop it early.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_be_stopped: bool,
    /// As for a start: the exit code of a failed run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exit_code_on_error: Option<u8>,
    /// Gaps that it accepts, in addition to those of the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accept_gaps: Vec<String>,
    /// Notices that fail it, in addition to those of the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fail_on: Vec<String>,
}

/// What the leader knows of a start whose scenario it has taken from its own state. No client can set it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartBasis {
    /// Where the scenario comes from.
    pub source: Source,
    /// The name of the run's scenario, in place of its file's.
    pub scenario: Option<Arc<str>>,
    /// Whether the start is refused unless a master hosts its master-side code.
    pub needs_host: bool,
    /// The keys that the request has beside the saved ones. Their values may equal the defaults.
    pub changed_keys: Vec<String>,
}

/// A named scenario in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScenarioListed {
    /// The name under which the scenario is saved.
    pub name: String,
    /// The SHA-256 of its text and files.
    pub version: String,
    /// The file that it was saved from.
    pub file: String,
    /// `yaml`, `json`, `toml`, `program`, `locustfile` or `k6`.
    pub format: String,
    /// The size of its text and files.
    pub bytes: u64,
    /// The account or token that created it.
    pub owner: String,
    /// The account or token that saved this version.
    pub saved_by: String,
    /// When, in milliseconds since the Unix epoch.
    pub saved_unix_ms: u64,
    /// The id of its baseline.
    pub baseline: Option<String>,
}

impl ScenarioListed {
    /// The line of a scenario.
    #[must_use]
    pub fn new(name: &str, named: &NamedScenario, baseline: Option<RunId>) -> Self {
        let bundle = &named.saved.bundle;
        let inline_bytes = bundle.text.len() + bundle.files.values().map(|file| file.0.len()).sum::<usize>();
        Self {
            name: name.to_owned(),
            version: named.saved.version.to_string(),
            file: bundle.name.to_string(),
            format: format_name(bundle.kind).to_owned(),
            bytes: bundle.large_bytes().saturating_add(inline_bytes as u64),
            owner: named.owner.to_string(),
            saved_by: named.saved.saved_by.to_string(),
            saved_unix_ms: named.saved_ms,
            baseline: baseline.map(|run| run.to_string()),
        }
    }
}

/// The `format` of a scenario.
#[must_use]
pub fn format_name(kind: BundleKind) -> &'static str {
    match kind {
        BundleKind::Scenario(Format::Yaml) => "yaml",
        BundleKind::Scenario(Format::Json) => "json",
        BundleKind::Scenario(Format::Toml) => "toml",
        code => code.name(),
    }
}

/// A named scenario in full.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScenarioDetails {
    /// As in the list.
    #[serde(flatten)]
    #[schema(inline)]
    pub listed: ScenarioListed,
    /// As `/api/v1/scenario` describes the masters' scenario; `load` is the saved one.
    #[schema(schema_with = of_core::anything)]
    pub outline: Value,
}

/// The start of a named scenario; `keys` replace those of its saved load.
///
/// # Errors
/// What is wrong with the keys.
pub fn start_of(name: &Arc<str>, saved: SavedScenario, keys: Map<String, Value>) -> Result<StartRun, String> {
    let (mut merged, changed_keys) = (saved_load(&saved), keys.keys().cloned().collect());
    let saved_fail_on = merged.get("fail_on").cloned().and_then(|codes| serde_json::from_value(codes).ok());
    merged.extend(keys);
    let mut start: StartRun = serde_json::from_value(merged.into()).map_err(|error| error.to_string())?;
    // One more code must not make the gate weaker.
    start.params.add_to_gate(&[], &saved_fail_on.unwrap_or_else(Vec::new));
    // Another text is another test, and stays out of the scenario's trend.
    let is_edited = start.text.as_deref().is_some_and(|text| *text != *saved.bundle.text);
    let scenario = if is_edited { format!("{name} (edited)").into() } else { Arc::clone(name) };
    let basis = StartBasis {
        source: Source::Named(Arc::clone(name)),
        scenario: Some(scenario),
        needs_host: false,
        changed_keys,
    };
    Ok(StartRun { bundle: Some(saved.bundle), basis, ..start })
}

/// The saved load, as keys of a start.
#[must_use]
pub fn saved_load(saved: &SavedScenario) -> Map<String, Value> {
    serde_json::from_str(&saved.params).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_needs_no_escaping() {
        for name in ["shop", "Shop_2.v1-eu", "7", "health", &"x".repeat(SCENARIO_NAME_CHARS_MAX)] {
            assert_eq!(scenario_name(name).as_deref(), Ok(name));
        }
        let too_long = "x".repeat(SCENARIO_NAME_CHARS_MAX + 1);
        for name in ["", "a/b", "..", "<b>x</b>", "a b", "-f", "a\n", "a%2Fb", "=1+1", "größe", &too_long] {
            assert!(scenario_name(name).is_err(), "{name:?}");
        }
    }
}
