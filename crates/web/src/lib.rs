//! Internal to Akrida: its interface may change in any release.
//!
//! The web port of a master.
//!
//! Every master serves every route: a request that changes or reads the state of a run is forwarded, one hop, to the
//! leader (`forward`). A request that finds no leader is held until there is one (`to_leader`), and every request that
//! changes something has a key that makes a retry harmless (`idempotency`). The cluster is behind a [`ClusterHandle`];
//! this crate handles only HTTP. The live feed (`feed`) streams what this master has applied, whichever master is the
//! leader.

mod app_state;
mod audit;
mod base_path;
mod chunks;
mod cluster;
pub mod cluster_handle;
mod cluster_setup;
mod connections;
mod custom_routes;
mod documents;
mod drills;
mod editing;
mod failure;
mod feed;
mod form_parts;
mod forward;
mod front_end;
mod gate;
mod health;
mod host_socket;
mod https;
mod idempotency;
mod kept_values;
mod last_fault;
mod latencies;
mod library;
mod library_control;
pub mod limits;
mod locust;
mod methods;
mod metrics;
mod named_run;
mod past_runs;
mod preparations;
mod queue;
mod relayed;
mod routes;
mod runs;
mod samples;
mod scenario;
mod schedules;
mod security;
mod series;
mod serious_lines;
mod server;
mod setup;
mod setup_control;
mod statistics;
mod swarm_form;
mod to_leader;
#[cfg(feature = "ui")]
mod ui;
mod user_classes;
mod worker_processes;

pub use cluster_handle::{
    Answering, ClusterHandle, ControlError, Health, Leadership, MasterControl, MemberChange, Role, WebAddress,
};
pub use health::is_ready;
pub use https::Https;
pub use kept_values::KeptValues;
pub use library_control::LibraryControl;
pub use security::password::hash as hash_password;
pub use security::policy::{AccessControl, AccessPolicy, AccessSettings};
pub use security::{new_relay_key, new_secret};
pub use server::{WebServer, start};
pub use setup_control::SetupControl;

pub use crate::setup::{
    BuildSpec, CustomRoutes, Document, DocumentSource, LocustPage, MakeDocument, OutlineScenario, ReadMetrics,
    RenderedDocument, Renderers, Theme, WebSetup,
};
