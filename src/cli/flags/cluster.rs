//! The flags of masters and workers.

use std::path::PathBuf;
use std::time::Duration;

use akrida_config::base_path;
use akrida_config::credentials::Credentials;
use akrida_config::network::{self, HostAndPort};
use akrida_config::written::{worker_name, worker_tag};
use clap::builder::NonEmptyStringValueParser;

use crate::cli::{duration, values};

const WEB_UI: &str = "Web UI";

/// Masters and workers.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Cluster")]
pub struct ClusterFlags {
    /// Run as a master, to which workers connect
    #[arg(long)]
    pub master: bool,
    /// Run as a worker, which connects to the masters
    #[arg(long)]
    pub worker: bool,
    /// Master: its name in the configuration [default: the only one, or the one named like this machine]
    #[arg(long, value_name = "NAME")]
    pub node: Option<String>,
    /// Master: address to listen on for masters and workers [default: 0.0.0.0]
    #[arg(long, value_name = "IP", value_parser = network::listen_host)]
    pub master_bind_host: Option<String>,
    /// Master: port to listen on for masters and workers; 0 picks a free one [default: 5557]
    #[arg(long, value_name = "PORT", value_parser = values::port, allow_negative_numbers = true)]
    pub master_bind_port: Option<u16>,
    /// Master: number of workers to wait for before a headless or autostart run [default: 1]
    #[arg(long, value_name = "N", value_parser = values::expected_workers, allow_negative_numbers = true)]
    pub expect_workers: Option<u64>,
    /// Master: how long to wait for them; 0 for no limit [default: 0]
    #[arg(long, value_name = "SPAN", value_parser = duration::parse, allow_negative_numbers = true)]
    pub expect_workers_max_wait: Option<Duration>,
    /// Address that the web UI listens on [default: 0.0.0.0]
    #[arg(long, value_name = "IP", value_parser = network::listen_host, help_heading = WEB_UI)]
    pub web_host: Option<String>,
    /// Port of the web UI; 0 picks a free one [default: 8089]
    #[arg(short = 'P', long, value_name = "PORT", value_parser = values::port, allow_negative_numbers = true, help_heading = WEB_UI)]
    pub web_port: Option<u16>,
    /// URL of the web UI to print [default: its listen address]
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new(), help_heading = WEB_UI)]
    pub web_host_display_name: Option<String>,
    /// Path prefix of the web UI, such as /locust
    #[arg(long, value_name = "PATH", value_parser = base_path::base_path, help_heading = WEB_UI)]
    pub web_base_path: Option<String>,
    /// Accepted for compatibility with Locust; always on
    #[arg(long, hide = true)]
    pub enable_rebalancing: bool,
    /// Let Locust's web UI and /swarm choose the user classes that run
    #[arg(long, help_heading = WEB_UI)]
    pub class_picker: bool,
    /// Directory of another front end, such as Locust's, to be served in place of the web UI
    #[arg(long, value_name = "DIR", help_heading = WEB_UI)]
    pub build_path: Option<PathBuf>,
    /// TLS certificate (PEM) of the web UI; reloaded when it changes
    #[arg(long, value_name = "FILE", help_heading = WEB_UI)]
    pub tls_cert: Option<PathBuf>,
    /// Private key (PEM) of --tls-cert
    #[arg(long, value_name = "FILE", help_heading = WEB_UI)]
    pub tls_key: Option<PathBuf>,
    /// Require authentication: refuse to start without a user in --web-auth or the configuration
    #[arg(long, help_heading = WEB_UI)]
    pub web_login: bool,
    /// The only credentials of the web UI; prefer AKRIDA_WEB_AUTH, since other users can read command lines
    #[arg(long, value_name = "USER:PASSWORD", value_parser = Credentials::parse, help_heading = WEB_UI)]
    pub web_auth: Option<Credentials>,
    /// Parent of the master's data directory, which has the master's name [default: /var/lib/akrida, or ./akrida-data if
    /// that cannot be written; for a run on this machine none, so that its runs are not stored]
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// Serve /metrics on this port, on all addresses
    #[arg(long, value_name = "PORT", value_parser = values::remote_port, allow_negative_numbers = true)]
    pub metrics_port: Option<u16>,
    /// Serve /health and /ready on this port, on all addresses
    #[arg(long, value_name = "PORT", value_parser = values::remote_port, allow_negative_numbers = true)]
    pub health_check_port: Option<u16>,
    /// Worker: address of a master; comma-separated or repeated for several [default: 127.0.0.1]
    #[arg(long, value_name = "HOST[:PORT]", value_delimiter = ',', action = clap::ArgAction::Append)]
    pub master_host: Vec<HostAndPort>,
    /// Worker: port of the masters without one of their own [default: 5557]
    #[arg(long, value_name = "PORT", value_parser = values::remote_port, allow_negative_numbers = true)]
    pub master_port: Option<u16>,
    /// Worker: its name [default: host name and process id]
    #[arg(long, value_name = "NAME", value_parser = worker_name)]
    pub node_id: Option<String>,
    /// Worker: address to listen on for Locust workers, which run the users of locustfiles, such as 0.0.0.0:5557
    #[arg(long, value_name = "HOST:PORT", value_parser = values::listen_address)]
    pub listen: Option<String>,
    /// Worker: its tags, such as zone:a
    #[arg(long, value_name = "TAG", num_args = 1.., value_delimiter = ',', value_parser = worker_tag)]
    pub worker_tags: Vec<String>,
    /// Worker with -f -: install the requirements.txt or pyproject.toml of a project into a cached environment
    #[arg(long)]
    pub install_requirements: bool,
}
