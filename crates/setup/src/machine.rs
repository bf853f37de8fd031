//! The files and the service of a node on this machine.

use std::fs::{self, DirBuilder, Permissions};
use std::net::{Ipv4Addr, TcpListener, ToSocketAddrs, UdpSocket};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

use akrida_config::master::defaults::METRICS_PORT;
use akrida_config::network::{host_name, is_every_address};
use akrida_config::written::master_name;
use akrida_enrollment::identity::{Identity, write_atomically};
use akrida_os::stdio::print_to_stderr;
use akrida_os::transient_error::TransientError;
use akrida_state::enrollment::NodeRole;
use anyhow::{Context, anyhow, bail};

use crate::config_text;

pub const CONFIG_DIRECTORY: &str = "/etc/akrida";
const STATE_DIRECTORY: &str = "/var/lib/akrida";

/// Below the state directory, beside the data directory of a master.
const IDENTITIES: &str = "tls";

/// The user and group of the shipped units.
const SERVICE_USER: &str = "akrida";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    config_directory: PathBuf,
    state_directory: PathBuf,
    /// Whether these are the directories of the shipped units.
    is_system: bool,
    host_name: String,
}

impl Machine {
    /// With a `directory`, everything goes there, and no service is touched.
    #[must_use]
    pub fn new(directory: Option<PathBuf>, host_name: &str) -> Self {
        Self {
            is_system: directory.is_none(),
            state_directory: directory
                .as_ref()
                .map_or_else(|| STATE_DIRECTORY.into(), |directory| directory.join("state")),
            config_directory: directory.unwrap_or_else(|| CONFIG_DIRECTORY.into()),
            host_name: host_name.to_owned(),
        }
    }

    #[must_use]
    pub fn config_file(&self, role: NodeRole) -> PathBuf {
        self.config_directory.join(format!("{role}.yml"))
    }

    #[must_use]
    pub fn encryption_key_file(&self) -> PathBuf {
        self.config_directory.join("encryption.key")
    }

    /// A copy of the CA's certificate that everybody may read, for browsers and clients.
    #[must_use]
    pub fn public_ca_file(&self) -> PathBuf {
        self.config_directory.join("ca.pem")
    }

    pub(crate) fn state_directory(&self) -> &Path {
        &self.state_directory
    }

    /// A balancer's is not the service's to read.
    #[must_use]
    pub fn identity(&self, role: NodeRole) -> Identity {
        Identity::new(match role {
            NodeRole::Balancer => self.config_directory.join(role.as_str()),
            NodeRole::Master | NodeRole::Worker => self.state_directory.join(IDENTITIES).join(role.as_str()),
        })
    }

    /// The name that was asked for, or else that of the machine. A worker beside a master needs one of its own.
    pub(crate) fn choose_name(&self, asked: Option<&str>, role: NodeRole) -> anyhow::Result<String> {
        let issued = |role| self.identity(role).read_issued().map(|issued| issued.claims.name);
        let name = asked.map(str::to_owned).or_else(|| issued(role)).unwrap_or_else(|| {
            let name = self.host_name.split('.').next().unwrap_or_default();
            let is_taken = NodeRole::ALL.into_iter().any(|other| issued(other).as_deref() == Some(name));
            if is_taken { format!("{name}-{role}") } else { name.to_owned() }
        });
        if master_name(&name).is_err() || [IDENTITIES, "worker-files"].contains(&name.as_str()) {
            bail!("invalid name {name:?}; give --name, of letters, digits, dots, `-` and `_`");
        }
        Ok(name)
    }

    /// Whether `init` or `join` has written the configuration of this role.
    pub(crate) fn has_joined(&self, role: NodeRole) -> bool {
        let certificate = config_text::quote_path(&self.identity(role).certificate_file());
        fs::read_to_string(self.config_file(role)).is_ok_and(|text| text.contains(certificate.trim_matches('"')))
    }

    /// Whether the service of a worker can have the default port for metrics, which a master takes too.
    pub(crate) fn has_port_for_worker_metrics(&self) -> bool {
        let is_free = || TcpListener::bind((Ipv4Addr::UNSPECIFIED, METRICS_PORT)).is_ok();
        self.is_system && !self.has_joined(NodeRole::Master) && (self.has_joined(NodeRole::Worker) || is_free())
    }

    /// Fails unless the files of a role may be written: there is no configuration, the package's example, or one of ours.
    pub(crate) fn check_writable(&self, role: NodeRole) -> anyhow::Result<()> {
        for directory in [&self.config_directory, &self.state_directory] {
            let existing = directory.ancestors().find(|parent| parent.exists()).unwrap_or(directory);
            tempfile::tempfile_in(existing).map_err(|error| {
                anyhow!("cannot write to {}: {}; use sudo, or --dir", existing.display(), error.kind())
            })?;
        }
        let file = self.config_file(role);
        if self.has_joined(role)
            || !file.exists()
            || fs::read_to_string(&file).is_ok_and(|text| config_text::is_example(&text))
        {
            return Ok(());
        }
        bail!("{} has a configuration of its own, which is not overwritten; move it away first", file.display())
    }

    pub(crate) fn create_directories(&self, role: NodeRole) -> anyhow::Result<()> {
        let create = |directory: &Path, mode| {
            let created = DirBuilder::new().recursive(true).mode(mode).create(directory);
            created.with_context(|| format!("cannot create {}", directory.display()))
        };
        if !self.config_directory.exists() {
            create(&self.config_directory, 0o755)?;
            set_mode(&self.config_directory, 0o755)?;
        }
        create(self.identity(role).directory(), 0o700)
    }

    pub(crate) fn publish_ca(&self, ca: &str) -> anyhow::Result<()> {
        write_atomically(&self.public_ca_file(), ca)?;
        set_mode(&self.public_ca_file(), 0o644)
    }

    /// Gives the service its files, and starts it. Returns whether it runs; if not, it says how to start the node.
    pub(crate) fn start(&self, role: NodeRole, restarts: bool) -> anyhow::Result<bool> {
        let (unit, file) = (format!("akrida-{role}"), self.config_file(role));
        if self.is_system && run("id", &[SERVICE_USER]).is_ok() {
            run("chown", &["-R", &format!("{SERVICE_USER}:"), STATE_DIRECTORY])?;
            let key = (role == NodeRole::Master).then(|| self.encryption_key_file());
            for secret in key.iter().chain([&file]) {
                run("chgrp", &[SERVICE_USER, &secret.to_string_lossy()])?;
                set_mode(secret, 0o640)?;
            }
        }
        if !self.is_system || !has_unit(&unit) {
            print_to_stderr(&format!("Start it with: akrida --config {}\n", config_text::quote_for_shell(&file)));
            return Ok(false);
        }
        run("systemctl", &["enable", "--quiet", &unit])?;
        let started = run("systemctl", &[if restarts { "restart" } else { "start" }, &unit]);
        started.context(TransientError::new(format!(
            "{unit} has not started; see 'journalctl -u {unit}', and repeat this command"
        )))?;
        Ok(true)
    }
}

pub(crate) fn has_unit(unit: &str) -> bool {
    Path::new("/run/systemd/system").exists() && run("systemctl", &["cat", unit]).is_ok()
}

/// Fails with what the program has said.
pub(crate) fn run(program: &str, arguments: &[&str]) -> anyhow::Result<()> {
    let output = Command::new(program).args(arguments).output().with_context(|| format!("cannot run {program}"))?;
    anyhow::ensure!(output.status.success(), "{program}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}

pub(crate) fn set_mode(file: &Path, mode: u32) -> anyhow::Result<()> {
    fs::set_permissions(file, Permissions::from_mode(mode)).with_context(|| format!("cannot change {}", file.display()))
}

/// Whether a directory has anything in it.
pub(crate) fn has_content(directory: &Path) -> bool {
    fs::read_dir(directory).is_ok_and(|mut entries| entries.next().is_some())
}

/// Writes a file. Other content that it had is kept beside it, unless that is a shipped example.
pub(crate) fn replace_keeping(file: &Path, text: &str) -> anyhow::Result<()> {
    if fs::read_to_string(file).is_ok_and(|old| old != text && !config_text::is_example(&old)) {
        let mut names = (1..).map(|number| PathBuf::from(format!("{}.old-{number}", file.display())));
        let kept = names.find(|name| !name.exists()).context("there is always a free name")?;
        fs::hard_link(file, &kept).with_context(|| format!("cannot keep {}", file.display()))?;
        print_to_stderr(&format!("The earlier {} is kept as {}.\n", file.display(), kept.display()));
    }
    write_atomically(file, text)
}

/// The host that was asked for, or else this machine's address on the route to `peer`. No packet is sent.
pub(crate) fn choose_host(asked: Option<&str>, peer: &str) -> anyhow::Result<String> {
    let host = match asked {
        Some(asked) => host_name(asked).map_err(|reason| anyhow!("--host: {reason}"))?,
        None => find_own_address(peer)?,
    };
    anyhow::ensure!(!is_every_address(&host), "--host: give the address by which other machines reach this one");
    // awc takes no such address for the name of a server.
    anyhow::ensure!(
        !host.contains(':'),
        "HTTPS cannot reach a master at the IPv6 address {host}; give --host a name for it"
    );
    Ok(host)
}

fn find_own_address(peer: &str) -> anyhow::Result<String> {
    let route = |peer: std::net::SocketAddr| {
        let socket = UdpSocket::bind(if peer.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
        socket.connect(peer).and_then(|()| socket.local_addr()).ok()
    };
    let own = peer.to_socket_addrs().with_context(|| format!("cannot resolve {peer}"))?.find_map(route);
    Ok(own.context("cannot tell the address of this machine; give it with --host")?.ip().to_string())
}
