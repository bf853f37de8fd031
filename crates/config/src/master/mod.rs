//! The configuration of a master.

pub mod defaults;
pub mod resolve;
pub mod retention;
mod warnings;

use std::path::PathBuf;
use std::time::Duration;

use akrida_state::command::{LossPolicy, Strategy};

use self::retention::RetentionConfig;
use crate::credentials::{TlsFiles, WebTlsFiles, WebUser};
use crate::logging::LoggingConfig;
use crate::monitoring::MonitoringConfig;
use crate::network::{SocketBind, TrustedProxy};
use crate::oidc::{OidcConfig, PipelineConfig};
use crate::secret::Secret;
use crate::webhook::WebhookConfig;

/// The configuration of one master, with every value filled in.
#[derive(Clone, Debug, PartialEq)]
pub struct MasterConfig {
    pub node: NodeConfig,
    /// All masters of the cluster in the order of the file, this one among them; only this one if it is alone.
    pub nodes: Vec<NodeConfig>,
    /// Whether `akrida cluster init` or `akrida join` has set it up. It then learns of the other masters from the log.
    pub has_joined: bool,
    /// Where it listens for masters and workers.
    pub bind: SocketBind,
    /// Its web UI.
    pub web: WebConfig,
    /// How the masters elect their leader.
    pub election: Election,
    /// How long statistics may wait at most before they reach all masters; nothing is lost by it.
    pub sync_interval: Duration,
    /// How it deals with workers.
    pub workers: WorkersConfig,
    /// How the users of a run are dealt to the workers.
    pub strategy: Strategy,
    /// How often workers that came later are taken into a run, at most.
    pub rebalance_interval: Duration,
    /// What happens to the users of a lost worker.
    pub on_loss: LossPolicy,
    /// How long a silent worker stays part of its run at least; see [`Self::worker_lost_after`].
    pub worker_timeout: Duration,
    /// Whether a worker that was lost may come back.
    pub retry_failed_workers: bool,
    /// How often it may come back before it is put in quarantine.
    pub max_retries: u32,
    /// What it may use.
    pub resources: ResourceLimits,
    /// Its own directory of data: the log, snapshots and files.
    pub data_dir: PathBuf,
    /// What everyone in the cluster knows, or masters alone if workers have a secret of their own.
    pub secret: Option<Secret>,
    /// What workers know in its place.
    pub worker_secret: Option<Secret>,
    /// What stored secrets are encrypted with, in place of `secret`.
    pub encryption_key: Option<Secret>,
    /// A key that only decrypts.
    pub previous_encryption_key: Option<Secret>,
    /// Mutual TLS with masters and workers.
    pub tls: Option<TlsFiles>,
    /// Where it can be observed.
    pub monitoring: MonitoringConfig,
    /// Which drills may be asked for.
    pub drills: DrillsConfig,
    pub retention: RetentionConfig,
    /// Who is notified of runs.
    pub webhooks: Vec<WebhookConfig>,
    /// Present if it marks the pods of workers that are in a run.
    pub kubernetes: Option<KubernetesConfig>,
    /// What it logs.
    pub logging: LoggingConfig,
    /// What is allowed but should be known.
    pub warnings: Vec<String>,
}

impl MasterConfig {
    /// Whether there is no other master.
    #[must_use]
    pub fn is_alone(&self) -> bool {
        self.nodes.len() == 1 && !self.has_joined
    }

    /// After how much silence a worker counts as lost: the missed heartbeats or `worker_timeout`, whichever is longer.
    #[must_use]
    pub fn worker_lost_after(&self) -> Duration {
        let WorkersConfig { heartbeat_interval, heartbeat_liveness, .. } = self.workers;
        heartbeat_interval.saturating_mul(heartbeat_liveness).max(self.worker_timeout)
    }
}

/// One master of a cluster, as the others know it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConfig {
    pub name: String,
    /// Where masters and workers reach it.
    pub host: String,
    /// Its port for masters and workers.
    pub port: u16,
    pub web_port: u16,
    /// Of two masters that could lead, the one with the higher priority does.
    pub priority: i64,
}

/// How a master reaches the API server of Kubernetes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KubernetesConfig {
    pub api_url: url::Url,
    /// Has the files `token`, `ca.crt` and `namespace`.
    pub service_account_dir: PathBuf,
}

/// The web UI of a master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebConfig {
    /// The address to listen on; `0.0.0.0` for all.
    pub host: String,
    /// The port; 0 takes a free one.
    pub port: u16,
    /// The address shown to users, if it differs from the listen address.
    pub display_name: Option<String>,
    /// What stands before every path in addresses for people, such as `/locust`; "" for nothing.
    pub base_path: String,
    /// Whether Locust's interface chooses and changes user classes.
    pub class_picker: bool,
    /// The directory of a front end that is served in place of the web pages.
    pub build_path: Option<PathBuf>,
    /// The accounts that have a password.
    pub users: Vec<WebUser>,
    pub oidc: OidcConfig,
    /// Whose `X-Forwarded-*` headers are believed.
    pub trusted_proxies: Vec<TrustedProxy>,
    /// What it speaks HTTPS with; HTTP without.
    pub tls: Option<WebTlsFiles>,
}

impl WebConfig {
    /// The names of all who may sign in, with one for all people of the identity provider. If there are none,
    /// authentication is disabled.
    #[must_use]
    pub fn list_accounts(&self) -> Vec<String> {
        let users = self.users.iter().map(|user| user.name.clone());
        let people = self.oidc.provider.iter().map(|_| akrida_state::access::SSO_PREFIX.to_owned());
        users.chain(people).chain(self.oidc.pipelines.iter().map(PipelineConfig::account)).collect()
    }
}

/// How masters elect their leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Election {
    /// The least silence of a leader after which another one is elected; at most the double.
    pub timeout: Duration,
    /// How often the leader sends heartbeats.
    pub heartbeat_interval: Duration,
}

/// How a master deals with workers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WorkersConfig {
    /// How many workers a run that starts by itself waits for.
    pub expect_workers: usize,
    /// How long it waits; for ever if `None`.
    pub expect_wait: Option<Duration>,
    /// How often workers send heartbeats.
    pub heartbeat_interval: Duration,
    /// How many heartbeats in a row are missed before a worker may count as lost.
    pub heartbeat_liveness: u32,
}

/// Faults that may be asked for on purpose.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DrillsConfig {
    /// Whether there are any.
    pub is_enabled: bool,
    /// Whether something starts this master again when it ends; found out by the master if `None`.
    pub is_supervised: Option<bool>,
}

/// What a master may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResourceLimits {
    /// Memory of its process.
    pub max_memory_bytes: Option<u64>,
    /// Share of the machine's processors.
    pub max_cpu_percent: Option<u8>,
    /// Connections from masters, workers and browsers.
    pub max_connections: u32,
}
