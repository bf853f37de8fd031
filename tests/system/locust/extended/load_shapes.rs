//! Load shapes of locustfiles: which one runs, and what of a run they heed.

use std::path::Path;

use crate::support::akrida::{Ended, program};
use crate::support::raw_http;
use crate::support::terminal::Terminal;
use crate::support::waiting::eventually;
use crate::support::with_pages::WithPages;
use crate::system::locust::locustfiles::{run, with_locustfile};
use crate::system::locust::python_locust::environment;

/// The first shape heeds an option of Locust and one of the file, the second none, and the third cannot be followed.
const LOCUSTFILE: &str = "
from locust import LoadTestShape, User, constant, events, task

@events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument('--factor', type=int, default=1)

class Visitor(User):
    wait_time = constant(1)

    @task
    def nothing(self):
        pass

class Scaled(LoadTestShape):
    use_common_options = True

    def tick(self):
        told = self.runner.environment.parsed_options
        return (told.users * told.factor, told.spawn_rate)

class Held(LoadTestShape):
    def tick(self):
        return (7, 50)

class Broken(LoadTestShape):
    def tick(self):
        return self.nothing
";

fn peak(ended: &Ended) -> Option<u64> {
    ended.summary["series"].as_array().unwrap().iter().filter_map(|point| point["users"].as_u64()).max()
}

#[test]
fn the_first_shape_runs_and_heeds_options_of_locust_and_of_the_file() {
    let ended = run(&with_locustfile(LOCUSTFILE), &["-u", "2", "-r", "50", "-t", "3s", "--factor", "3"]);
    assert_eq!((ended.code, peak(&ended)), (Some(0), Some(6)), "{}", ended.stderr);
    assert!(!ended.stderr.contains("ignored: the scenario"), "{}", ended.stderr);
}

#[test]
fn a_form_chooses_the_shape_and_says_what_it_heeds() {
    let python = environment().display().to_string();
    let arguments = ["-f", "locustfile.py", "--python", &python, "--class-picker"];
    let akrida = WithPages::start(program(), ("locustfile.py", LOCUSTFILE), &arguments);
    let shapes = akrida.get("/api/v1/scenario")["shapes"].clone();
    assert_eq!((&shapes[0]["name"], &shapes[0]["heeds_load"]), (&"Scaled".into(), &true.into()), "{shapes}");
    assert_eq!((&shapes[1]["name"], &shapes[1]["heeds_load"]), (&"Held".into(), &false.into()), "{shapes}");
    for (chosen, users) in [("&shape_class=Scaled&factor=3", 6), ("&shape_class=Held", 7), ("", 2)] {
        akrida.swarm(&format!("user_count=2&spawn_rate=50{chosen}"));
        let are_there = eventually(|| akrida.get("/stats/requests")["user_count"] == users);
        assert!(are_there, "{users} users of {chosen:?}: {}", akrida.log());
        akrida.stop_run();
    }
}

/// Two users at first, and five later.
const STEPS: &str = "
from locust import LoadTestShape, User, constant, task

class Visitor(User):
    wait_time = constant(1)

    @task
    def nothing(self):
        pass

class Steps(LoadTestShape):
    def tick(self):
        return (2, 50) if self.get_run_time() < 6 else (5, 50)
";

#[test]
fn a_run_that_follows_a_shape_is_not_edited() {
    let python = environment().display().to_string();
    let arguments = ["-f", "locustfile.py", "--python", &python];
    let akrida = WithPages::start(program(), ("locustfile.py", STEPS), &arguments);
    let has_users = |users: u64| eventually(|| akrida.get("/stats/requests")["user_count"] == users);
    let post = |path: &str, headers: &[(&str, &str)], body: &[u8]| {
        raw_http::send(akrida.url(), "POST", path, headers, body).unwrap().json()
    };
    let swarm = |key: &str| {
        let headers = [("content-type", "application/x-www-form-urlencoded"), ("idempotency-key", key)];
        let answer = post("/swarm", &headers, b"user_count=1&spawn_rate=1");
        assert_eq!(answer["success"], true, "{answer}");
        answer["message"].as_str().unwrap().to_owned()
    };
    let started = "Swarming started using shape class 'Steps'";
    assert_eq!(swarm("first"), started);
    assert!(has_users(2), "{}", akrida.log());
    assert_eq!(swarm("first"), started, "a balancer has sent it once more");
    assert_eq!(swarm("second"), format!("{started}; the run that follows it cannot be edited"));
    let path = format!("/api/v1/runs/{}/edit", akrida.get("/api/v1/runs")[0]["id"].as_str().unwrap());
    let edit = || post(&path, &[("content-type", "application/json")], br#"{"users":1,"spawn_rate_per_s":1}"#);
    assert_eq!(edit()["error"], "follows_shape");
    assert!(has_users(5), "what the shape says later: {}", akrida.log());
    akrida.stop_run();
    assert_eq!(edit()["error"], "no_such_run");
}

#[test]
fn keys_of_the_live_view_do_not_cut_off_a_shape() {
    let akrida = with_locustfile(STEPS);
    let file = akrida.directory().join("locustfile.py").display().to_string();
    let python = environment().display().to_string();
    let program = Path::new(env!("CARGO_BIN_EXE_akrida"));
    let arguments = ["-f", &file, "--python", &python, "--headless"];
    let mut terminal = Terminal::start(program, &arguments, &[("HOME", "/nonexistent")]);
    terminal.wait_for("q stop");
    terminal.press("w");
    let before = terminal.wait_for("the run follows the load shape Steps, and its load cannot be edited");
    assert!(!before.contains("cut them off"), "{before:?}");
    terminal.wait_for(" of 5");
    terminal.press("\x03");
    assert_eq!(terminal.ended().code(), Some(0), "{:?}", terminal.seen());
}

#[test]
fn a_shape_that_fails_refuses_a_start_and_not_the_program_that_opens_pages() {
    let locustfile = LOCUSTFILE.replace("type=int, default=1", "type=int");
    let headless = run(&with_locustfile(&locustfile), &["-t", "1s"]);
    let why = "the load shape Scaled cannot be followed: TypeError";
    assert!(headless.code == Some(2) && headless.stderr.contains(why), "{}", headless.stderr);
    let python = environment().display().to_string();
    let akrida =
        WithPages::start(program(), ("locustfile.py", &locustfile), &["-f", "locustfile.py", "--python", &python]);
    let form = [("content-type", "application/x-www-form-urlencoded")];
    let refused = raw_http::send(akrida.url(), "POST", "/swarm", &form, b"user_count=1&spawn_rate=1").unwrap();
    assert!(refused.json()["success"] == false && refused.text().contains(why), "{}", refused.text());
    akrida.swarm("user_count=2&spawn_rate=50&factor=2");
    assert!(eventually(|| akrida.get("/stats/requests")["user_count"] == 4), "{}", akrida.log());
}
