//! Each saturated worker of a cluster says where its Python time went.

use std::fs;

use crate::support::cluster::run::exchanges;
use crate::support::target::Target;
use crate::system::locust::locustfiles_on_cluster::{cluster_for, start_run, summary};

/// The users of a process wait for each other, which is schedule lag.
const LOCUSTFILE: &str = "import time
from locust import FastHttpUser, task

def sign():
    until = time.thread_time() + 0.02
    while time.thread_time() < until: pass

class Visitor(FastHttpUser):
    @task
    def home(self):
        self.client.get('/')
        sign()
        if time.thread_time() > 5:
            self.environment.runner.quit()
";

#[test]
fn the_summary_names_the_busiest_function_of_each_worker() {
    let target = Target::start(&[]);
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("locustfile.py").display().to_string();
    fs::write(&file, LOCUSTFILE).unwrap();
    let cluster = cluster_for(&file);

    let summary = summary(start_run(&cluster, &target, &file, &["-u", "20", "-r", "20"]), &cluster);
    let notices = summary["notices"].as_array().unwrap().iter().filter(|notice| notice["code"] == "python_time");
    let notices = notices.filter(|notice| notice["message"].to_string().contains("functions: sign (locustfile.py:6)"));
    let mut workers = Vec::from_iter(notices.flat_map(|notice| notice["workers"].as_array().unwrap()));
    workers.sort_by_key(ToString::to_string);
    assert_eq!(workers, ["worker-1", "worker-2"], "{}", summary["notices"]);
    assert_eq!(exchanges(&summary), target.received());
}
