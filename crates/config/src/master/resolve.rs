//! Resolves the configuration of one master: selects its entry in the file, then applies command-line overrides and
//! defaults.

use std::path::PathBuf;
use std::time::Duration;

use akrida_state::limits::REBALANCE_EVERY;

use super::{
    DrillsConfig, Election, MasterConfig, NodeConfig, ResourceLimits, WebConfig, WorkersConfig, defaults, warnings,
};
use crate::ConfigContext;
use crate::credentials::{Credentials, WebTlsFiles};
use crate::logging::{LoggingConfig, LoggingOverrides};
use crate::monitoring::{MonitoringConfig, ObservedPorts};
use crate::network::{SocketBind, is_every_address, is_loopback, is_same_host};
use crate::written::{MasterFile, RawLogging, RawMasterNode, RawMonitoring, master_name};

/// A master's settings from the command line and the environment. They override the file.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MasterOverrides {
    /// Whether its certificate is of the cluster's own CA.
    pub has_joined: bool,
    /// The name of this master.
    pub node: Option<String>,
    /// Where it listens for masters and workers.
    pub bind_host: Option<String>,
    /// On which port.
    pub bind_port: Option<u16>,
    /// Where its web UI listens.
    pub web_host: Option<String>,
    /// On which port.
    pub web_port: Option<u16>,
    /// The address of the web UI as shown to users.
    pub web_display_name: Option<String>,
    /// What stands before every path of its web UI.
    pub web_base_path: Option<String>,
    /// Whether Locust's interface chooses and changes user classes.
    pub class_picker: bool,
    /// The directory of a front end that is served in place of the web pages.
    pub build_path: Option<PathBuf>,
    /// The certificate that it speaks HTTPS with.
    pub tls_cert: Option<PathBuf>,
    pub tls_key: Option<PathBuf>,
    /// Who may log in to it, alone.
    pub web_auth: Option<Credentials>,
    /// Whether a user must be named who may log in.
    pub web_login: bool,
    /// How many workers a run waits for.
    pub expect_workers: Option<usize>,
    /// How long; zero for ever.
    pub expect_wait: Option<Duration>,
    /// The directory in which it has its directory of data.
    pub data_dir: Option<PathBuf>,
    /// Where it can be observed.
    pub ports: ObservedPorts,
    /// What it logs.
    pub logging: LoggingOverrides,
}

/// Why a file and a command line do not make a master.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MasterError {
    /// There is no master of that name.
    #[error("unknown master {name:?}{}; allowed: {}", meant(.name, .known), .known.join(", "))]
    UnknownNode {
        name: String,
        /// The names that there are.
        known: Vec<String>,
    },
    /// No option specifies which of the masters this is.
    #[error("the configuration has several masters; specify which one this is with --node, allowed: {}", .known.join(", "))]
    NodeNotNamed {
        /// The names that there are.
        known: Vec<String>,
    },
    /// The name of a master without a list is also that of its directory.
    #[error("invalid master name {name:?}; allowed: letters, digits, dots, `-` and `_`")]
    BadName { name: String },
    /// Login is required, but no account is configured.
    #[error("--web-login needs a user: --web-auth, or a configuration with master.web.auth_credentials")]
    NobodyMayLogIn,
    /// HTTPS was asked for with half of what it takes.
    #[error("--{missing} is missing: HTTPS needs --tls-cert and --tls-key")]
    HalfTls {
        /// The option that is missing.
        missing: &'static str,
    },
    /// Two things would listen on the same port.
    #[error("port {port} is used twice, by {first} and by {second}")]
    PortTakenTwice {
        port: u16,
        /// What takes it.
        first: &'static str,
        /// And what else.
        second: &'static str,
    },
}

fn meant(name: &str, known: &[String]) -> String {
    let alike = akrida_text::likeness::closest(name, known.iter().map(String::as_str));
    alike.map(|alike| format!(", did you mean {alike}?")).unwrap_or_default()
}

impl MasterFile {
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        self.cluster.nodes.iter().map(|node| node.name.clone()).collect()
    }

    /// What this master runs by. Without a name the only master of the file is meant, or the one that is named as this
    /// machine is.
    ///
    /// # Errors
    /// See [`MasterError`].
    pub fn resolve(
        self,
        overrides: MasterOverrides,
        surroundings: &ConfigContext<'_>,
    ) -> Result<MasterConfig, MasterError> {
        let position = self.position(overrides.node.as_deref(), surroundings.host_name)?;
        let (bind, web) = self.listening(position, &overrides)?;
        let must_log_in = overrides.web_login;
        let (node, nodes) = self.masters(position, overrides.node, (&bind, &web), surroundings.host_name);
        let root = overrides.data_dir.or(self.data_dir).unwrap_or_else(|| surroundings.data_root.to_owned());
        let monitoring = self.monitoring.of_master(overrides.ports, &node, &nodes, overrides.has_joined);
        let mut config = MasterConfig {
            data_dir: root.join(&node.name),
            node,
            nodes,
            has_joined: overrides.has_joined,
            bind,
            web,
            election: Election {
                timeout: self.cluster.election_timeout.unwrap_or(defaults::ELECTION_TIMEOUT),
                heartbeat_interval: self.cluster.election_heartbeat.unwrap_or(defaults::ELECTION_HEARTBEAT),
            },
            sync_interval: self.cluster.sync_interval.unwrap_or(defaults::SYNC_INTERVAL),
            workers: WorkersConfig {
                expect_workers: overrides.expect_workers.or(self.expect_workers).unwrap_or(defaults::EXPECT_WORKERS),
                expect_wait: overrides.expect_wait.or(self.expect_wait).filter(|wait| !wait.is_zero()),
                heartbeat_interval: self.heartbeat_interval.unwrap_or(defaults::WORKER_HEARTBEAT),
                heartbeat_liveness: self.heartbeat_liveness.unwrap_or(defaults::WORKER_LIVENESS),
            },
            strategy: self.strategy.unwrap_or_default(),
            rebalance_interval: self.rebalance_interval.unwrap_or(REBALANCE_EVERY),
            on_loss: self.on_loss.unwrap_or_default(),
            worker_timeout: self
                .worker_timeout
                .unwrap_or(defaults::WORKER_TIMEOUT.max(self.heartbeat_interval.unwrap_or_default() * 2)),
            retry_failed_workers: self.retry_failed_workers.unwrap_or(true),
            max_retries: self.max_retries.unwrap_or(defaults::MAX_RETRIES),
            resources: ResourceLimits {
                max_memory_bytes: self.max_memory_bytes,
                max_cpu_percent: self.max_cpu_percent,
                max_connections: self.max_connections.unwrap_or(defaults::MAX_CONNECTIONS),
            },
            secret: self.trust.secret,
            worker_secret: self.trust.worker_secret,
            encryption_key: self.trust.encryption_key,
            previous_encryption_key: self.trust.previous_encryption_key,
            tls: self.trust.tls,
            monitoring,
            drills: DrillsConfig {
                is_enabled: self.drills_enabled.unwrap_or(false),
                is_supervised: self.drills_supervised,
            },
            retention: self.retention,
            webhooks: self.webhooks,
            kubernetes: self.kubernetes,
            logging: self.logging.with_defaults(overrides.logging),
            warnings: Vec::new(),
        };
        if must_log_in && config.web.list_accounts().is_empty() {
            return Err(MasterError::NobodyMayLogIn);
        }
        refuse_ports_taken_twice(&config)?;
        config.warnings = warnings::collect(&config, self.bind_port, self.worker_timeout.is_some());
        let alone = overrides.web_auth.as_ref();
        config.warnings.extend(alone.and_then(|alone| warnings::of_locked_out(&self.web.users, &alone.user)));
        Ok(config)
    }

    /// Where the master at this position of the list listens.
    fn listening(
        &self,
        position: Option<usize>,
        overrides: &MasterOverrides,
    ) -> Result<(SocketBind, WebConfig), MasterError> {
        let listed = position.map(|at| &self.cluster.nodes[at]);
        let host = |typed: &Option<String>, written: &Option<String>| {
            typed.as_ref().or(written.as_ref()).map_or(defaults::HOST, String::as_str).to_owned()
        };
        let own_port = listed.and_then(|node| node.port);
        let own_web_port = listed.and_then(|node| node.web_port);
        let bind = SocketBind {
            host: host(&overrides.bind_host, &self.bind_host),
            port: overrides.bind_port.or(own_port).or(self.bind_port).unwrap_or(defaults::PORT),
        };
        let web = WebConfig {
            host: host(&overrides.web_host, &self.web.host),
            port: overrides.web_port.or(own_web_port).or(self.web.port).unwrap_or(defaults::WEB_PORT),
            display_name: overrides.web_display_name.clone(),
            class_picker: overrides.class_picker,
            build_path: overrides.build_path.clone(),
            base_path: overrides.web_base_path.as_ref().or(self.web.base_path.as_ref()).cloned().unwrap_or_default(),
            users: overrides.web_auth.clone().map_or_else(|| self.web.users.clone(), |typed| vec![typed.into()]),
            oidc: self.web.oidc.clone(),
            trusted_proxies: self.web.trusted_proxies.clone(),
            tls: match (&overrides.tls_cert, &overrides.tls_key) {
                (None, None) => self.web.tls.clone(),
                (Some(certificate), Some(key)) => {
                    Some(WebTlsFiles { certificate: certificate.clone(), key: key.clone() })
                }
                (None, Some(_)) => return Err(MasterError::HalfTls { missing: "tls-cert" }),
                (Some(_), None) => return Err(MasterError::HalfTls { missing: "tls-key" }),
            },
        };
        Ok((bind, web))
    }

    /// This master, and all of its cluster.
    fn masters(
        &self,
        position: Option<usize>,
        name: Option<String>,
        (bind, web): (&SocketBind, &WebConfig),
        host_name: &str,
    ) -> (NodeConfig, Vec<NodeConfig>) {
        let Some(position) = position else {
            // A master that no list names.
            let host = if is_every_address(&bind.host) { host_name } else { &bind.host };
            let node = NodeConfig {
                name: name.unwrap_or_else(|| defaults::NAME.to_owned()),
                host: host.to_owned(),
                port: bind.port,
                web_port: web.port,
                priority: defaults::PRIORITY_FIRST,
            };
            return (node.clone(), vec![node]);
        };
        let port = self.bind_port.unwrap_or(defaults::PORT);
        let web_port = self.web.port.unwrap_or(defaults::WEB_PORT);
        let with_defaults = |(at, node): (usize, &RawMasterNode)| NodeConfig {
            name: node.name.clone(),
            host: node.host.clone(),
            port: node.port.unwrap_or(port),
            web_port: node.web_port.unwrap_or(web_port),
            priority: node.priority.unwrap_or(defaults::PRIORITY_FIRST - defaults::PRIORITY_STEP * at as i64),
        };
        let nodes: Vec<NodeConfig> = self.cluster.nodes.iter().enumerate().map(with_defaults).collect();
        let own = nodes[position].clone();
        if self.cluster.enabled == Some(false) { (own.clone(), vec![own]) } else { (own, nodes) }
    }

    /// Which of the masters of the file this is; `None` if it is one alone that the file does not list.
    fn position(&self, name: Option<&str>, host_name: &str) -> Result<Option<usize>, MasterError> {
        let nodes = &self.cluster.nodes;
        let is_alone = nodes.is_empty();
        let position = |wanted: &str| nodes.iter().position(|node| node.name == wanted);
        match (name, &nodes[..]) {
            (Some(name), _) if is_alone && master_name(name).is_err() => {
                Err(MasterError::BadName { name: name.to_owned() })
            }
            (_, []) => Ok(None),
            (Some(name), _) => position(name).map(Some).ok_or_else(|| {
                let known = self.names();
                MasterError::UnknownNode { name: name.to_owned(), known }
            }),
            (None, [_]) => Ok(Some(0)),
            (None, _) => {
                let first_label = host_name.split('.').next().unwrap_or(host_name);
                let position = position(host_name).or_else(|| position(first_label));
                match position {
                    None if self.cluster.enabled == Some(false) => Ok(None),
                    None => Err(MasterError::NodeNotNamed { known: self.names() }),
                    Some(position) => Ok(Some(position)),
                }
            }
        }
    }
}

fn refuse_ports_taken_twice(config: &MasterConfig) -> Result<(), MasterError> {
    let every = defaults::HOST;
    let MonitoringConfig { metrics_enabled, metrics_port, is_metrics_port_optional, health_check_port } =
        config.monitoring;
    let taken = [
        ("masters and workers", config.bind.host.as_str(), Some(config.bind.port)),
        ("the web UI", config.web.host.as_str(), Some(config.web.port)),
        ("metrics", every, (metrics_enabled && !is_metrics_port_optional).then_some(metrics_port)),
        ("health checks", every, health_check_port),
    ];
    for (index, (second, host, port)) in taken.iter().enumerate() {
        let Some(port) = port.filter(|port| *port > 0) else { continue };
        let meets = |other: &str| other == *host || is_every_address(other) || is_every_address(host);
        let first = taken[..index].iter().find(|(_, other, taken)| *taken == Some(port) && meets(other));
        if let Some((first, ..)) = first {
            return Err(MasterError::PortTakenTwice { port, first, second });
        }
    }
    Ok(())
}

impl RawMonitoring {
    /// Masters on different hosts serve metrics by default. A port that was not explicitly requested must not prevent
    /// this master, or another one on its host, from starting.
    fn of_master(
        self,
        ports: ObservedPorts,
        own: &NodeConfig,
        nodes: &[NodeConfig],
        has_joined: bool,
    ) -> MonitoringConfig {
        let is_unset = self.metrics_enabled.is_none() && ports.metrics.is_none();
        let asked = self.with_defaults(ports);
        let (local, remote): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| is_same_host(&node.host, &own.host));
        let is_taken = local.iter().any(|node| [node.port, node.web_port].contains(&asked.metrics_port));
        let has_other_hosts = !remote.is_empty() || has_joined && !is_loopback(&own.host);
        let is_default = is_unset && has_other_hosts && !is_taken;
        MonitoringConfig {
            metrics_enabled: asked.metrics_enabled || is_default,
            is_metrics_port_optional: is_default,
            ..asked
        }
    }

    /// A master on the same host may have the port of a worker's file, or the default one.
    pub(crate) fn of_worker(self, ports: ObservedPorts) -> MonitoringConfig {
        let is_metrics_port_optional = ports.metrics.is_none_or(|port| port == defaults::METRICS_PORT);
        MonitoringConfig { is_metrics_port_optional, ..self.with_defaults(ports) }
    }

    /// What was asked for.
    fn with_defaults(self, ports: ObservedPorts) -> MonitoringConfig {
        MonitoringConfig {
            metrics_enabled: ports.metrics.is_some() || self.metrics_enabled.unwrap_or(false),
            metrics_port: ports.metrics.or(self.metrics_port).unwrap_or(defaults::METRICS_PORT),
            is_metrics_port_optional: false,
            health_check_port: ports.health_checks.or(self.health_check_port),
        }
    }
}

impl RawLogging {
    /// The effective settings: the command line overrides the file, and defaults fill the rest.
    pub(crate) fn with_defaults(self, overrides: LoggingOverrides) -> LoggingConfig {
        LoggingConfig {
            level: overrides.level.or(self.level).unwrap_or_default(),
            format: overrides.format.or(self.format).unwrap_or_default(),
            file: overrides.file.or(self.file),
            max_bytes: self.max_bytes,
            backups: self.backups.unwrap_or(defaults::LOG_BACKUPS),
        }
    }
}
