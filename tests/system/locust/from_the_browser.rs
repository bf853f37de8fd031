//! A locustfile that masters offer: its runs are started, edited and stopped by what Locust's pages send.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::locustfiles_on_cluster::await_users;
use super::python_locust::environment;
use crate::support::cluster::run::await_requests;
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;
use crate::support::target::Target;

/// Each request bears the class of its user and the options of the run.
const LOCUSTFILE: &str = "import json

from locust import FastHttpUser, constant, events, task

@events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument('--title', default='untitled', help='Names requests')
    parser.add_argument('--region', choices=['north', 'south'], default='north')
    parser.add_argument('--count', type=int)
    parser.add_argument('--token', default='s3cret', is_secret=True)
    parser.add_argument('--headers', type=json.loads, default='{}')

class Visitor(FastHttpUser):
    wait_time = constant(0.05)

    @task
    def home(self):
        told = self.environment.parsed_options
        self.client.get('/', name=f'{type(self).__name__} {told.title} {told.region} {told.count} {told.token}')

class Buyer(Visitor):
    pass
";

/// A master that offers the file with these arguments, and a worker that gets it with the run.
fn offered(directory: &Path, target: &Target, more: &[&str]) -> Cluster {
    let (file, python) = (directory.join("locustfile.py"), environment().display().to_string());
    fs::write(&file, LOCUSTFILE).unwrap();
    let master = ["-f", file.to_str().unwrap(), "--python", &python, "-H", target.url(), "--class-picker"];
    let worker = [["worker-1", "LOCUST_LOCUSTFILE", "-"], ["worker-1", "AKRIDA_PYTHON", &python]];
    let options = Options {
        masters: 1,
        arguments: master.iter().chain(more).map(|argument| (*argument).to_owned()).collect(),
        variables: worker.map(|told| told.map(str::to_owned)).to_vec(),
        ..Options::default()
    };
    Cluster::start(&options, &["worker-1"])
}

fn post(cluster: &Cluster, path: &str, form: &str) -> Value {
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let reply = raw_http::send(&cluster.url(0), "POST", path, &headers, form.as_bytes()).unwrap();
    assert_eq!(reply.status, 200, "{}", reply.text());
    reply.json()
}

/// Waits until the master offers the file, and gives what it says of it.
fn scenario_of(cluster: &Cluster) -> Value {
    cluster.await_that("the locustfile", || {
        cluster.try_get(0, "/api/v1/scenario").filter(|reply| reply.status == 200).map(|reply| reply.json())
    })
}

/// Stops the run; its rows of statistics, with the sum of all as the last one.
fn stopped(cluster: &Cluster) -> Vec<Value> {
    assert_eq!(post(cluster, "/stop", "")["success"], true);
    let stats = cluster.await_that("the end of the run", || {
        let stats = cluster.try_get(0, "/stats/requests")?.json();
        (stats["state"] == "stopped").then_some(stats)
    });
    stats["stats"].as_array().unwrap().clone()
}

#[test]
fn runs_of_a_locustfile_take_its_options_and_classes_from_a_form() {
    let (target, directory) = (Target::start(&[]), tempfile::tempdir().unwrap());
    let cluster = offered(directory.path(), &target, &["--title", "given"]);
    let scenario = scenario_of(&cluster);
    let told = |name: &str, key: &str| {
        let options = scenario["options"].as_array().unwrap();
        options.iter().find(|option| option["name"] == name).unwrap_or_else(|| panic!("{scenario}"))[key].clone()
    };
    assert_eq!((told("title", "value"), told("title", "help")), (json!("given"), json!("Names requests")));
    assert_eq!((told("region", "choices"), told("token", "value")), (json!(["north", "south"]), Value::Null));
    assert_eq!((told("headers", "is_shown"), told("title", "is_shown")), (json!(false), json!(true)));

    let refused = post(&cluster, "/swarm", "user_count=1&spawn_rate=1&region=east");
    let message = refused["message"].as_str().unwrap();
    assert!(message.contains("the option region takes one of north, south, not \"east\""), "{message}");

    let form = "user_count=2&spawn_rate=20&user_classes=Visitor&region=south&count=7&token=&no_option=1";
    assert_eq!(post(&cluster, "/swarm", form)["success"], true);
    await_users(&cluster, 2);
    await_requests(&target, 20);
    assert_eq!(post(&cluster, "/swarm", "user_count=5&spawn_rate=20")["success"], true);
    await_users(&cluster, 5);
    let rows = stopped(&cluster);
    let names: Vec<_> = rows.iter().map(|row| row["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["Visitor given south 7 s3cret", "Aggregated"], "{}", cluster.logs());
    assert_eq!(rows[1]["num_requests"], target.received(), "{}", cluster.logs());
}

mod extended {
    use super::*;

    #[test]
    fn a_class_with_a_host_of_its_own_leaves_that_of_the_others() {
        let (target, other) = (Target::start(&[]), Target::start(&[]));
        let directory = tempfile::tempdir().unwrap();
        let cluster = offered(directory.path(), &target, &[]);
        scenario_of(&cluster);
        let classes = json!([{"name": "Visitor"}, {"name": "Buyer", "host": other.url()}]);
        let body = json!({"classes": classes, "users": 4, "spawn_rate_per_s": 20.0}).to_string();
        let headers = [("content-type", "application/json")];
        let reply = raw_http::send(&cluster.url(0), "POST", "/api/v1/runs", &headers, body.as_bytes()).unwrap();
        assert_eq!(reply.status, 201, "{}", reply.text());
        await_requests(&target, 20);
        await_requests(&other, 20);
        let rows = stopped(&cluster);
        for (class, target) in [("Visitor", target), ("Buyer", other)] {
            let row = rows.iter().find(|row| row["name"].as_str().unwrap().starts_with(class)).unwrap();
            assert_eq!(row["num_requests"], target.received(), "{class}\n{}", cluster.logs());
        }
    }
}
