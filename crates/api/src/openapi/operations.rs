//! The operations of the OpenAPI document: each path with its methods.

use utoipa::openapi::Ref;
use utoipa::openapi::schema::ArrayBuilder;

use super::of_core::{anything, bytes, drill_note};
use super::run_summary;
use super::writer::Writer;
use crate::device_login::{Device, DeviceCode, DeviceLogin, PollDeviceLogin};
use crate::editing::{ImportedScenario, TryStarted, TryStatus, TryUser};
use crate::enrollment::{CreateJoinToken, Join, JoinTokenCreated, JoinTokenListed, Joined, NodeListed, Renew};
use crate::settings::{ApplySettings, SettingsApplied, SettingsShown};
use crate::trend::TrendRun;
use crate::{
    AccessFinding, AddMember, AuditListed, BYTES, BeginSso, CheckAccess, Chunks, ClusterStatus, DescribeRun, Done,
    DrillCheckpoint, DrillVerdict, EditRun, Fault, FaultBegins, FinishSso, Identity, JSON, JudgeDrill, KeepScenario,
    Login, LoginMethods, MSGPACK, MadeToken, MakeToken, NamedMember, NamedToken, NamedUser, NamedWorker, PersonListed,
    QueueEntry, QueueStatus, ScenarioText, SessionListed, SessionsEnded, SsoBegun, StartRun, Started, StateDigest,
    TokenListed, Transfer, paths,
};

/// What holds for all of them.
pub(super) const ABOUT: &str = "Any master serves every route; requests about runs are forwarded to the leader. Without a leader, a request \
     waits a few seconds and then gets status 503. Unknown keys of a request are ignored.";

/// Writes all of them down.
pub(super) fn write(api: &mut Writer) {
    runs(api);
    queue(api);
    scenario(api);
    cluster(api);
    setup(api);
    access(api);
    api.get("getDocument", paths::OPENAPI, "This document.").gives_as(200, JSON, anything());
}

fn runs(api: &mut Writer) {
    api.get("listRuns", paths::RUNS, "Lists the stored runs, newest first.").lists::<TrendRun>();
    api.post("startRun", paths::RUNS, "Starts a run, or queues it.").takes::<StartRun>().gives::<Started>(201);
    let summary = Ref::from_schema_name(run_summary::NAME);
    api.get("getRun", paths::RUN, "The summary of a run.").gives_as(200, JSON, summary);
    api.get("getRunView", paths::RUN_VIEW, "The whole view of a run.")
        .asked::<bool>("series", "Whether to include the series of endpoints and workers while the run is active.")
        .asked::<bool>("brief", "Whether to reduce an active run to its table of requests, with medians only.")
        .fails(&[400])
        .gives_as(200, MSGPACK, bytes());
    api.get(
        "getCurrentView",
        paths::CURRENT_VIEW,
        "The whole view of the oldest active run, or else the last one, as this master knows it.",
    )
    .asked::<u64>("wait_ms", "How long to wait for a change.")
    .fails(&[400, 404])
    .gives_as(200, MSGPACK, bytes());
    api.post("stopRun", paths::RUN_STOP, "Stops a run, or cancels it if it is queued.")
        .asked::<bool>("own", "Whether the caller has started the run: an early stop then fails only a strict run.")
        .gives::<Done>(200);
    api.post("editRun", paths::RUN_EDIT, "Changes the users of a run.").takes::<EditRun>().gives::<Done>(200);
    api.post("resetRun", paths::RUN_RESET, "Resets the statistics of a run.").gives::<Done>(200);
    api.post("describeRun", paths::RUN_DESCRIBE, "Changes the label and the notes of a run.")
        .takes::<DescribeRun>()
        .gives::<Done>(200);
    api.get("getRunLatencies", paths::RUN_LATENCIES, "The latency distribution of a run.")
        .asked::<String>("method", "The method of an endpoint to return beside the aggregate.")
        .asked::<String>("name", "The name of the endpoint, as in the statistics.")
        .fails(&[400])
        .gives_as(200, JSON, anything());
    api.get("getRunRatios", paths::RUN_RATIOS, "The ratios of classes and tasks, as in the report.").gives_as(
        200,
        JSON,
        anything(),
    );
    api.get("getRunObserved", paths::RUN_OBSERVED, "The series of the queries that observe the target of a run.")
        .gives_as(200, JSON, ArrayBuilder::new().items(Ref::from_schema_name("ObservedQuery")).build());
    api.get("getRunSamples", paths::RUN_SAMPLES, "Samples of the failed and the slowest requests of a run.")
        .asked::<String>("method", "Only those of this method.")
        .asked::<String>("name", "Only those of this name.")
        .asked::<String>("error", "Only the failures with this text.")
        .fails(&[400])
        .gives_as(200, JSON, Ref::from_schema_name("Samples"));
    api.get("compareRuns", paths::RUN_COMPARE, "The regressions of a run against another, beyond a tolerance.")
        .asked::<String>("base", "The run that it is held against, or `baseline`.")
        .asked::<f64>("tolerance", "The tolerated regression, as a fraction; 0.1 by default.")
        .fails(&[400])
        .gives_as(200, JSON, anything());
    api.get(
        "getRunFile",
        paths::RUN_FILE,
        "A run as a file: report.html, report.md, stats.csv, history.csv, failures.csv, exceptions.csv, metrics.csv, \
         endpoint_series.csv, worker_series.csv or junit.xml.",
    )
    .gives_texts(200, &["text/html", "text/csv", "text/xml"]);
    api.post("noteDrill", paths::RUN_DRILLS, "Records the result of a drill in a run.")
        .takes_as(JSON, drill_note())
        .gives::<Done>(200);
    api.get("getDrillCheckpoint", paths::RUN_DRILLS_CHECKPOINT, "The statistics that a drill is later compared with.")
        .gives::<DrillCheckpoint>(200);
    api.post("judgeDrill", paths::RUN_DRILLS_JUDGE, "Judges a drill by the run's statistics, and records it.")
        .takes::<JudgeDrill>()
        .gives::<DrillVerdict>(200);
    api.post("listLackingChunks", paths::CHUNKS_LACKING, "Lists the chunks of data files that no master has.")
        .takes::<Chunks>()
        .gives::<Chunks>(200);
    api.put("putChunk", paths::CHUNK, "Uploads a chunk of a data file, named by its SHA-256.")
        .takes_as(BYTES, bytes())
        .gives::<Done>(200);
    api.get("hostRun", paths::RUN_HOST, "The WebSocket by which `akrida run` hosts the master-side code of a run.")
        .fails(&[400])
        .gives_nothing(101);
    api.get("openFeed", paths::FEED, "The live feed, a WebSocket with an event a second.")
        .asked::<u64>("after", "Only events after this log index.")
        .asked::<String>("run", "The id of the run; by default the oldest active run, or else the last one.")
        .fails(&[400])
        .gives_nothing(101);
}

fn queue(api: &mut Writer) {
    api.get("listQueue", paths::QUEUE, "Lists the runs that wait for workers, in their order.").lists::<QueueEntry>();
    api.get("getQueuedRun", paths::QUEUED_RUN, "Whether a run is queued, started, cancelled or expired.")
        .gives::<QueueStatus>(200);
    api.post("renewQueuedRun", paths::QUEUE_RENEW, "Keeps the place of a queued run; call it every second.")
        .gives::<QueueStatus>(200);
    api.post("cancelQueuedRun", paths::QUEUE_CANCEL, "Takes a run out of the queue.").gives::<Done>(200);
}

fn scenario(api: &mut Writer) {
    api.get("getScenario", paths::SCENARIO, "The default scenario, for runs that specify none.")
        .fails(&[404])
        .gives_as(200, JSON, anything());
    api.post("keepScenario", paths::SCENARIO, "Replaces the default scenario.")
        .takes::<KeepScenario>()
        .gives::<Done>(200);
    api.post("checkScenario", paths::SCENARIO_CHECK, "Validates a scenario and describes its run.")
        .takes::<ScenarioText>()
        .gives_as(200, JSON, anything());
    api.post("tryUser", paths::SCENARIO_TRY, "Has an idle worker run one user of a scenario, outside any run.")
        .takes::<TryUser>()
        .gives::<TryStarted>(202);
    api.get("getTry", paths::SCENARIO_TRY_STATUS, "What that user has done. It needs the role of a tester.")
        .gives::<TryStatus>(200);
    api.post(
        "importScenario",
        paths::SCENARIO_IMPORT,
        "Converts a HAR, an OpenAPI description or a Postman collection.",
    )
    .asked::<String>("name", "The name of the file, for notes and errors.")
    .takes_as(BYTES, bytes())
    .gives::<ImportedScenario>(200);
}

fn cluster(api: &mut Writer) {
    api.get("getCluster", paths::CLUSTER, "Masters, workers and the run.")
        .asked::<bool>("local", "Whether to return this master's view instead of the leader's.")
        .fails(&[400])
        .gives::<ClusterStatus>(200);
    api.post("transferLead", paths::CLUSTER_TRANSFER, "Transfers leadership to another master.")
        .takes::<Transfer>()
        .gives::<Done>(200);
    api.post("addMaster", paths::CLUSTER_ADD, "Adds a master.").takes::<AddMember>().gives::<Done>(200);
    api.post("removeMaster", paths::CLUSTER_REMOVE, "Removes a master, or a node that has joined with a token.")
        .takes::<NamedMember>()
        .gives::<Done>(200);
    api.post("replaceMaster", paths::CLUSTER_REPLACE, "Replaces a master that lost its data directory.")
        .takes::<NamedMember>()
        .gives::<Done>(200);
    api.get("getDigest", paths::CLUSTER_DIGEST, "A digest of the state that this master has applied.")
        .gives::<StateDigest>(200);
    api.get("getSnapshot", paths::CLUSTER_SNAPSHOT, "The replicated state, as this master has applied it.").gives_as(
        200,
        BYTES,
        bytes(),
    );
    api.post("readmitWorker", paths::WORKERS_READMIT, "Releases a worker from quarantine.")
        .takes::<NamedWorker>()
        .fails(&[404])
        .gives::<Done>(200);
    api.post("causeFault", paths::FAULTS, "Injects a fault into a master or worker, for a drill.")
        .takes::<Fault>()
        .gives::<FaultBegins>(200);
}

fn setup(api: &mut Writer) {
    api.post("joinCluster", paths::CLUSTER_JOIN, "Lets a machine join with a token, which is all the login it needs.")
        .takes::<Join>()
        .fails(&[429])
        .gives::<Joined>(200);
    api.post("renewCertificate", paths::CLUSTER_RENEW, "Renews the certificate of a node, which signs the request.")
        .takes::<Renew>()
        .gives::<Joined>(200);
    api.get("listNodes", paths::CLUSTER_NODES, "Lists the nodes that have joined with a token.")
        .fails(&[409])
        .lists::<NodeListed>();
    api.get("listJoinTokens", paths::CLUSTER_TOKENS, "Lists the join tokens.").fails(&[409]).lists::<JoinTokenListed>();
    api.post("createJoinToken", paths::CLUSTER_TOKENS, "Creates a join token, which is returned only once.")
        .takes::<CreateJoinToken>()
        .gives::<JoinTokenCreated>(201);
    api.post("revokeJoinToken", paths::CLUSTER_TOKENS_REVOKE, "Revokes a join token, named by its id.")
        .takes::<NamedToken>()
        .gives::<Done>(200);
    api.get("getSettings", paths::CLUSTER_CONFIG, "The settings that all masters share.")
        .fails(&[409])
        .gives::<SettingsShown>(200);
    api.post("applySettings", paths::CLUSTER_CONFIG, "Replaces the settings that all masters share.")
        .takes::<ApplySettings>()
        .gives::<SettingsApplied>(200);
}

fn access(api: &mut Writer) {
    api.get("getSession", paths::SESSION, "The authenticated user.").gives::<Identity>(200);
    api.post("login", paths::LOGIN, "Starts a session.").takes::<Login>().fails(&[429]).gives::<Identity>(200);
    api.get("getLoginMethods", paths::LOGIN_METHODS, "The ways in which people can sign in.")
        .gives::<LoginMethods>(200);
    api.post("beginSso", paths::SSO_BEGIN, "Begins single sign-on.")
        .takes::<BeginSso>()
        .fails(&[424])
        .gives::<SsoBegun>(200);
    api.post("finishSso", paths::SSO_FINISH, "Finishes single sign-on, and starts a session.")
        .takes::<FinishSso>()
        .fails(&[424])
        .gives::<Identity>(200);
    api.post(
        "pollDeviceLogin",
        paths::DEVICE_LOGIN,
        "Begins the login of a command line, or asks what has become of it.",
    )
    .takes::<PollDeviceLogin>()
    .fails(&[429])
    .gives::<DeviceLogin>(200);
    api.post("showDevice", paths::DEVICE_SHOW, "Tells a browser's session which machine has a code.")
        .takes::<DeviceCode>()
        .fails(&[404, 429])
        .gives::<Device>(200);
    api.post("confirmDevice", paths::DEVICE_CONFIRM, "Signs that machine in as the user of a browser's session.")
        .takes::<DeviceCode>()
        .fails(&[404, 429])
        .gives::<Device>(200);
    api.post("logout", paths::LOGOUT, "Ends the session.").gives_nothing(204);
    api.get("listTokens", paths::TOKENS, "Lists the API tokens; for a tester or viewer, their own.")
        .lists::<TokenListed>();
    api.post("makeToken", paths::TOKENS, "Creates an API token, which is returned only once.")
        .takes::<MakeToken>()
        .gives::<MadeToken>(201);
    api.post("revokeToken", paths::TOKENS_REVOKE, "Revokes an API token.")
        .takes::<NamedToken>()
        .fails(&[404])
        .gives::<Done>(200);
    api.get("listSessions", paths::SESSIONS, "Lists the sessions.").lists::<SessionListed>();
    api.post("endSessions", paths::SESSIONS_END, "Ends all sessions of a user.")
        .takes::<NamedUser>()
        .gives::<SessionsEnded>(200);
    api.get("listPeople", paths::PEOPLE, "Lists the people of the identity provider.").lists::<PersonListed>();
    api.post("suspendPerson", paths::PEOPLE_SUSPEND, "Takes a person's access away, and pauses their schedules.")
        .takes::<NamedUser>()
        .fails(&[404])
        .gives::<Done>(200);
    api.post("resumePerson", paths::PEOPLE_RESUME, "Gives a person's access back.")
        .takes::<NamedUser>()
        .fails(&[404])
        .gives::<Done>(200);
    api.post("checkAccess", paths::ACCESS_CHECK, "Tries the settings of single sign-on, and a token against them.")
        .takes::<CheckAccess>()
        .lists::<AccessFinding>();
    api.get("listAudit", paths::AUDIT, "The audit log, newest first.").lists::<AuditListed>();
}
