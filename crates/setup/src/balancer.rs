//! `akrida cluster balancer`: the shipped configurations of nginx and HAProxy, filled in.

use std::fs;
use std::path::{self, Path, PathBuf};

use akrida_api::enrollment::Joined;
use akrida_enrollment::MASTERS_NAME;
use akrida_enrollment::client::renew;
use akrida_enrollment::identity::write_atomically;
use akrida_enrollment::token::Token;
use akrida_os::stdio::print_to_stderr;
use akrida_os::transient_error::TransientError;
use akrida_state::enrollment::NodeRole;
use anyhow::{Context, bail};

use crate::enroll::{Applicant, Application};
use crate::machine::{Machine, has_unit, replace_keeping, run, set_mode};

/// The name that stands in the shipped files.
const SHIPPED_HOST: &str = "locust.company.com";

/// Begins a file that may be replaced without keeping it.
const HEADER: &str =
    "# Written by 'akrida cluster balancer'. Run that again with --install when the masters have changed.\n";

/// Beside a balancer's certificate: the host, certificate and key that the operator has given instead.
const OWN_CERTIFICATE: &str = "own-certificate.json";

/// A load balancer with a shipped configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BalancerKind {
    /// `nginx/locust-lb.conf`.
    Nginx,
    /// `haproxy/haproxy.cfg`.
    Haproxy,
}

/// What is filled in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Site {
    /// The host by which people reach the balancer.
    pub host: String,
    /// The host and web port of each master.
    pub masters: Vec<String>,
    /// Present if the masters speak HTTPS.
    pub masters_tls: Option<MastersTls>,
    /// Without them, the paths of the shipped file stay.
    pub certificate: Option<CertificateFiles>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MastersTls {
    pub ca: PathBuf,
    /// A name in the certificate of every master.
    pub name: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateFiles {
    pub certificate: PathBuf,
    /// HAProxy takes none: it expects the key in the certificate's file, or beside it with the suffix `.key`.
    pub key: PathBuf,
}

impl BalancerKind {
    pub const ALL: [Self; 2] = [Self::Nginx, Self::Haproxy];

    /// The name of its program.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Nginx => "nginx",
            Self::Haproxy => "haproxy",
        }
    }

    /// The shipped file.
    #[must_use]
    pub fn shipped(self) -> &'static str {
        // These are links, so that the published crate has the files.
        match self {
            Self::Nginx => include_str!("locust-lb.conf"),
            Self::Haproxy => include_str!("haproxy.cfg"),
        }
    }

    /// The shipped file for a site, without its first comment, which tells what to fill in.
    #[must_use]
    pub fn render(self, site: &Site) -> String {
        let mut text = HEADER.to_owned();
        let mut last_master = None;
        for line in self.shipped().lines().skip_while(|line| line.starts_with('#')) {
            // The line of the first master stands for all of them.
            match [("10.0.1.10:8089", "master1"), ("10.0.1.11:8089", "master2"), ("10.0.1.12:8089", "master3")]
                .iter()
                .position(|(address, name)| line.contains(address) || line.contains(&format!("server {name} ")))
            {
                Some(0) => last_master = Some(line),
                Some(_) => {}
                None => text += &format!("{}\n", self.fill_line(line, site)),
            }
            for (line, (index, master)) in last_master
                .take()
                .into_iter()
                .flat_map(|line| site.masters.iter().enumerate().map(move |one| (line, one)))
            {
                let (number, weight) = (index + 1, site.masters.len() - index);
                let line =
                    line.replace("master1", &format!("master{number}")).replace("MASTER1", &format!("MASTER{number}"));
                let line = line
                    .replace("weight=3", &format!("weight={weight}"))
                    .replace("weight 3", &format!("weight {weight}"));
                text += &format!("{}\n", line.replace("10.0.1.10:8089", master));
            }
        }
        text
    }

    fn fill_line(self, line: &str, site: &Site) -> String {
        let mut line = line.replace(SHIPPED_HOST, &site.host);
        if let Some(CertificateFiles { certificate, key }) = &site.certificate {
            line = line.replace("/etc/ssl/certs/locust.crt", &self.quote(certificate));
            line = line.replace("/etc/ssl/private/locust.key", &self.quote(key));
            line = line.replace("/etc/ssl/private/locust.pem", &self.quote(certificate));
        }
        let Some(MastersTls { ca, name }) = &site.masters_tls else { return line };
        let ca = self.quote(ca);
        if line.contains("# default-server ssl") {
            format!("    default-server ssl verify required ca-file {ca} verifyhost {name}")
        } else if line.trim_start().starts_with("proxy_http_version") {
            format!(
                "    proxy_ssl_verify on;\n    proxy_ssl_trusted_certificate {ca};\n    proxy_ssl_name {name};\n    \
                 proxy_hide_header Strict-Transport-Security;\n\n{line}"
            )
        } else {
            line.replace("http://locust_masters", "https://locust_masters")
        }
    }

    fn quote(self, path: &Path) -> String {
        let escaped = path.to_string_lossy().replace('\\', r"\\").replace('"', "\\\"");
        format!("\"{}\"", if self == Self::Haproxy { escaped.replace('$', r"\$") } else { escaped })
    }

    /// Puts a configuration where the program's package expects it, and reloads the service. One that the program refuses
    /// is taken back.
    ///
    /// # Errors
    /// When the program is not installed, or refuses the file.
    pub fn install(self, text: &str) -> anyhow::Result<()> {
        let (program, path) = (self.as_str(), self.installed_file()?);
        let (file, old) = (Path::new(path), fs::read_to_string(path).ok());
        if old.as_ref().is_some_and(|old| old.starts_with(HEADER)) {
            write_atomically(file, text)
        } else {
            replace_keeping(file, text)
        }?;
        let check: &[&str] = if self == Self::Nginx { &["-t"] } else { &["-c", "-f", path] };
        let checked = run(program, check);
        match old.filter(|_| checked.is_err()) {
            Some(old) => write_atomically(file, &old)?,
            None if checked.is_err() => return fs::remove_file(file).map_err(Into::into).and(checked),
            None => {}
        }
        set_mode(file, 0o644).and(checked)?;
        if !has_unit(program) {
            print_to_stderr(&format!("{path} is written; reload {program}.\n"));
            return Ok(());
        }
        run("systemctl", &["enable", "--quiet", program])
            .and_then(|()| run("systemctl", &["reload-or-restart", program]))?;
        print_to_stderr(&format!("{path} is written, and {program} uses it.\n"));
        Ok(())
    }

    /// The file that an earlier `install` wrote, if there is one.
    #[must_use]
    pub fn find_installed(self) -> Option<&'static str> {
        self.installed_file().ok().filter(|path| fs::read_to_string(path).is_ok_and(|text| text.starts_with(HEADER)))
    }

    /// # Errors
    /// When the program is not installed.
    pub fn installed_file(self) -> anyhow::Result<&'static str> {
        let path = if self == Self::Nginx { "/etc/nginx/conf.d/locust-lb.conf" } else { "/etc/haproxy/haproxy.cfg" };
        if !Path::new(path).parent().is_some_and(Path::exists) {
            bail!("{} is not installed on this machine", self.as_str());
        }
        Ok(path)
    }
}

/// Gets this machine a certificate from the cluster's CA, and the present masters.
///
/// # Errors
/// Why the cluster refuses, or cannot be reached.
pub async fn join(
    machine: &Machine,
    master: &str,
    token: &Token,
    name: Option<&str>,
    replaces: bool,
) -> anyhow::Result<Site> {
    if token.role != NodeRole::Balancer {
        bail!("this is the token of a {}; get one with 'akrida cluster token create balancer'", token.role);
    }
    machine.check_writable(NodeRole::Balancer)?;
    let applicant = Applicant { token, name: machine.choose_name(name, NodeRole::Balancer)?, location: None, replaces };
    to_site(machine, &Application::check(machine, master, applicant).await?.submit().await?)
}

/// The same for a balancer that has joined before, at these web ports or else at those that it knows.
///
/// # Errors
/// As [`join`].
pub async fn refresh(machine: &Machine, masters: Vec<String>) -> anyhow::Result<Site> {
    to_site(machine, &ask(machine, masters, false).await?)
}

/// Tells the cluster that this balancer has the present masters.
///
/// # Errors
/// As [`join`].
pub async fn confirm(machine: &Machine) -> anyhow::Result<()> {
    ask(machine, Vec::new(), true).await.map(drop)
}

async fn ask(machine: &Machine, mut masters: Vec<String>, is_configured: bool) -> anyhow::Result<Joined> {
    let identity = machine.identity(NodeRole::Balancer);
    if masters.is_empty() {
        masters.extend(identity.read_masters().iter().map(|master| master.with_port(master.web_port)));
    }
    renew(&identity, &masters, is_configured).await.context(TransientError::new("cannot ask the cluster"))
}

/// Has later runs of the command keep the operator's own certificate, and the host that it is for.
///
/// # Errors
/// When that cannot be written.
pub fn remember_certificate(machine: &Machine, host: &str, files: &CertificateFiles) -> anyhow::Result<()> {
    let file = machine.identity(NodeRole::Balancer).directory().join(OWN_CERTIFICATE);
    let (certificate, key) = (path::absolute(&files.certificate)?, path::absolute(&files.key)?);
    write_atomically(&file, &serde_json::to_string(&(host, certificate, key))?)
}

fn to_site(machine: &Machine, joined: &Joined) -> anyhow::Result<Site> {
    let identity = machine.identity(NodeRole::Balancer);
    let file = identity.directory().join(OWN_CERTIFICATE);
    let (host, certificate, key) = match fs::read(&file) {
        Ok(bytes) => serde_json::from_slice(&bytes).with_context(|| format!("cannot read {}", file.display()))?,
        Err(_) => {
            let host = joined.balancer.clone().context("the cluster knows no host of a balancer")?;
            (host, identity.certificate_file(), identity.key_file())
        }
    };
    Ok(Site {
        host,
        masters: joined.masters.iter().map(|master| master.with_port(master.web_port)).collect(),
        masters_tls: Some(MastersTls { ca: identity.ca_file(), name: MASTERS_NAME.to_owned() }),
        certificate: Some(CertificateFiles { certificate, key }),
    })
}
