//! Requests about named scenarios, schedules, repeats, trends and baselines.

use akrida_api::scenarios::{BASELINE, RepeatRun, SaveScenario, ScenarioDetails, ScenarioListed, ScenarioName};
use akrida_api::schedules::{AddSchedule, ScheduleListed, ScheduleName};
use akrida_api::trend::Trend;
use akrida_api::{ApiError, Done, MSGPACK, Started, paths};
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use awc::http::Method;
use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::cluster_client::{get, parsed};
use crate::exchange::Request;
use crate::{ClientError, ClusterClient, limits};

impl ClusterClient {
    /// The named scenarios.
    ///
    /// # Errors
    /// When the cluster refuses it, cannot act, or is too old.
    pub async fn scenarios(&self) -> Result<Vec<ScenarioListed>, ClientError> {
        self.call(get(paths::SCENARIOS)).await
    }

    /// A named scenario with its outline.
    ///
    /// # Errors
    /// As [`Self::scenarios`].
    pub async fn scenario(&self, name: &str) -> Result<ScenarioDetails, ClientError> {
        self.call(get(&format!("{}?name={}", paths::SCENARIOS_SHOW, percent_encode(name)))).await
    }

    /// Creates or replaces a named scenario.
    ///
    /// # Errors
    /// As [`Self::scenarios`].
    pub async fn save_scenario(&self, save: &SaveScenario) -> Result<ScenarioListed, ClientError> {
        self.call(post(paths::SCENARIOS, save)).await
    }

    /// Deletes a named scenario.
    ///
    /// # Errors
    /// As [`Self::scenarios`].
    pub async fn delete_scenario(&self, name: &str) -> Result<(), ClientError> {
        self.call::<Done>(post(paths::SCENARIOS_DELETE, &ScenarioName { name: name.to_owned() })).await.map(drop)
    }

    /// Starts a named scenario. `keys` has its `name`, and the keys of a start that differ from the saved ones.
    ///
    /// # Errors
    /// As [`Self::scenarios`].
    pub async fn start_scenario(&self, keys: &Value) -> Result<Started, ClientError> {
        self.call(post(paths::SCENARIOS_START, keys)).await
    }

    /// Repeats a run.
    ///
    /// # Errors
    /// As [`Self::scenarios`].
    pub async fn repeat(&self, run: RunId, repeat: &RepeatRun) -> Result<Started, ClientError> {
        self.call(post(&paths::of_run(paths::RUN_AGAIN, &run.to_string()), repeat)).await
    }

    /// Pins a run as the baseline of its scenario, or unpins it.
    ///
    /// # Errors
    /// As [`Self::scenarios`].
    pub async fn set_baseline(&self, run: RunId, is_baseline: bool) -> Result<(), ClientError> {
        let path = if is_baseline { paths::RUN_PIN } else { paths::RUN_UNPIN };
        self.call::<Done>(post(&paths::of_run(path, &run.to_string()), &Value::Null)).await.map(drop)
    }

    /// The ended runs of a scenario.
    ///
    /// # Errors
    /// As [`Self::scenarios`].
    pub async fn trend(&self, scenario: &str, run: Option<RunId>) -> Result<Trend, ClientError> {
        let run = run.map(|run| format!("&run={run}")).unwrap_or_default();
        self.call(get(&format!("{}?scenario={}{run}", paths::TREND, percent_encode(scenario)))).await
    }

    /// The id of the baseline that a run is compared with.
    ///
    /// # Errors
    /// When the cluster refuses, or does not answer.
    pub async fn baseline_for(&self, run: RunId) -> Result<Option<String>, ClientError> {
        let path = format!("{}?base={BASELINE}", paths::of_run(paths::RUN_COMPARE, &run.to_string()));
        match self.call::<Value>(get(&path)).await {
            Err(ClientError::Refused { status: 404, .. }) => Ok(None),
            comparison => Ok(comparison?["base"].as_str().map(str::to_owned)),
        }
    }

    /// Deletes a run.
    ///
    /// # Errors
    /// When the cluster refuses, or does not answer.
    pub async fn delete_run(&self, run: RunId) -> Result<(), ClientError> {
        self.call::<Done>(post(&paths::of_run(paths::RUN_DELETE, &run.to_string()), &Value::Null)).await.map(drop)
    }

    /// The schedules.
    ///
    /// # Errors
    /// When the cluster refuses, or does not answer.
    pub async fn schedules(&self) -> Result<Vec<ScheduleListed>, ClientError> {
        self.call(get(paths::SCHEDULES)).await
    }

    /// Adds a schedule.
    ///
    /// # Errors
    /// When the cluster refuses, or does not answer.
    pub async fn add_schedule(&self, schedule: &AddSchedule) -> Result<(), ClientError> {
        self.call::<Done>(post(paths::SCHEDULES, schedule)).await.map(drop)
    }

    /// Pauses, resumes or deletes a schedule, depending on `path`.
    ///
    /// # Errors
    /// When the cluster refuses, or does not answer.
    pub async fn change_schedule(&self, path: &str, name: &str) -> Result<(), ClientError> {
        self.call::<Done>(post(path, &ScheduleName { name: name.to_owned() })).await.map(drop)
    }

    /// A chunk of a data file; `None` if no master has it.
    ///
    /// # Errors
    /// When no master answers, or one sends other content.
    pub async fn chunk(&self, chunk: ChunkHash) -> Result<Option<Bytes>, ClientError> {
        let path = paths::of_chunk(&chunk.to_string());
        match self.masters.send(&Request { answer_wait: limits::CLIENT_LONG_ANSWER_WAIT, ..get(&path) }).await {
            Ok(answer) if ChunkHash::compute(&answer.body) == chunk => Ok(Some(answer.body)),
            Ok(answer) => Err(ClientError::Malformed { master: answer.master, reason: format!("not chunk {chunk}") }),
            Err(error) if error.is_files_lacking() => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn call<T: DeserializeOwned>(&self, request: Request) -> Result<T, ClientError> {
        match self.masters.send(&Request { answer_wait: limits::CLIENT_LONG_ANSWER_WAIT, ..request }).await {
            Err(ClientError::Refused { status, error }) if error.error == "not_found" => {
                let reason = "the master does not know this command: it can be used when all masters are upgraded";
                Err(ClientError::Refused { status, error: ApiError::new(&error.error, reason) })
            }
            answer => parsed(&answer?),
        }
    }
}

fn post(path: &str, body: &impl Serialize) -> Request {
    let body = rmp_serde::to_vec_named(body).expect("writing to memory does not fail");
    Request { method: Method::POST, body: Some((MSGPACK, body.into())), ..get(path) }
}

fn percent_encode(text: &str) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'_').remove(b'-');
    utf8_percent_encode(text, ENCODED).to_string()
}
