//! A locustfile on one machine with the web UI: what `locust -f locustfile.py` does.

use nix::sys::signal::Signal;

use super::python_locust::environment;
use crate::support::akrida::program;
use crate::support::cluster::run::{await_requests, exchanges};
use crate::support::target::Target;
use crate::support::with_pages::WithPages;

const LOCUSTFILE: &str = "from locust import FastHttpUser, constant, task

class Visitor(FastHttpUser):
    wait_time = constant(0.05)

    @task
    def home(self):
        self.client.get('/')
";

#[test]
fn a_locustfile_waits_for_a_start_and_counts_what_the_target_got() {
    let (target, python) = (Target::start(&[]), environment().display().to_string());
    let arguments = ["-f", "locustfile.py", "--python", &python, "-H", target.url()];
    let mut akrida = WithPages::start(program(), ("locustfile.py", LOCUSTFILE), &arguments);
    assert_eq!(target.received(), 0);
    akrida.swarm("user_count=4&spawn_rate=10");
    await_requests(&target, 50);
    akrida.stop_run();
    assert_eq!(akrida.end(Signal::SIGTERM), Some(0), "{}", akrida.log());
    assert_eq!(exchanges(&akrida.summary()), target.received(), "{}", akrida.log());
}
