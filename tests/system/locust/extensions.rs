//! What Akrida adds to locustfiles, on one machine: an arrival rate, and rows of data files.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::locustfiles::{run, with_locustfile};
use crate::support::akrida::Akrida;
use crate::support::target::Target;

/// `note` appends a line to a file that all processes share.
pub(super) const PRELUDE: &str = "
import os
import akrida, gevent
from locust import FastHttpUser, LoadTestShape, SequentialTaskSet, constant, events, task
from locust.exception import StopUser

def note(name, line):
    with open(os.path.join('NOTES', name), 'a') as file:
        file.write(f'{line}\\n')
";

/// Each task sends one request. In a closed model there would be one for each user.
pub(super) const SHOP: &str = "
class Visitor(FastHttpUser):
    weight = 3
    wait_time = constant(3600)

    def on_start(self):
        note('started', 'Visitor')

    def on_stop(self):
        note('stopped', 'Visitor')

    @task
    def home(self):
        self.client.get('/', name='Visitor')

class Buyer(FastHttpUser):
    wait_time = constant(3600)

    @task
    class Buying(SequentialTaskSet):
        @task
        def look(self):
            self.client.get('/', name='Buyer')

        @task
        def buy(self):
            self.client.get('/', name='Buyer')
            self.interrupt()
";

/// Each user takes one account, and sends one request.
pub(super) const ACCOUNTS: &str = "
accounts = akrida.data('accounts.csv', pick='unique', per='user')

class Member(FastHttpUser):
    wait_time = constant(3600)

    def on_start(self):
        self.account = accounts.next()

    def on_stop(self):
        note('stopped', self.account['id'])

    @task
    def log_in(self):
        self.client.get('/')
        note('rows', accounts.next()['id'])
";

/// A directory with a locustfile of this code, and `accounts.csv` with the ids from 0.
pub(super) fn with_code(code: &str, rows: u64) -> Akrida {
    let akrida = with_locustfile("");
    let prelude = PRELUDE.replace("NOTES", akrida.directory().to_str().unwrap());
    fs::write(akrida.directory().join("locustfile.py"), prelude + code).unwrap();
    let rows: String = (0..rows).map(|id| format!("{id};user {id}\r\n")).collect();
    fs::write(akrida.directory().join("accounts.csv"), format!("\u{feff}id;name\r\n{rows}")).unwrap();
    akrida
}

pub(super) fn notes(directory: &Path, name: &str) -> Vec<String> {
    fs::read_to_string(directory.join(name)).unwrap_or_default().lines().map(str::to_owned).collect()
}

/// The noted ids, in ascending order.
pub(super) fn ids(directory: &Path, name: &str) -> Vec<u64> {
    let mut ids: Vec<u64> = notes(directory, name).iter().map(|id| id.parse().unwrap()).collect();
    ids.sort_unstable();
    ids
}

/// Due, started and dropped.
pub(super) fn arrivals(summary: &Value) -> [u64; 3] {
    ["due", "started", "dropped"].map(|key| summary["arrivals"][key].as_u64().unwrap_or_else(|| panic!("{summary}")))
}

pub(super) fn assert_each_arrival_runs_one_task(processes: &str) {
    let (target, akrida) = (Target::start(&[]), with_code(SHOP, 0));
    let load = ["--arrival-rate", "40/s", "-u", "8", "-t", "2s", "-s", "30s", "--processes", processes];
    let ended = run(&akrida, &[&["-H", target.url()][..], &load].concat());
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert_eq!(arrivals(&ended.summary), [80, 80, 0], "{}", ended.stderr);
    assert_eq!((target.received(), ended.total("requests")), (80, 80), "{}", ended.stderr);
    let endpoints = ended.summary["endpoints"].as_array().unwrap();
    let buyers = endpoints.iter().find(|endpoint| endpoint["name"] == "Buyer").unwrap();
    assert_eq!(buyers["requests"], 20);
    let [started, stopped] = ["started", "stopped"].map(|name| notes(akrida.directory(), name).len());
    assert!(started == stopped && (1..60).contains(&started), "{started} started, {stopped} stopped");
}

pub(super) fn assert_each_row_has_one_user(processes: &str) {
    let (target, akrida) = (Target::start(&[]), with_code(ACCOUNTS, 5));
    let ended = run(&akrida, &["-H", target.url(), "-u", "8", "-r", "4", "-t", "3s", "--processes", processes]);
    assert_eq!((ended.code, target.received()), (Some(0), 5), "{}", ended.stderr);
    assert_eq!(["rows", "stopped"].map(|name| ids(akrida.directory(), name)), [[0, 1, 2, 3, 4]; 2]);
    assert_eq!(ended.summary["incidents"]["users_out_of_rows"], json!([{"feeder": "accounts.csv", "users": 3}]));
    assert!(!ended.stderr.contains("Traceback"), "{}", ended.stderr);
}

#[test]
fn each_arrival_runs_one_task_of_a_locustfile() {
    assert_each_arrival_runs_one_task("1");
}

#[test]
fn each_unique_row_goes_to_one_user_of_two_processes() {
    assert_each_row_has_one_user("2");
}

#[test]
fn the_flag_gives_a_scenario_file_an_open_model() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario("users: { Visitor: { wait_time: 1h, tasks: { home: / } } }");
    let ended = akrida.run(&["-H", target.url(), "--arrival-rate", "1200/m", "-t", "1s", "-s", "30s"]);
    assert_eq!((arrivals(&ended.summary), target.received()), ([20, 20, 0], 20), "{}", ended.stderr);
}
