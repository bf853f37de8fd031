//! Runs Nginx or HAProxy with its shipped configuration in front of the local cluster.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use akrida_api::masters::Trust;
use akrida_api::{MasterUrl, paths};
use akrida_client::http_client;
use akrida_tls::master_client;
use anyhow::{Context, anyhow, bail, ensure};
use tokio::time::{Instant, sleep};

use super::cluster::{LocalCluster, Process, free_ports};
use super::shipped_balancer::{BalancerKind, adapt, without_haproxy_user, write_nginx_main};

const START_WAIT: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A load balancer that ends when this is dropped.
pub(super) struct LocalBalancer {
    pub(super) url: MasterUrl,
    _process: Process,
}

/// Where a balancer's program is. Debian keeps servers outside the search path of ordinary users.
pub(super) fn find_program(kind: BalancerKind) -> anyhow::Result<PathBuf> {
    let name = kind.as_str();
    let works =
        |program: &PathBuf| Command::new(program).arg("-v").output().is_ok_and(|output| output.status.success());
    let found = [PathBuf::from(name), Path::new("/usr/sbin").join(name)].into_iter().find(works);
    found.with_context(|| format!("--balancer {name}: {name} is not installed"))
}

impl LocalBalancer {
    pub(super) async fn start(kind: BalancerKind, cluster: &LocalCluster) -> anyhow::Result<Self> {
        let (directory, masters) = (cluster.directory(), cluster.masters());
        let addresses = Vec::from_iter(masters.iter().map(ToString::to_string));
        let addresses = addresses.try_into().map_err(|_| anyhow!("the shipped configurations have three masters"))?;
        let ports = free_ports(3)?;
        let text = adapt(kind, directory, &addresses, [ports[0], ports[1], ports[2]]);
        make_certificate(directory)?;
        let root = directory.to_string_lossy();
        // Each is a single process, so that a kill leaves none behind.
        let arguments = match kind {
            BalancerKind::Nginx => {
                fs::write(directory.join("locust-lb.conf"), text)?;
                fs::write(directory.join("nginx.conf"), write_nginx_main("master_process off;\nerror_log stderr;"))?;
                vec!["-p", &root, "-c", "nginx.conf"]
            }
            BalancerKind::Haproxy => {
                fs::write(directory.join("haproxy.cfg"), without_haproxy_user(&text))?;
                vec!["-db", "-f", "haproxy.cfg"]
            }
        };
        let process = Process::start(find_program(kind)?, directory, kind.as_str(), &arguments)?;
        let url: MasterUrl = format!("https://127.0.0.1:{}", ports[1]).parse().map_err(anyhow::Error::msg)?;
        let trust = Trust(master_client::of_client(&[&directory.join("server.pem")])?);
        let url = url.with_trust(trust).or_with(masters.first().and_then(MasterUrl::authorization));
        let (client, since) = (http_client(url.trust(), url.authorization(), Some(START_WAIT)), Instant::now());
        while !client.get(url.url(paths::SESSION)).send().await.is_ok_and(|response| response.status().is_success()) {
            if process.has_ended() || since.elapsed() > START_WAIT {
                bail!("{} did not start\n{}", kind.as_str(), process.read_log_tail());
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(Self { url, _process: process })
    }
}

fn make_certificate(directory: &Path) -> anyhow::Result<()> {
    let arguments = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 365 -subj /CN=localhost \
                     -addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.pem";
    let mut openssl = Command::new("openssl");
    let output = openssl.current_dir(directory).args(arguments.split_whitespace()).stdin(Stdio::null()).output();
    let output = output.context("--balancer needs openssl, to make a certificate")?;
    ensure!(output.status.success(), "openssl made no certificate: {}", String::from_utf8_lossy(&output.stderr));
    let both = [fs::read(directory.join("server.pem"))?, fs::read(directory.join("server.key"))?];
    Ok(fs::write(directory.join("both.pem"), both.concat())?)
}
