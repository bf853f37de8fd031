//! The master side of a locustfile on three masters: through changes of leader, and through the loss of its host.

use std::fs;
use std::path::PathBuf;
use std::process::Child;

use serde_json::Value;
use tempfile::TempDir;

use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;
use crate::system::locust::locustfiles_on_cluster::await_users;
use crate::system::locust::python_locust::environment;

/// `note` appends a line to a file that all processes share.
const PRELUDE: &str = "
import itertools, os
import gevent
from locust import LoadTestShape, User, constant, events, task
from locust.runners import MasterRunner

def note(name, line):
    with open(os.path.join('NOTES', name), 'a') as file:
        file.write(f'{line}\\n')

def on_master(environment):
    return isinstance(environment.runner, MasterRunner)

for event in ('init', 'test_start', 'test_stop', 'quitting'):
    getattr(events, event).add_listener(lambda environment, event=event, **_: on_master(environment) and note('master', event))

def request(user):
    user.environment.events.request.fire(request_type='USE', name='item', response_time=1, response_length=0)
";

/// Hands out 10 000 items by locust-plugins' distributor, and ends the run when they have been used.
const DISTRIBUTOR: &str = "
from locust_plugins.distributor import Distributor

ITEMS = 10_000
distributors = []

@events.init.add_listener
def prepare(environment, **_):
    items = itertools.chain(range(ITEMS), itertools.repeat(None))
    distributors.append(Distributor(environment, items if on_master(environment) else None))
    if on_master(environment):
        gevent.spawn(watch, environment)

def watch(environment):
    while environment.stats.total.num_requests < ITEMS:
        gevent.sleep(0.1)
    environment.runner.quit()

class Buyer(User):
    wait_time = constant(0.04)

    @task
    def buy(self):
        item = next(distributors[0])
        if item is not None:
            note('items', item)
            request(self)
";

const VISITOR: &str = "
class Visitor(User):
    wait_time = constant(0.1)

    @task
    def look(self):
        request(self)
        note('items', 0)
";

struct Fixture {
    cluster: Cluster,
    notes: TempDir,
    python: String,
}

impl Fixture {
    /// Three masters and two workers. With `master_arguments`, the masters are started with the file.
    fn start(code: &str, master_arguments: Option<&[&str]>) -> Self {
        let notes = tempfile::tempdir().unwrap();
        let file = notes.path().join("locustfile.py");
        fs::write(&file, format!("{}{code}", PRELUDE.replace("NOTES", notes.path().to_str().unwrap()))).unwrap();
        // The plugins double the time that each process takes to start.
        let tools = if code.contains("locust_plugins") { "locust-plugins" } else { "locust" };
        let python = environment().with_file_name(tools).display().to_string();
        let workers = ["worker-1", "worker-2"];
        let of_worker = |worker| [[worker, "LOCUST_LOCUSTFILE", "-"], [worker, "AKRIDA_PYTHON", &python]];
        let variables = workers.into_iter().flat_map(of_worker).map(|told| told.map(str::to_owned)).collect();
        let with_file = |more: &[&str]| {
            ["-f", file.to_str().unwrap(), "--python", &python]
                .iter()
                .chain(more)
                .map(|one| (*one).to_owned())
                .collect()
        };
        let options =
            Options { variables, arguments: master_arguments.map(with_file).unwrap_or_default(), ..Options::default() };
        Self { cluster: Cluster::start(&options, &workers), notes, python }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.notes.path().join(name)
    }

    /// Starts `akrida run`.
    fn run(&self, arguments: &[&str]) -> Child {
        let mut command =
            self.cluster.command(&["run", "--masters", &self.cluster.addresses(), "--python", &self.python]);
        command.arg("-f").arg(self.path("locustfile.py")).args(["--only-summary", "--expect-workers", "2"]);
        command.arg("--summary-json").arg(self.path("summary.json")).args(arguments);
        command.stderr(fs::File::create(self.path("run.log")).unwrap()).spawn().unwrap()
    }

    fn lines(&self, name: &str) -> Vec<String> {
        fs::read_to_string(self.path(name)).unwrap_or_default().lines().map(str::to_owned).collect()
    }

    fn await_items(&self, count: usize) {
        self.cluster.await_that("items to be used", || (self.lines("items").len() >= count).then_some(()));
    }

    /// Waits until the summary of the latest run is so.
    fn await_summary(&self, what: &str, is: impl Fn(&Value) -> bool) -> Value {
        self.cluster.await_that(what, || {
            let get = |path: &str| {
                (0..3).find_map(|master| self.cluster.try_get(master, path).filter(|got| got.status == 200))
            };
            let run = get("/api/v1/runs")?.json()[0]["id"].as_str()?.to_owned();
            Some(get(&format!("/api/v1/runs/{run}"))?.json()).filter(&is)
        })
    }

    fn logs(&self) -> String {
        format!("{}\n{}", self.lines("run.log").join("\n"), self.cluster.logs())
    }
}

fn says_items_may_repeat(summary: &Value) -> bool {
    summary["validity"]["reasons"].to_string().contains("may repeat")
}

#[test]
fn a_distributor_beside_akrida_run_hands_out_each_item_once_while_the_leader_is_killed_three_times() {
    let mut fixture = Fixture::start(DISTRIBUTOR, None);
    let mut run = fixture.run(&["-u", "16", "-r", "16"]);
    for _ in 0..3 {
        fixture.await_items(fixture.lines("items").len() + 500);
        let leader = fixture.cluster.leader();
        fixture.cluster.kill_master(leader);
        assert!(fixture.lines("items").len() < 10_000, "the items were gone before the kill");
        fixture.cluster.leader_other_than(Some(leader));
        fixture.cluster.start_master(leader);
    }
    assert!(run.wait().unwrap().success(), "{}", fixture.logs());
    let mut items: Vec<u32> = fixture.lines("items").iter().map(|item| item.parse().unwrap()).collect();
    items.sort_unstable();
    assert!(items.iter().copied().eq(0..10_000), "{} items\n{}", items.len(), fixture.logs());
    assert_eq!(fixture.lines("master"), ["init", "test_start", "test_stop", "quitting"], "{}", fixture.logs());
    let summary: Value = serde_json::from_slice(&fs::read(fixture.path("summary.json")).unwrap()).unwrap();
    assert!(summary["totals"]["requests"] == 10_000 && !says_items_may_repeat(&summary), "{summary}");
}

#[test]
fn a_master_takes_over_from_a_lost_client_without_test_start_and_the_run_says_that_items_may_repeat() {
    let fixture = Fixture::start(DISTRIBUTOR, Some(&["--class-picker"]));
    fixture.cluster.await_that("init on the leader", || (fixture.lines("master") == ["init"]).then_some(()));
    let mut run = fixture.run(&["-u", "16", "-r", "16"]);
    fixture.await_items(500);
    run.kill().unwrap();
    run.wait().unwrap();
    let summary =
        fixture.await_summary("a successor", |summary| summary["incidents"]["lost_hosts"][0]["successor"].is_string());
    assert!(says_items_may_repeat(&summary) && summary["validity"]["verdict"] == "DEGRADED", "{summary}");
    fixture.await_items(fixture.lines("items").len() + 200);
    assert_eq!(fixture.lines("items").iter().filter(|item| *item == "0").count(), 2, "the new host starts afresh");
    let starts = fixture.lines("master").iter().filter(|event| *event == "test_start").count();
    assert_eq!(starts, 1, "{}", fixture.logs());
}

#[test]
fn a_shape_goes_on_by_its_plan_when_its_host_is_lost_and_nobody_takes_over() {
    let shape = "
class Steps(LoadTestShape):
    def tick(self):
        run_time = self.get_run_time()
        return (2, 10) if run_time < 12 else (5, 10) if run_time < 18 else None
";
    let fixture = Fixture::start(&format!("{VISITOR}{shape}"), None);
    let mut run = fixture.run(&[]);
    fixture.await_items(1);
    run.kill().unwrap();
    run.wait().unwrap();
    await_users(&fixture.cluster, 5);
    let summary = fixture.await_summary("the end of the shape", |summary| summary["run"]["stop_reason"] == "run_time");
    assert_eq!(summary["incidents"]["lost_hosts"][0]["successor"], Value::Null, "{summary}");
}

#[test]
fn masters_that_lose_the_host_of_their_run_all_exit_with_the_code_of_its_successor() {
    let judge = "
@events.test_start.add_listener
def name_host(environment, **_):
    if on_master(environment):
        note('host', os.getppid())

@events.init.add_listener
def prepare(environment, **_):
    def end_on_request():
        while not os.path.exists(os.path.join(os.path.dirname(__file__), 'end')):
            gevent.sleep(0.1)
        environment.runner.quit()
    if on_master(environment):
        gevent.spawn(end_on_request)

@events.quitting.add_listener
def judge(environment, **_):
    if on_master(environment):
        note('judged', environment.stats.total.num_requests)
        environment.process_exit_code = 7
";
    let arguments = ["--headless", "--only-summary", "-u", "4", "-r", "4", "--expect-workers", "2"];
    let mut fixture = Fixture::start(&format!("{VISITOR}{judge}"), Some(&arguments));
    fixture.await_items(20);
    let host = (0..3).find(|master| fixture.lines("host") == [fixture.cluster.pid(*master).to_string()]).unwrap();
    fixture.cluster.kill_master(host);
    fixture.await_summary("a successor", |summary| summary["incidents"]["lost_hosts"][0]["successor"].is_string());
    fixture.await_items(fixture.lines("items").len() + 20);
    fs::write(fixture.path("end"), "").unwrap();
    for master in (0..3).filter(|master| *master != host) {
        assert_eq!(fixture.cluster.await_master(master), Some(7), "{}", fixture.logs());
    }
    assert_eq!(fixture.lines("master"), ["init", "test_start", "init", "test_stop", "quitting"]);
    assert_eq!(fixture.lines("judged"), [fixture.lines("items").len().to_string()], "it sees the whole run");
}

#[test]
fn every_master_serves_the_routes_of_the_file_and_its_code_may_start_a_run() {
    let routes = "
@events.init.add_listener
def add_routes(environment, web_ui, **_):
    if web_ui:
        web_ui.app.add_url_rule('/users', 'users', lambda: {'users': environment.runner.user_count})
        web_ui.app.add_url_rule('/go', 'go', lambda: environment.runner.start(3, 10) or 'going', methods=['POST'])
";
    let fixture = Fixture::start(&format!("{VISITOR}{routes}"), Some(&[]));
    let cluster = &fixture.cluster;
    let await_users_on_all = |users: u64| {
        for master in 0..3 {
            let has_them =
                || cluster.try_get(master, "/users").filter(|got| got.status == 200 && got.json()["users"] == users);
            cluster.await_that("the file's route", has_them);
        }
    };
    await_users_on_all(0);
    cluster.await_that("the scenario", || cluster.try_get(0, "/api/v1/scenario").filter(|got| got.status == 200));
    assert_eq!(raw_http::send(&cluster.url(1), "POST", "/go", &[], b"").unwrap().text(), "going");
    await_users_on_all(3);
    assert_eq!(cluster.try_get(2, "/nothing").unwrap().status, 404);
}
