//! Masters and workers as processes of this program on loopback, with their files in a temporary directory.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::{self, File, Permissions};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use akrida_api::MasterUrl;
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_scenario::Format;
use anyhow::{Context, bail, ensure};
use tempfile::TempDir;
use tokio::time::{Instant, sleep};

/// How long the cluster may take to come up.
const START_WAIT: Duration = Duration::from_secs(30);

/// How often the cluster is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How long a process that has ended stays so, where it is started again.
const RESTART_PAUSE: Duration = Duration::from_millis(100);

/// How often another port is tried.
const PORTS_TRIED: usize = 100;

/// Lines of a log that are shown when the cluster does not come up.
const LOG_LINES_SHOWN: usize = 5;

/// What differs between clusters.
#[derive(Clone, Copy, Debug)]
pub struct Layout {
    pub masters: usize,
    pub workers: usize,
    /// Whether the masters have an account, with a random password.
    pub has_login: bool,
    /// More settings of the masters: lines of YAML below `master`.
    pub master: &'static str,
    /// The same of the workers, below `worker`.
    pub worker: &'static str,
}

/// A cluster that ends when this is dropped.
#[derive(Debug)]
pub struct LocalCluster {
    masters: Vec<Process>,
    workers: Vec<Process>,
    web_ports: Vec<u16>,
    /// As `user:password`.
    login: Option<String>,
    directory: TempDir,
}

/// A process that ends with this.
#[derive(Debug)]
pub(crate) struct Process {
    name: String,
    program: PathBuf,
    directory: PathBuf,
    arguments: Vec<String>,
    child: Mutex<Child>,
}

/// A scenario as it travels to a cluster, for users that load this target.
pub fn scenario_for(name: &str, text: &str, target: &str) -> Bundle {
    let selection = BundleSelection { host: Some(target.to_owned()), ..BundleSelection::default() };
    Bundle {
        name: name.into(),
        kind: BundleKind::Scenario(Format::Yaml),
        text: text.into(),
        files: BTreeMap::new(),
        selection,
        large_files: [].into(),
    }
}

impl LocalCluster {
    /// Starts all of it, and waits until a leader knows the workers.
    pub async fn start(layout: Layout) -> anyhow::Result<Self> {
        Self::configure(layout)?.launch(layout).await
    }

    /// The same after `akrida cluster restore` has filled the data directory of the first master.
    pub(crate) async fn restore(layout: Layout, backup: &Path) -> anyhow::Result<Self> {
        let cluster = Self::configure(layout)?;
        let arguments =
            ["cluster", "restore", &backup.to_string_lossy(), "--config", "masters.yml", "--node", "master-1"];
        let restore = Process::start(own_program()?, cluster.directory(), "restore", &arguments)?;
        while !restore.has_ended() {
            sleep(POLL_INTERVAL).await;
        }
        ensure!(restore.child().wait()?.success(), "{}", restore.read_log_tail().trim_end());
        cluster.launch(layout).await
    }

    fn configure(layout: Layout) -> anyhow::Result<Self> {
        let directory = create_private_directory()?;
        let ports = free_ports(2 * layout.masters)?;
        let (links, webs) = ports.split_at(layout.masters);
        let login = layout.has_login.then(|| format!("drill:{:032x}", fastrand::u128(..)));
        fs::write(directory.path().join("masters.yml"), masters_file(links, webs, login.as_deref()) + layout.master)?;
        fs::write(directory.path().join("worker.yml"), worker_file(links) + layout.worker)?;
        Ok(Self { masters: Vec::new(), workers: Vec::new(), web_ports: webs.to_vec(), login, directory })
    }

    async fn launch(mut self, layout: Layout) -> anyhow::Result<Self> {
        for name in (1..=layout.masters).map(|number| format!("master-{number}")) {
            let arguments = ["--config", "masters.yml", "--node", &name];
            self.masters.push(Process::start(own_program()?, self.directory.path(), &name, &arguments)?);
        }
        for name in (1..=layout.workers).map(|number| format!("worker-{number}")) {
            let arguments = ["--config", "worker.yml", "--node-id", &name, "--processes", "1"];
            self.workers.push(Process::start(own_program()?, self.directory.path(), &name, &arguments)?);
        }
        self.await_workers().await?;
        Ok(self)
    }

    pub(crate) fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// The web ports of the masters.
    pub fn masters(&self) -> Vec<MasterUrl> {
        let login = self.login.as_ref().map(|login| format!("{login}@")).unwrap_or_default();
        self.web_ports.iter().filter_map(|port| format!("{login}127.0.0.1:{port}").parse().ok()).collect()
    }

    /// A master that leads, other than this one, if there is one now.
    pub async fn leader(&self, other_than: Option<&str>) -> Option<String> {
        let client = awc::Client::builder().timeout(Duration::from_millis(500)).finish();
        for (master, port) in
            self.masters.iter().zip(&self.web_ports).filter(|(one, _)| Some(one.name.as_str()) != other_than)
        {
            let asked = client.get(format!("http://127.0.0.1:{port}/leader")).send().await;
            if asked.is_ok_and(|answer| answer.status().is_success()) {
                return Some(master.name.clone());
            }
        }
        None
    }

    /// The address of the web pages of a master that does not lead, with its name.
    pub async fn pages(&self) -> Option<(String, String)> {
        let leader = self.leader(None).await?;
        // The last in the list has the lowest priority: leadership is not given back to it meanwhile.
        let (follower, port) = self.masters.iter().zip(&self.web_ports).rfind(|(master, _)| master.name != leader)?;
        Some((follower.name.clone(), format!("http://127.0.0.1:{port}/")))
    }

    /// Restarts each process that has exited, as a supervisor does, until the cluster is dropped.
    pub fn supervise(self: &Rc<Self>) {
        let cluster = Rc::downgrade(self);
        actix_rt::spawn(async move {
            while let Some(cluster) = cluster.upgrade() {
                for process in cluster.masters.iter().chain(&cluster.workers).filter(|process| process.has_ended()) {
                    sleep(RESTART_PAUSE).await;
                    if let Err(error) = process.start_again() {
                        tracing::error!("{error:#}");
                    }
                }
                drop(cluster);
                sleep(POLL_INTERVAL).await;
            }
        });
    }

    /// Kills a master at once.
    pub fn kill(&self, name: &str) {
        self.masters.iter().filter(|master| master.name == name).for_each(Process::kill);
    }

    async fn await_workers(&self) -> anyhow::Result<()> {
        let patience = RetryPolicy::default();
        let client = ClusterClient::new(self.masters(), patience);
        let since = Instant::now();
        while since.elapsed() < START_WAIT {
            let are_there = self.leader(None).await.is_some()
                && client.status().await.is_ok_and(|status| {
                    status.workers.iter().filter(|worker| worker.is_present()).count() == self.workers.len()
                });
            if are_there {
                return Ok(());
            }
            sleep(POLL_INTERVAL).await;
        }
        bail!("the cluster did not come up within {} s\n{}", START_WAIT.as_secs(), self.read_log_tails())
    }

    /// The last lines that each process has logged.
    pub(crate) fn read_log_tails(&self) -> String {
        self.masters.iter().chain(&self.workers).map(Process::read_log_tail).collect()
    }
}

impl Process {
    /// Starts a program, which logs to a file of its name in the directory.
    pub(crate) fn start(program: PathBuf, directory: &Path, name: &str, arguments: &[&str]) -> anyhow::Result<Self> {
        let arguments: Vec<String> = arguments.iter().map(|argument| (*argument).to_owned()).collect();
        let child = Mutex::new(spawn(&program, directory, name, &arguments)?);
        Ok(Self { name: name.to_owned(), program, directory: directory.to_owned(), arguments, child })
    }

    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.child().try_wait(), Ok(Some(_)))
    }

    /// Its name, and the last lines that it has logged.
    pub(crate) fn read_log_tail(&self) -> String {
        let log = fs::read_to_string(log_file(&self.directory, &self.name)).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        format!("{}:\n  {}\n", self.name, lines[lines.len().saturating_sub(LOG_LINES_SHOWN)..].join("\n  "))
    }

    fn start_again(&self) -> anyhow::Result<()> {
        *self.child() = spawn(&self.program, &self.directory, &self.name, &self.arguments)?;
        Ok(())
    }

    fn child(&self) -> MutexGuard<'_, Child> {
        self.child.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn kill(&self) {
        let mut child = self.child();
        // One that has ended already needs no kill.
        let _ = child.kill().and_then(|()| child.wait().map(drop));
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// A temporary directory that no other user can read.
pub(crate) fn create_private_directory() -> anyhow::Result<TempDir> {
    let created = tempfile::Builder::new().prefix("akrida-").permissions(Permissions::from_mode(0o700)).tempdir();
    created.context("cannot create a temporary directory")
}

fn own_program() -> anyhow::Result<PathBuf> {
    std::env::current_exe().context("cannot find the path of this executable")
}

fn spawn(program: &Path, directory: &Path, name: &str, arguments: &[String]) -> anyhow::Result<Child> {
    let log = File::options().create(true).append(true).open(log_file(directory, name))?;
    let mut command = command(program, directory, arguments);
    let child = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn();
    child.with_context(|| format!("{name} does not start"))
}

/// A program in a directory of its own, without the variables and files of the user who started the first one.
fn command(program: &Path, directory: &Path, arguments: &[String]) -> Command {
    let mut command = Command::new(program);
    // Without HOME, the home directory is that of the user whose process it is, with the user's `.locust.conf`.
    command.current_dir(directory).args(arguments).env_clear().env("HOME", directory);
    if let Some(path) = std::env::var_os("PATH") {
        command.env("PATH", path);
    }
    command
}

fn log_file(directory: &Path, name: &str) -> PathBuf {
    directory.join(format!("{name}.log"))
}

/// Finds unused ports. All are bound before the first is released, so that they are distinct.
pub(crate) fn free_ports(count: usize) -> anyhow::Result<Vec<u16>> {
    // Below those that the system gives to connections, which this program makes meanwhile.
    let free = || (0..PORTS_TRIED).find_map(|_| TcpListener::bind(("127.0.0.1", fastrand::u16(10_000..32_000))).ok());
    let listeners = (0..count).map(|_| free()).collect::<Option<Vec<_>>>();
    let listeners = listeners.context("no free port on loopback")?;
    listeners.iter().map(|listener| Ok(listener.local_addr()?.port())).collect()
}

fn masters_file(links: &[u16], webs: &[u16], login: Option<&str>) -> String {
    let mut text = String::from("master_cluster:\n  nodes:\n");
    for (number, (port, web_port)) in (1..).zip(links.iter().zip(webs)) {
        let priority = 100 - 10 * number;
        // Writing to a text does not fail.
        let _ = writeln!(
            text,
            "    - {{ name: master-{number}, host: 127.0.0.1, port: {port}, web_port: {web_port}, priority: {priority} }}"
        );
    }
    let login = login.map(|login| format!(", auth_credentials: \"{login}\"")).unwrap_or_default();
    format!("{text}master:\n  bind: {{ host: 127.0.0.1 }}\n  web: {{ host: 127.0.0.1{login} }}\n  data_dir: data\n")
}

fn worker_file(links: &[u16]) -> String {
    let hosts: Vec<_> = links.iter().map(|port| format!("\"127.0.0.1:{port}\"")).collect();
    format!("worker:\n  master: {{ hosts: [{}], reconnect_interval: 200ms }}\n", hosts.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_at_home_in_the_folder_of_its_cluster() {
        let directory = Path::new("/some/folder");
        let command = command(Path::new("akrida"), directory, &[]);
        let home = command.get_envs().find_map(|(name, value)| value.filter(|_| name == "HOME"));
        assert_eq!(home, Some(directory.as_os_str()));
    }
}
