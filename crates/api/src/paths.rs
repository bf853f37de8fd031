//! The paths of the web port.

/// Starts a run (POST), lists runs (GET).
pub const RUNS: &str = "/api/v1/runs";

/// A run: its summary.
pub const RUN: &str = "/api/v1/runs/{id}";

/// The whole view of a run, as MessagePack.
pub const RUN_VIEW: &str = "/api/v1/runs/{id}/view";

/// The view of the default run as this master knows it; waits for a newer one with `wait_ms`.
pub const CURRENT_VIEW: &str = "/api/v1/runs/current/view";

pub const RUN_STOP: &str = "/api/v1/runs/{id}/stop";

/// Changes the users of a run.
pub const RUN_EDIT: &str = "/api/v1/runs/{id}/edit";

/// Forgets the statistics of a run so far.
pub const RUN_RESET: &str = "/api/v1/runs/{id}/reset";

/// The WebSocket of a client that hosts the master-side code of a run.
pub const RUN_HOST: &str = "/api/v1/runs/{id}/host";

/// Notes in a run what a drill has cost it.
pub const RUN_DRILLS: &str = "/api/v1/runs/{id}/drills";

/// The statistics of a run that a drill is later compared with.
pub const RUN_DRILLS_CHECKPOINT: &str = "/api/v1/runs/{id}/drills/checkpoint";

/// Judges a drill, and notes it in the run.
pub const RUN_DRILLS_JUDGE: &str = "/api/v1/runs/{id}/drills/judge";

/// The runs that wait for workers.
pub const QUEUE: &str = "/api/v1/queue";

/// Whether a run is queued, started, cancelled or expired.
pub const QUEUED_RUN: &str = "/api/v1/queue/{id}";

/// Keeps the place of a queued run that is not detached.
pub const QUEUE_RENEW: &str = "/api/v1/queue/{id}/renew";

/// Takes a run out of the queue.
pub const QUEUE_CANCEL: &str = "/api/v1/queue/{id}/cancel";

/// Has a master or worker do something to itself, for a drill.
pub const FAULTS: &str = "/api/v1/faults";

/// Takes in a chunk of a data file (PUT) or returns it (GET), by its hash.
pub const CHUNK: &str = "/api/v1/chunks/{hash}";

/// Returns those of the given chunks that no master has.
pub const CHUNKS_LACKING: &str = "/api/v1/chunks/lacking";

/// Changes the label and the notes of a run.
pub const RUN_DESCRIBE: &str = "/api/v1/runs/{id}/describe";

/// How the latencies of a run were spread: heat map and percentiles.
pub const RUN_LATENCIES: &str = "/api/v1/runs/{id}/latencies";
/// The series of the queries that observe its target.
pub const RUN_OBSERVED: &str = "/api/v1/runs/{id}/observed";

/// The time series of an endpoint of a run.
pub const RUN_ENDPOINT_SERIES: &str = "/api/v1/runs/{id}/series/endpoint";

/// The time series of one or more workers of a run.
pub const RUN_WORKER_SERIES: &str = "/api/v1/runs/{id}/series/worker";

/// The statistics of a period of a run.
pub const RUN_PERIOD: &str = "/api/v1/runs/{id}/period";

/// The workers of a run, ranked.
pub const RUN_WORKERS: &str = "/api/v1/runs/{id}/workers";

/// The samples of failed and slow requests of a run.
pub const RUN_SAMPLES: &str = "/api/v1/runs/{id}/samples";

/// What has become worse in a run since another one.
pub const RUN_COMPARE: &str = "/api/v1/runs/{id}/compare";

/// The ratios of the classes and tasks of a run, as in its report.
pub const RUN_RATIOS: &str = "/api/v1/runs/{id}/ratios";

/// A run as a file: a report or a table.
pub const RUN_FILE: &str = "/api/v1/runs/{id}/files/{name}";

/// The scenario of runs that bring none (GET), or another one in its place (POST).
pub const SCENARIO: &str = "/api/v1/scenario";

/// What is wrong with the text of a scenario.
pub const SCENARIO_CHECK: &str = "/api/v1/scenario/check";

/// Has a worker run one user of a scenario's text.
pub const SCENARIO_TRY: &str = "/api/v1/scenario/try";

/// What that user has done.
pub const SCENARIO_TRY_STATUS: &str = "/api/v1/scenario/try/{id}";

/// Converts another tool's file to a scenario.
pub const SCENARIO_IMPORT: &str = "/api/v1/scenario/import";

/// Lists the named scenarios (GET), saves one (POST). Names are not in paths: balancers block those that end in `/health`.
pub const SCENARIOS: &str = "/api/v1/scenarios";

/// A named scenario with its outline.
pub const SCENARIOS_SHOW: &str = "/api/v1/scenarios/show";

/// Starts a named scenario. It is no key of [`RUNS`], which an older leader would ignore, and start another scenario.
pub const SCENARIOS_START: &str = "/api/v1/scenarios/start";

/// Deletes a named scenario.
pub const SCENARIOS_DELETE: &str = "/api/v1/scenarios/delete";

/// Repeats a run.
pub const RUN_AGAIN: &str = "/api/v1/runs/{id}/again";

/// Makes a run the baseline of its scenario.
pub const RUN_PIN: &str = "/api/v1/runs/{id}/pin";

/// Makes a baseline an ordinary run.
pub const RUN_UNPIN: &str = "/api/v1/runs/{id}/unpin";

/// Deletes a run that has ended.
pub const RUN_DELETE: &str = "/api/v1/runs/{id}/delete";

/// Lists the schedules, or adds one.
pub const SCHEDULES: &str = "/api/v1/schedules";

pub const SCHEDULES_PAUSE: &str = "/api/v1/schedules/pause";

pub const SCHEDULES_RESUME: &str = "/api/v1/schedules/resume";

pub const SCHEDULES_DELETE: &str = "/api/v1/schedules/delete";

/// The ended runs of one scenario.
pub const TREND: &str = "/api/v1/trend";

/// What all of them are, as an OpenAPI document.
pub const OPENAPI: &str = "/api/v1/openapi.json";

/// The live feed, a WebSocket; goes on after an entry of the log with `after`.
pub const FEED: &str = "/api/v1/feed";

/// The state of the cluster, as its leader knows it; with `local=true` as the asked master knows it.
pub const CLUSTER: &str = "/api/v1/cluster";

/// Hands leadership to another master.
pub const CLUSTER_TRANSFER: &str = "/api/v1/cluster/transfer";

/// Adds a master.
pub const CLUSTER_ADD: &str = "/api/v1/cluster/add";

/// Removes a master.
pub const CLUSTER_REMOVE: &str = "/api/v1/cluster/remove";

/// Lets a master with an empty data directory take the place of the one of its name.
pub const CLUSTER_REPLACE: &str = "/api/v1/cluster/replace";

/// The replicated state as bytes, as the asked master has applied it.
pub const CLUSTER_SNAPSHOT: &str = "/api/v1/cluster/snapshot";

/// What the asked master has applied, in short.
pub const CLUSTER_DIGEST: &str = "/api/v1/cluster/digest";

/// Lets a machine join with a token.
pub const CLUSTER_JOIN: &str = "/api/v1/cluster/join";
/// Renews the certificate of a node that has joined.
pub const CLUSTER_RENEW: &str = "/api/v1/cluster/renew";
/// The nodes that have joined with a token.
pub const CLUSTER_NODES: &str = "/api/v1/cluster/nodes";
/// The tokens to join with.
pub const CLUSTER_TOKENS: &str = "/api/v1/cluster/tokens";
/// Ends a token to join with.
pub const CLUSTER_TOKENS_REVOKE: &str = "/api/v1/cluster/tokens/revoke";
/// The settings that all masters share.
pub const CLUSTER_CONFIG: &str = "/api/v1/cluster/config";
/// Lets a worker come back that was lost too often.
pub const WORKERS_READMIT: &str = "/api/v1/workers/readmit";

/// Who makes the request.
pub const SESSION: &str = "/api/v1/session";

/// Signs a user in.
pub const LOGIN: &str = "/api/v1/login";

/// The ways in which people can sign in.
pub const LOGIN_METHODS: &str = "/api/v1/login/methods";

/// Begins single sign-on.
pub const SSO_BEGIN: &str = "/api/v1/login/sso";

/// Finishes it.
pub const SSO_FINISH: &str = "/api/v1/login/sso/finish";

/// Begins and polls the login of a command line.
pub const DEVICE_LOGIN: &str = "/api/v1/login/device";

/// Tells a browser which machine has a code.
pub const DEVICE_SHOW: &str = "/api/v1/login/device/show";

/// Signs that machine in.
pub const DEVICE_CONFIRM: &str = "/api/v1/login/device/confirm";

/// The people who have signed in at the identity provider.
pub const PEOPLE: &str = "/api/v1/people";

/// Takes a person's access away.
pub const PEOPLE_SUSPEND: &str = "/api/v1/people/suspend";

/// Gives it back.
pub const PEOPLE_RESUME: &str = "/api/v1/people/resume";

/// Tries the settings of single sign-on.
pub const ACCESS_CHECK: &str = "/api/v1/access/check";

/// Signs a user out.
pub const LOGOUT: &str = "/api/v1/logout";

pub const TOKENS: &str = "/api/v1/tokens";

/// Ends an API token.
pub const TOKENS_REVOKE: &str = "/api/v1/tokens/revoke";

/// Who is signed in.
pub const SESSIONS: &str = "/api/v1/sessions";

/// Signs a user out everywhere.
pub const SESSIONS_END: &str = "/api/v1/sessions/end";

/// What was done recently, and by whom.
pub const AUDIT: &str = "/api/v1/audit";

/// The path of a chunk.
#[must_use]
pub fn of_chunk(hash: &str) -> String {
    CHUNK.replace("{hash}", hash)
}

/// A path with a run's id in it.
#[must_use]
pub fn of_run(path: &str, run: &str) -> String {
    path.replace("{id}", run)
}

/// [`CLUSTER`] as the asked master knows it.
#[must_use]
pub fn of_local_status() -> String {
    format!("{CLUSTER}?local=true")
}
