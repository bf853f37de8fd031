//! Masters and workers as processes on loopback, for tests that take them away in mid-run.

use std::cell::RefCell;
use std::fmt::Write as _;
use std::fs;
use std::net::{TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::rc::Rc;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use nix::sys::signal::Signal;
use serde_json::Value;
use tempfile::TempDir;

use super::akrida::program;
use super::network::Network;
use super::raw_http::{self, Reply};
use super::tls_http::TlsClient;

mod members;
mod node;
mod options;
pub mod run;
mod service;
pub mod strangers;

use node::Node;
pub use options::{Options, SECRET};
use options::{masters_file, worker_file};

/// No test waits longer for a cluster to get somewhere.
const PATIENCE: Duration = Duration::from_secs(60);

/// Between two looks.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Masters that share a configuration file, and workers.
#[derive(Debug)]
pub struct Cluster {
    directory: TempDir,
    masters: Vec<Node>,
    workers: Vec<Node>,
    arguments: Vec<String>,
    /// Where each master runs, if not beside the test.
    network: Option<Rc<Network>>,
    login: Option<String>,
    https: Option<PathBuf>,
}

impl Cluster {
    /// Three masters that have elected a leader, and these workers, all of them registered.
    pub fn with_workers(workers: &[&str]) -> Self {
        Self::start(&Options::default(), workers)
    }

    /// The same with other options.
    pub fn start(options: &Options, workers: &[&str]) -> Self {
        let directory = tempfile::Builder::new().prefix("akrida-cluster-").tempdir().expect("a temporary folder");
        let ports = free_ports(options.masters * 4 + workers.len() * 2);
        let (link_ports, others) = ports.split_at(options.masters);
        let (web_ports, watch_ports) = others.split_at(options.masters);
        let mut watch_ports = watch_ports.chunks(2);
        fs::write(directory.path().join("masters.yml"), masters_file(options, link_ports, web_ports)).expect("a file");
        for worker in workers {
            let text = worker_file(worker, options, link_ports);
            fs::write(directory.path().join(format!("{worker}.yml")), text).expect("a file");
        }
        let mut node = |name: &str, host: String, web_port| {
            let of_it = options.variables.iter().filter(|[node, ..]| node == name);
            let mut node = Node::new(name, host, web_port, watch_ports.next().expect("enough ports"));
            node.variables = of_it.map(|[_, variable, value]| (variable.clone(), value.clone())).collect();
            node
        };
        let master =
            |(number, port): (usize, &u16)| node(&format!("master-{}", number + 1), options.host(number), *port);
        let masters = web_ports.iter().enumerate().map(master).collect();
        let workers_to_be = workers.iter().map(|name| node(name, "127.0.0.1".to_owned(), 0)).collect();
        let (mut arguments, network) = (options.arguments.clone(), options.network.clone());
        if options.people.is_empty() {
            arguments.extend(options.login.iter().map(|login| format!("--web-auth={login}")));
        }
        if let Some(directory) = &options.https {
            let directory = directory.display();
            arguments
                .extend([format!("--tls-cert={directory}/server.pem"), format!("--tls-key={directory}/server.key")]);
        }
        let (login, https) = (options.login.clone(), options.https.clone());
        let mut cluster = Self { directory, masters, workers: workers_to_be, arguments, network, login, https };
        (0..cluster.masters.len()).for_each(|master| cluster.start_master(master));
        cluster.leader();
        (0..workers.len()).for_each(|worker| cluster.start_worker(worker));
        cluster.await_workers(workers.len());
        cluster
    }

    /// The directory of all files.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Starts a master that does not run.
    pub fn start_master(&mut self, master: usize) {
        let config = self.config_of(master);
        let node = &mut self.masters[master];
        let name = node.name.clone();
        let mut arguments = ["--config", &config, "--node", &name].map(str::to_owned).to_vec();
        arguments.extend(self.arguments.iter().map(|argument| argument.replace("{}", &name)));
        let arguments: Vec<_> = arguments.iter().map(String::as_str).collect();
        let directory = self.directory.path();
        match &self.network {
            Some(network) => network.within(master, || node.start(directory, &arguments)),
            None => node.start(directory, &arguments),
        }
    }

    /// Starts a worker that does not run.
    pub fn start_worker(&mut self, worker: usize) {
        let node = &mut self.workers[worker];
        node.start(self.directory.path(), &["--config", &format!("{}.yml", node.name)]);
    }

    /// Kills a master at once.
    pub fn kill_master(&mut self, master: usize) {
        self.masters[master].kill();
    }

    /// Kills a worker at once.
    pub fn kill_worker(&mut self, worker: usize) {
        self.workers[worker].kill();
    }

    /// Asks a master to end, and waits until it has.
    pub fn end_master(&mut self, master: usize) -> Option<i32> {
        self.masters[master].end()
    }

    /// Waits until a master has ended by itself.
    pub fn await_master(&mut self, master: usize) -> Option<i32> {
        self.masters[master].wait()
    }

    /// Waits until a worker has ended by itself.
    pub fn await_worker(&mut self, worker: usize) -> Option<i32> {
        self.workers[worker].wait()
    }

    /// Asks a worker to end, and waits until it has.
    pub fn end_worker(&mut self, worker: usize) -> Option<i32> {
        self.workers[worker].end()
    }

    /// The process of a master that runs.
    pub fn pid(&self, master: usize) -> u32 {
        self.masters[master].child.as_ref().expect("a process that runs").id()
    }

    /// Waits until masters have ended by themselves, and says which and how.
    pub fn await_some_end(&mut self) -> Vec<(usize, Option<i32>)> {
        let since = Instant::now();
        while since.elapsed() < PATIENCE {
            let ended = self.masters.iter_mut().enumerate().filter_map(|(master, node)| {
                let status = node.child.as_mut()?.try_wait().expect("a child of ours")?;
                node.child = None;
                Some((master, status.code()))
            });
            let ended: Vec<_> = ended.collect();
            if !ended.is_empty() {
                return ended;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        panic!("waited in vain for the end of a master\n{}", self.logs());
    }

    /// Starts all masters that do not run, also those that have ended by themselves.
    pub fn start_all_masters(&mut self) {
        for master in 0..self.masters.len() {
            let child = self.masters[master].child.as_mut();
            if child.is_some_and(|child| child.try_wait().expect("a child of ours").is_some()) {
                self.masters[master].child = None;
            }
            if self.masters[master].child.is_none() {
                self.start_master(master);
            }
        }
    }

    /// Freezes a master.
    pub fn pause_master(&self, master: usize) {
        self.masters[master].signal(Signal::SIGSTOP);
    }

    /// Lets a frozen master go on.
    pub fn resume_master(&self, master: usize) {
        self.masters[master].signal(Signal::SIGCONT);
    }

    /// Tells a master to open its log file again.
    pub fn hang_up_master(&self, master: usize) {
        self.masters[master].signal(Signal::SIGHUP);
    }

    /// Freezes a worker.
    pub fn pause_worker(&self, worker: usize) {
        self.workers[worker].signal(Signal::SIGSTOP);
    }

    /// Lets a frozen worker go on.
    pub fn resume_worker(&self, worker: usize) {
        self.workers[worker].signal(Signal::SIGCONT);
    }

    /// Deletes the data of a master that does not run.
    pub fn wipe_master(&mut self, master: usize) {
        fs::remove_dir_all(self.directory.path().join("data").join(&self.masters[master].name)).expect("its data");
    }

    /// Waits until a master says that it leads, and says which.
    pub fn leader(&self) -> usize {
        self.leader_other_than(None)
    }

    /// Waits until another master than this one leads.
    pub fn leader_other_than(&self, old: Option<usize>) -> usize {
        self.await_that("a leader", || {
            (0..self.masters.len()).find(|master| Some(*master) != old && self.leads(*master))
        })
    }

    fn leads(&self, master: usize) -> bool {
        self.try_get(master, "/leader").is_some_and(|reply| reply.status == 200)
    }

    /// Waits until so many workers are there and alive.
    pub fn await_workers(&self, count: usize) {
        self.await_that("workers", || {
            let status = self.status()?;
            let workers = status["workers"].as_array()?;
            let present = workers.iter().filter(|worker| worker["state"] != "missing").count();
            (present == count).then_some(())
        });
    }

    /// Waits until something is so.
    ///
    /// # Panics
    /// When it never is; shows the logs.
    pub fn await_that<T>(&self, what: &str, look: impl Fn() -> Option<T>) -> T {
        let since = Instant::now();
        while since.elapsed() < PATIENCE {
            if let Some(found) = look() {
                return found;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        panic!("waited in vain for {what}\n{}", self.logs());
    }

    /// What the cluster says of itself.
    pub fn status(&self) -> Option<Value> {
        let reply = (0..self.masters.len()).find_map(|master| self.try_get(master, "/api/v1/cluster"))?;
        (reply.status == 200).then(|| reply.json())
    }

    /// The answer of a master that runs.
    pub fn try_get(&self, master: usize, path: &str) -> Option<Reply> {
        let node = &self.masters[master];
        node.child.as_ref()?;
        let login = self.login.as_ref().map(|login| format!("Basic {}", BASE64_STANDARD.encode(login)));
        let headers: Vec<_> = login.iter().map(|login| ("authorization", login.as_str())).collect();
        match &self.https {
            Some(directory) => {
                TlsClient::new(node.web_port, &directory.join("ca.pem")).send("GET", path, &headers, b"").ok()
            }
            None => raw_http::send(&self.url(master), "GET", path, &headers, b"").ok(),
        }
    }

    /// The base address of a master.
    pub fn url(&self, master: usize) -> String {
        self.masters[master].url()
    }

    /// The base addresses at which a master can be configured to serve metrics and health checks.
    pub fn watched_master(&self, master: usize) -> [String; 2] {
        self.masters[master].watched()
    }

    /// The same of a worker.
    pub fn watched_worker(&self, worker: usize) -> [String; 2] {
        self.workers[worker].watched()
    }

    /// All masters as the command line takes them.
    pub fn addresses(&self) -> String {
        let scheme = if self.https.is_some() { "https://" } else { "" };
        let addresses = self.masters.iter().map(|master| format!("{scheme}{}:{}", master.host, master.web_port));
        addresses.collect::<Vec<_>>().join(",")
    }

    /// The program with these arguments, in the directory of the cluster.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = program();
        command.current_dir(self.directory.path()).args(arguments);
        command.envs(self.login.iter().map(|login| ("AKRIDA_WEB_AUTH", login)));
        command.envs(self.https.iter().map(|directory| ("AKRIDA_MASTERS_CA", directory.join("ca.pem"))));
        command
    }

    /// Waits until all masters that run have applied the same, and says how much; their states must be equal.
    pub fn agreed_state(&self) -> String {
        let running = (0..self.masters.len()).filter(|master| self.masters[*master].child.is_some());
        let running: Vec<_> = running.collect();
        self.await_that("equal states", || {
            let states = running.iter().map(|master| {
                let reply = self.try_get(*master, "/api/v1/cluster/digest")?.json();
                Some((reply["applied"].as_u64()?, reply["digest"].as_str()?.to_owned()))
            });
            let states = states.collect::<Option<Vec<_>>>()?;
            let (applied, digest) = states.first()?.clone();
            if states.iter().any(|(other, _)| *other != applied) {
                return None;
            }
            let equal = states.iter().all(|(_, other)| *other == digest);
            assert!(equal, "masters that applied the same have different states: {states:?}");
            Some(digest)
        })
    }

    /// The last lines of all logs.
    pub fn logs(&self) -> String {
        let mut all = String::new();
        for node in self.masters.iter().chain(&self.workers) {
            let text = fs::read_to_string(node.log_file(self.directory.path())).unwrap_or_default();
            let lines: Vec<_> = text.lines().collect();
            let last = &lines[lines.len().saturating_sub(40)..];
            let _ = writeln!(all, "== {}\n{}", node.name, last.join("\n"));
        }
        all
    }

    /// The whole log of a worker.
    pub fn worker_log(&self, worker: usize) -> String {
        fs::read_to_string(self.workers[worker].log_file(self.directory.path())).unwrap_or_default()
    }

    /// The whole log of a master.
    pub fn master_log(&self, master: usize) -> String {
        fs::read_to_string(self.masters[master].log_file(self.directory.path())).unwrap_or_default()
    }
}

/// Ports that nobody listens on. No other test gets them before this one ends: a master that is killed finds its own free
/// when it starts again.
pub fn free_ports(count: usize) -> Vec<u16> {
    let free = |_| {
        // Below those that the system gives to connections, which others make meanwhile.
        let address = ("127.0.0.1", fastrand::u16(10_000..32_000));
        // No server here speaks UDP, so whoever has that port has the one of TCP, too, also while no server has it.
        let keeper = UdpSocket::bind(address).ok()?;
        TcpListener::bind(address).is_ok().then_some(keeper)
    };
    let keepers: Vec<_> = (0..count).map(|_| (0..).find_map(free).expect("a free port")).collect();
    let ports = keepers.iter().map(|keeper| keeper.local_addr().expect("an address").port()).collect();
    KEEPERS.with_borrow_mut(|all| all.extend(keepers));
    ports
}

thread_local! {
    /// What keeps the ports of the test that runs on this thread.
    static KEEPERS: RefCell<Vec<UdpSocket>> = const { RefCell::new(Vec::new()) };
}

#[test]
fn ports_are_kept_for_the_test_that_has_taken_them() {
    let is_kept = |port: &u16| UdpSocket::bind(("127.0.0.1", *port)).is_err();
    assert!(free_ports(3).iter().all(is_kept));
}
