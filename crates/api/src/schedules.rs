//! Schedules over HTTP.

use akrida_state::command::RunSpec;
use akrida_state::library::SavedScenario;
use akrida_state::schedules::{Occurrence, Schedule, ScheduleSpec};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use crate::openapi::of_core;
use crate::{StartRun, scenarios};

/// How long an occurrence waits for workers, unless its schedule specifies otherwise.
const DEFAULT_WAIT_MS: u64 = 3_600_000;

/// Any user may read a schedule, so it accepts no key that can hold a secret.
const LOAD_KEYS: [&str; 16] = [
    "users",
    "spawn_rate_per_s",
    "run_time_ms",
    "host",
    "against",
    "profile",
    "workers",
    "select_tags",
    "wait_for_turn_ms",
    "fail_on_invalid",
    "strict",
    "accept_gaps",
    "fail_on",
    "exit_code_on_error",
    "baseline",
    "tolerance",
];

/// Creates a schedule. Unknown keys are refused: a misspelt one would move the load to another time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddSchedule {
    /// The name under which the schedule is listed, paused and removed.
    #[schema(schema_with = of_core::scenario_name)]
    pub name: String,
    /// The named scenario. Each occurrence runs its current version.
    #[schema(schema_with = of_core::scenario_name)]
    pub scenario: String,
    /// Minute, hour, day, month and weekday.
    pub cron: String,
    /// An IANA name; UTC if null.
    #[serde(default)]
    pub timezone: Option<String>,
    /// Keys of a start that differ from the saved load.
    #[serde(default)]
    #[schema(schema_with = of_core::anything)]
    pub load: Map<String, Value>,
    /// The caller's name, on a cluster without accounts.
    #[serde(default)]
    pub user: Option<String>,
}

/// Names a schedule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScheduleName {
    /// The name under which the schedule is listed, paused and removed.
    #[schema(schema_with = of_core::scenario_name)]
    pub name: String,
}

/// A schedule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScheduleListed {
    /// The name under which the schedule is listed, paused and removed.
    pub name: String,
    /// The saved scenario that it starts.
    pub scenario: String,
    /// The cron expression that specifies when it starts a run.
    pub cron: String,
    /// The time zone in which the expression is read.
    pub timezone: String,
    /// Keys of a start that differ from the saved load.
    #[schema(schema_with = of_core::anything)]
    pub load: Map<String, Value>,
    /// The account or token that added it.
    pub owner: String,
    /// Whether it starts no runs until it is resumed.
    pub is_paused: bool,
    /// When it is due next, in milliseconds since the Unix epoch; null while it is paused.
    pub next_unix_ms: Option<u64>,
    /// How many occurrences it has missed.
    pub missed: u64,
    /// Its latest occurrences, newest first.
    pub occurrences: Vec<OccurrenceListed>,
}

/// An occurrence of a schedule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OccurrenceListed {
    /// When it was due, in milliseconds since the Unix epoch.
    pub due_unix_ms: u64,
    /// The id of its run; null if it was missed.
    pub run: Option<String>,
    /// Why it was missed.
    pub reason: Option<String>,
}

impl ScheduleListed {
    /// Describes a schedule.
    #[must_use]
    pub fn new(name: &str, schedule: &Schedule, next_unix_ms: Option<u64>) -> Self {
        let listed = |Occurrence { due_unix_ms, outcome }: &Occurrence| OccurrenceListed {
            due_unix_ms: *due_unix_ms,
            run: outcome.as_ref().ok().map(ToString::to_string),
            reason: outcome.as_ref().err().map(ToString::to_string),
        };
        let spec = &schedule.spec;
        Self {
            name: name.to_owned(),
            scenario: spec.scenario.to_string(),
            cron: spec.cron.to_string(),
            timezone: spec.timezone.to_string(),
            load: serde_json::from_str(&spec.load).unwrap_or_default(),
            owner: spec.owner.to_string(),
            is_paused: schedule.is_paused,
            next_unix_ms,
            missed: schedule.missed,
            occurrences: schedule.occurrences.iter().map(listed).collect(),
        }
    }
}

/// Checks the name of a schedule, which has the rules of a scenario's.
///
/// # Errors
/// What is allowed.
pub fn schedule_name(text: &str) -> Result<String, String> {
    scenarios::checked_name("schedule", text)
}

/// The start of an occurrence.
///
/// # Errors
/// What is wrong with the schedule's load.
pub fn start_of(schedule: &ScheduleSpec, saved: SavedScenario) -> Result<StartRun, String> {
    let keys: Map<String, Value> = serde_json::from_str(&schedule.load).map_err(|error| error.to_string())?;
    if let Some(key) = keys.keys().find(|key| !LOAD_KEYS.contains(&key.as_str())) {
        return Err(format!("unknown key {key:?} in the load of a schedule; allowed: {}", LOAD_KEYS.join(", ")));
    }
    let start = scenarios::start_of(&schedule.scenario, saved, keys)?;
    if start.host.iter().chain(&start.against).any(|host| host.contains('@')) {
        return Err("the host of a schedule takes no credentials; save them with the scenario".to_owned());
    }
    Ok(StartRun { detach: true, wait_for_turn_ms: start.wait_for_turn_ms.or(Some(DEFAULT_WAIT_MS)), ..start })
}

/// Passes a run that ends by itself.
///
/// # Errors
/// If it would go on until an operator stops it.
pub fn check_end(spec: RunSpec) -> Result<RunSpec, String> {
    let loads = spec.plan.loads();
    let all_loads_end = !loads.is_empty()
        && loads.iter().all(|load| load.iterations.is_some() || load.template().ends_at_us().is_some());
    let ends = spec.run_time_ms.or(spec.plan.ends_at_us()).is_some()
        || all_loads_end
        || spec.search.is_some()
        || spec.is_segmented();
    if ends { Ok(spec) } else { Err("a scheduled run must end by itself: give it a run time".to_owned()) }
}
