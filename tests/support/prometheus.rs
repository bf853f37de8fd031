//! A real Prometheus with the shipped files, which scrapes a cluster on this host.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use serde_json::Value;
use tempfile::TempDir;

use super::cluster::free_ports;
use super::raw_http::send;
use super::waiting::{ATTEMPTS, eventually, gets_to};

/// A running Prometheus.
#[derive(Debug)]
pub struct Prometheus {
    _directory: TempDir,
    port: u16,
    process: Child,
}

/// Whom it asks, instead of those that the shipped files name.
#[derive(Clone, Debug, Default)]
pub struct Scraped {
    pub masters: Vec<String>,
    pub workers: Vec<String>,
    pub balancers: Vec<String>,
}

/// The directory of the shipped files.
pub fn shipped() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("monitoring")
}

impl Prometheus {
    /// Starts it with the shipped files. They are as they are but for the hosts, and for how long things take.
    ///
    /// # Panics
    /// With what it said if it does not start.
    pub fn start(scraped: &Scraped) -> Self {
        let directory = tempfile::Builder::new().prefix("prometheus-").tempdir().expect("a temporary folder");
        configure(directory.path(), scraped);
        for _ in 0..ATTEMPTS {
            let port = free_ports(1)[0];
            let log = File::create(directory.path().join("output.log")).expect("a file");
            let mut command = Command::new("prometheus");
            command.args(["--config.file=prometheus.yml", "--storage.tsdb.path=data"]);
            command.arg(format!("--web.listen-address=127.0.0.1:{port}")).current_dir(directory.path());
            let process = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn();
            let mut process = process.expect("prometheus is there; scripts/install-test-tools.sh installs it");
            let url = format!("http://127.0.0.1:{port}");
            // It listens before it answers queries.
            let is_ready = || send(&url, "GET", "/-/ready", &[], b"").is_ok_and(|answer| answer.status == 200);
            if gets_to(&mut process, is_ready) {
                return Self { _directory: directory, port, process };
            }
            let _ = process.kill();
            let _ = process.wait();
        }
        panic!("Prometheus does not start: {:?}", fs::read_to_string(directory.path().join("output.log")));
    }

    /// What an expression comes to now: each series with its labels and value.
    pub fn query(&self, expression: &str) -> Vec<(Value, f64)> {
        let answer = self.get("query", &["--data-urlencode", &format!("query={expression}")]);
        assert_eq!(answer["status"], "success", "{expression}: {answer}");
        let result = answer["data"]["result"].as_array().expect("a vector");
        let value = |series: &Value| series["value"][1].as_str().expect("a value").parse().expect("a number");
        result.iter().map(|series| (series["metric"].clone(), value(series))).collect()
    }

    /// The one value of an expression; `None` if it comes to nothing.
    pub fn value(&self, expression: &str) -> Option<f64> {
        let result = self.query(expression);
        assert!(result.len() <= 1, "{expression}: {result:?}");
        result.first().map(|(_, value)| *value)
    }

    /// Waits until an expression has a value that is as wanted.
    ///
    /// # Panics
    /// When it never has.
    pub fn await_value(&self, expression: &str, is_wanted: impl Fn(f64) -> bool) -> f64 {
        let mut last = None;
        let is_there = eventually(|| {
            last = self.value(expression);
            last.is_some_and(&is_wanted)
        });
        assert!(is_there, "{expression} is {last:?}; targets: {:#}", self.get("targets", &[])["data"]["activeTargets"]);
        last.expect("it is as wanted")
    }

    fn get(&self, path: &str, arguments: &[&str]) -> Value {
        let url = format!("http://127.0.0.1:{}/api/v1/{path}", self.port);
        let output = Command::new("curl").args(["--silent", "--get", &url]).args(arguments).output();
        let output = output.expect("curl is there; scripts/install-test-tools.sh installs it");
        serde_json::from_slice(&output.stdout).unwrap_or(Value::Null)
    }
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn configure(directory: &Path, scraped: &Scraped) {
    let read = |name: &str| fs::read_to_string(shipped().join(name)).expect("a shipped file");
    let write = |name: &str, text: &str| fs::write(directory.join(name), text).expect("a file");
    let mut config = read("prometheus.yml");
    for (number, master) in scraped.masters.iter().enumerate() {
        let named = format!("\"master-{}:9090\"", number + 1);
        assert!(config.contains(&named), "{named} is not in the shipped file");
        config = config.replace(&named, &format!("\"{master}\""));
    }
    for interval in ["scrape_interval: 15s", "scrape_interval: 10s", "evaluation_interval: 15s"] {
        assert!(config.contains(interval), "{interval} is not in the shipped file");
        config = config.replace(interval, &interval.replace("15s", "500ms").replace("10s", "500ms"));
    }
    write("prometheus.yml", &config);
    let rules = read("locust_rules.yml");
    let quick = |line: &str| if line.trim_start().starts_with("for: ") { "        for: 1s" } else { line }.to_owned();
    write("locust_rules.yml", &rules.lines().map(|line| quick(line) + "\n").collect::<String>());
    write("locust_recording_rules.yml", &read("locust_recording_rules.yml"));
    fs::create_dir(directory.join("targets")).expect("a folder");
    let targets = |addresses: &[String]| format!("- targets: {addresses:?}\n");
    write("targets/workers.yml", &targets(&scraped.workers));
    write("targets/balancers.yml", &targets(&scraped.balancers));
}
