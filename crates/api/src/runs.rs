//! Runs over HTTP.

use std::sync::Arc;

use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use akrida_results::headline::Headline;
use akrida_results::view::line::RunLine;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::openapi::of_core;

/// A user class of a run, and how much of it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = ClassWish)]
pub struct ClassRequest {
    /// The name of the user class in the scenario.
    pub name: String,
    /// Its share among the weighted classes; defaults to the scenario's value.
    #[serde(default)]
    pub weight: Option<f64>,
    /// Exactly this many users, 0 for none; defaults to the scenario's value.
    #[serde(default)]
    pub fixed_count: Option<u64>,
    /// The base URL of its target; defaults to that of the run or the scenario.
    #[serde(default)]
    pub host: Option<String>,
    /// The only tasks of it that run; all if `None`.
    #[serde(default)]
    pub tasks: Option<Vec<String>>,
}

/// The label and notes that users attach to a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DescribeRun {
    /// Its label, and none if it is empty; as it was if `None`.
    #[serde(default)]
    pub label: Option<String>,
    /// Whatever is worth knowing about it; as it was if `None`.
    #[serde(default)]
    pub notes: Option<String>,
}

/// A scenario as a text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScenarioText {
    /// The text, in the format of the masters' scenario, or else YAML.
    pub text: String,
    /// The named scenario whose format and data files it has, in place of the masters'; none if that does not exist yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

/// A scenario for the masters to keep, for runs that bring none.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct KeepScenario {
    /// The scenario with its files; that of the masters if there is none.
    #[serde(default)]
    #[schema(schema_with = of_core::bundle)]
    pub bundle: Option<Arc<Bundle>>,
    /// The text, in place of that of this scenario, and in its format, or else YAML.
    #[serde(default)]
    pub text: Option<String>,
    /// The `text_version` that was edited, or "" for none. If the masters have another one, the answer is 409.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
}

/// Chunks of data files, by their hashes: those that a client wants to know of, or those that are lacking.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Chunks {
    /// The hashes of the chunks, in hexadecimal.
    #[schema(schema_with = of_core::hashes)]
    pub chunks: Vec<ChunkHash>,
}

/// A run that was started or queued.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Started {
    /// The id of the run, as in `/api/v1/runs/{id}`.
    pub run: String,
    /// Its position if it waits in the queue; 1 for the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub queue_position: Option<u64>,
}

/// A change of the users of a run.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EditRun {
    /// The number of users to ramp to.
    pub users: u64,
    /// Users started or stopped per second to get there.
    pub spawn_rate_per_s: f64,
}

/// The answer to what has no other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Done {
    /// Always true.
    pub done: bool,
}

/// A run in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RunListed {
    /// The id of the run, as in `/api/v1/runs/{id}`.
    pub id: String,
    /// The name of the scenario file, or of the named scenario.
    pub scenario: String,
    /// The label given with `--profile`.
    #[serde(default)]
    pub profile: Option<String>,
    /// Free text that users have added to the run.
    #[serde(default)]
    pub notes: String,
    /// Where it stands, in Locust's words.
    pub status: String,
    /// Start, milliseconds since the Unix epoch.
    pub started_unix_ms: u64,
    /// End, once it has ended.
    #[serde(default)]
    pub ended_unix_ms: Option<u64>,
    /// The users that are running now.
    #[serde(default)]
    pub users: u64,
    /// Requests, failed ones included.
    #[serde(default)]
    pub requests: u64,
    /// Failed requests.
    #[serde(default)]
    pub failures: u64,
    /// Thresholds that were not kept.
    #[serde(default)]
    pub thresholds_missed: u64,
    /// Whether the generator spoiled the measurement.
    #[serde(default)]
    pub validity: String,
    /// The account or token that started the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// The version of its scenario: the SHA-256 of its text and files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Whether `scenario` is a named scenario.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_named: bool,
    /// Whether it is the baseline of its scenario.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_baseline: bool,
    /// Whether it has passed, once that is final.
    #[serde(default)]
    pub verdict: Option<RunVerdict>,
    /// What the reports of a compared run open with, once its verdict is final.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headline: Option<RunHeadline>,
}

/// The result of a run, for people.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RunHeadline {
    /// Such as Passed, Failed or Invalid; Regressed, Inconclusive, Unchanged or Improved for a compared run.
    pub word: String,
    /// Its colour: good, warning, bad or neutral.
    pub level: String,
    /// The reason, in one line.
    pub sentence: String,
}

impl From<&Headline> for RunHeadline {
    fn from(Headline { word, level, sentence }: &Headline) -> Self {
        Self { word: (*word).to_owned(), level: level.as_str().to_owned(), sentence: sentence.clone() }
    }
}

/// How a run came out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RunVerdict {
    /// Whether the exit code is 0.
    pub passed: bool,
    /// The exit code of the run.
    pub exit_code: u8,
    /// Why it has failed.
    pub reasons: Vec<String>,
    /// What would fail it under a stricter gate.
    pub warnings: Vec<String>,
}

impl RunListed {
    /// The line of a run.
    #[must_use]
    pub fn from_line(line: &RunLine) -> Self {
        Self {
            id: line.run.id.to_string(),
            scenario: line.run.scenario.to_string(),
            profile: line.run.profile.as_deref().map(str::to_owned),
            notes: line.run.notes.to_string(),
            status: line.status.as_str().to_owned(),
            started_unix_ms: line.run.started_unix_ms,
            ended_unix_ms: line.run.ended_unix_ms,
            users: line.user_count,
            requests: line.requests,
            failures: line.failures,
            thresholds_missed: line.thresholds_missed,
            validity: line.validity.as_str().to_owned(),
            owner: line.run.origin.owner.as_deref().map(str::to_owned),
            version: line.run.origin.version.as_deref().map(str::to_owned),
            is_named: line.run.origin.is_named,
            is_baseline: line.run.origin.is_baseline,
            verdict: line.verdict.exit_code.map(|exit_code| RunVerdict {
                passed: line.verdict.has_passed(),
                exit_code,
                reasons: line.verdict.reasons.clone(),
                warnings: line.verdict.warnings.clone(),
            }),
            headline: line.headline.as_ref().map(RunHeadline::from),
        }
    }
}

/// A run's id from its text: 16 hexadecimal digits.
#[must_use]
pub fn run_id(text: &str) -> Option<RunId> {
    let is_id = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_id.then(|| u64::from_str_radix(text, 16).ok().map(RunId)).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_read_as_they_are_written() {
        for id in [0, 1, u64::MAX, 0x0123_4567_89ab_cdef] {
            assert_eq!(run_id(&RunId(id).to_string()), Some(RunId(id)));
        }
        for bad in ["", "1", "+000000000000001", "0123456789abcdeg", "00123456789abcdef", "０１２３４５"] {
            assert_eq!(run_id(bad), None, "{bad}");
        }
    }
}
