//! Internal to Akrida: its interface may change in any release.
//!
//! The types of the HTTP interface between masters and their clients: plain data.
//!
//! Bodies are JSON. A request that starts a run may also be MessagePack ([`MSGPACK`]), which carries data files without
//! blowing them up; the view of a run is always MessagePack. Unknown keys are ignored, so that a client and a master of
//! different versions understand each other.

pub mod access;
mod class_config;
pub mod cluster;
pub mod cluster_choice;
pub mod device_login;
pub mod drills;
pub mod editing;
pub mod enrollment;
pub mod error;
pub mod limits;
pub mod masters;
pub mod openapi;
pub mod paths;
pub mod period;
pub mod queue;
pub mod readiness;
mod requested_bundle;
mod run_params;
pub mod runs;
pub mod scenarios;
pub mod schedules;
pub mod series;
pub mod settings;
mod start_run;
pub mod trend;
mod worker_policy;

pub use access::{
    AccessFinding, AuditListed, BeginSso, CheckAccess, FinishSso, Identity, Login, LoginMethods, MadeToken, MakeToken,
    NamedToken, NamedUser, PersonListed, SessionListed, SessionsEnded, SsoBegun, TokenListed,
};
pub use class_config::ClassConfig;
pub use cluster::{
    AddMember, ClusterStatus, ElectionStatus, LeaderAddress, MasterRole, MemberStatus, NamedMember, NamedWorker,
    RetentionStatus, StateDigest, Transfer, WorkerStatus,
};
pub use drills::{Drill, DrillCheckpoint, DrillVerdict, Fault, FaultBegins, FaultKind, JudgeDrill};
pub use error::ApiError;
pub use masters::MasterUrl;
pub use queue::{QueueEntry, QueueStatus};
pub use run_params::RunParams;
pub use runs::{
    Chunks, ClassRequest, DescribeRun, Done, EditRun, KeepScenario, RunHeadline, RunListed, RunVerdict, ScenarioText,
    Started, run_id,
};
pub use start_run::{StartRun, offer_load};
pub use worker_policy::{OnLoss, Strategy};

/// The media type of JSON.
pub const JSON: &str = "application/json";

/// The media type of MessagePack.
pub const MSGPACK: &str = "application/msgpack";

/// The media type of a part of a file.
pub const BYTES: &str = "application/octet-stream";

/// The web port of a master unless it is named.
pub const WEB_PORT: u16 = 8089;

/// The header that makes a repeated request harmless: the same key stands for the same request.
pub const IDEMPOTENCY_KEY: &str = "idempotency-key";

/// The error of a run whose data files have to be sent first.
pub const FILES_LACKING: &str = "files_lacking";

/// The word of an answer to a client that has not signed in, or not with what is right.
pub const NOT_LET_IN: &str = "not_let_in";

/// The word for a master whose certificate is not trusted, or that speaks no HTTPS where it should.
pub const INSECURE: &str = "insecure";

/// The header with which a load balancer asks for the leader's view of the cluster, or else for status 503.
pub const NEEDS_LEADER: &str = "x-akrida-needs-leader";

/// The header of a request that a master passed on: its name.
pub const FORWARDED_BY: &str = "x-akrida-forwarded";

/// The header of an answer of a master that was asked as the leader, and is not.
pub const NOT_LEADER: &str = "x-akrida-not-leader";
