//! Locustfiles that end their run by themselves, and that judge it when it is over.

use crate::support::nginx::Nginx;
use crate::support::target::Target;
use crate::system::locust::locustfiles::{run, with_locustfile};

/// The example of Locust's manual for the exit code, as it stands there.
const EXAMPLE: &str = r#"
import logging
from locust import events

@events.quitting.add_listener
def _(environment, **kw):
    if environment.stats.total.fail_ratio > 0.01:
        logging.error("Test failed due to failure ratio > 1%")
        environment.process_exit_code = 1
    elif environment.stats.total.avg_response_time > 200:
        logging.error("Test failed due to average response time ratio > 200 ms")
        environment.process_exit_code = 1
    elif environment.stats.total.get_response_time_percentile(0.95) > 800:
        logging.error("Test failed due to 95th percentile response time > 800 ms")
        environment.process_exit_code = 1
    else:
        environment.process_exit_code = 0
"#;

/// Users that send 300 requests together, of which one in so many fails.
fn visitors(one_in: u32) -> String {
    format!(
        "
from itertools import count
from locust import User, constant, task

class Visitor(User):
    wait_time = constant(0.01)
    numbers = count(1)

    @task
    def look(self):
        number = next(self.numbers)
        told = {{'response_length': 0, 'exception': None, 'context': {{}}}}
        if number % {one_in} == 0:
            told['exception'] = ValueError('broken')
        self.environment.events.request.fire(request_type='LOOK', name='look', response_time=50, **told)
        if number >= 300:
            self.environment.runner.quit()
"
    )
}

#[test]
fn a_file_that_quits_ends_the_run_with_its_last_process() {
    let mut nginx = Nginx::start();
    let akrida = with_locustfile(
        "
from locust import FastHttpUser, constant, task

class Visitor(FastHttpUser):
    wait_time = constant(0.02)
    visits = 0

    @task
    def home(self):
        self.client.get('/')
        Visitor.visits += 1
        if Visitor.visits >= 50:
            self.environment.runner.quit()
",
    );
    let ended = run(&akrida, &["-H", &nginx.url(), "-u", "4", "-r", "4", "--processes", "2"]);
    let received = nginx.log_lines().len();
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert!(received >= 100, "each process makes 50 visits: {received}\n{}", ended.stderr);
    assert_eq!(ended.total("requests"), received as u64, "{}", ended.stderr);
}

#[test]
fn the_stop_hits_no_request_of_a_user_whose_wait_has_just_ended() {
    let mut nginx = Nginx::start();
    let akrida = with_locustfile(
        "
from locust import FastHttpUser, task

class Visitor(FastHttpUser):
    @task
    def home(self):
        sum(range(20_000))
        self.client.get('/')
",
    );
    let ended = run(&akrida, &["-H", &nginx.url(), "-u", "30", "-r", "30", "-t", "2s"]);
    assert_eq!(ended.total("requests"), nginx.log_lines().len() as u64, "{}", ended.stderr);
}

#[test]
fn a_file_can_end_its_run_by_all_that_its_process_has_measured() {
    let watch = "
import gevent
from locust import events

@events.init.add_listener
def begin(environment, **_):
    gevent.spawn(watch, environment)

def watch(environment):
    while environment.stats.total.num_failures < 150:
        gevent.sleep(0.1)
    environment.runner.quit()
";
    // One user makes at most 100 requests a second, which is how often they are reported.
    let akrida = with_locustfile(&format!("{watch}{}", visitors(1).replace("if number >= 300", "if False")));
    let ended = run(&akrida, &["-u", "1", "-t", "30s"]);
    assert!(ended.stderr.contains("the code of the locustfile has ended the run"), "{}", ended.stderr);
    assert!(ended.total("failures") >= 150, "what was seen was reported, too: {}", ended.stderr);
}

#[test]
fn a_process_that_quits_in_the_ramp_up_starts_no_users_that_it_would_cut_off() {
    let target = Target::start(&[]);
    let akrida = with_locustfile(
        "
from locust import FastHttpUser, task

class Visitor(FastHttpUser):
    visits = 0

    @task
    def wait(self):
        self.client.get('/delay/800')
        Visitor.visits += 1
        if Visitor.visits >= 30:
            self.environment.runner.quit()
",
    );
    let ended = run(&akrida, &["-H", target.url(), "-u", "300", "-r", "10", "-s", "10s", "--processes", "1"]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert_eq!(ended.total("requests"), target.received(), "{}", ended.stderr);
}

#[test]
fn a_user_that_quits_gets_no_further_and_its_request_counts() {
    let in_task = "self.environment.runner.quit()";
    // A listener of the file itself hears of a request before those that Locust adds when it starts.
    let in_listener = "
from locust import events

known = []

@events.init.add_listener
def begin(environment, **_):
    known.append(environment.runner)

@events.request.add_listener
def leave(**_):
    known[0].quit()
";
    for (listener, quits) in [("", in_task), (in_listener, "pass")] {
        let mut nginx = Nginx::start();
        let akrida = with_locustfile(&format!(
            "
from locust import FastHttpUser, task
{listener}
class Visitor(FastHttpUser):
    @task
    def home(self):
        self.client.get('/')
        {quits}
        self.client.get('/after')
        raise ValueError('too late')
"
        ));
        let ended = run(&akrida, &["-H", &nginx.url(), "-u", "1", "--processes", "1"]);
        assert_eq!(ended.code, Some(0), "{}", ended.stderr);
        assert_eq!((nginx.log_lines(), ended.total("requests")), (vec!["200 GET /".to_owned()], 1), "{}", ended.stderr);
    }
}

#[test]
fn a_listener_of_the_end_may_quit_as_well() {
    let file = "
from locust import FastHttpUser, constant, events, task

@events.test_stop.add_listener
def leave(environment, **_):
    environment.runner.quit()

class Visitor(FastHttpUser):
    wait_time = constant(0.02)
    visits = 0

    @task
    def home(self):
        self.client.get('/')
        Visitor.visits += 1
        if Visitor.visits == MOST:
            self.environment.runner.quit()
";
    for (most, more) in [("0", &["-t", "3s"][..]), ("50", &[])] {
        let mut nginx = Nginx::start();
        let akrida = with_locustfile(&file.replace("MOST", most));
        let load = ["-H", &nginx.url(), "-u", "2", "-r", "2", "--processes", "1"];
        let ended = run(&akrida, &[&load[..], more].concat());
        assert_eq!(ended.code, Some(0), "{}", ended.stderr);
        assert_eq!(ended.total("requests"), nginx.log_lines().len() as u64, "{}", ended.stderr);
    }
}

#[test]
fn a_wall_clock_that_is_set_forward_ends_no_process() {
    let akrida = with_locustfile(
        "
import time
from itertools import count
from types import SimpleNamespace
from locust import User, constant, runners, task

hours = count()

# Whenever Locust looks at its clock, an hour has passed.
runners.time = SimpleNamespace(**{**vars(time), 'time': lambda: time.time() + 3600 * next(hours)})

class Visitor(User):
    wait_time = constant(0.1)

    @task
    def nothing(self):
        pass
",
    );
    let ended = run(&akrida, &["-u", "4", "-r", "4", "-t", "5s", "--processes", "2"]);
    assert_eq!(ended.summary["run"]["stop_reason"], "run_time", "{}", ended.stderr);
}

#[test]
fn the_example_of_locusts_manual_sets_the_exit_code_by_the_figures_of_the_whole_run() {
    for (one_in, code) in [(2, 1), (200, 0)] {
        let akrida = with_locustfile(&format!("{EXAMPLE}{}", visitors(one_in)));
        let ended = run(&akrida, &["-u", "4", "-r", "4", "--exit-code-on-error", "9"]);
        assert!(ended.total("failures") > 0, "{}", ended.stderr);
        assert_eq!(ended.code, Some(code), "{}", ended.stderr);
        assert_eq!(ended.stderr.contains("failure ratio > 1%"), code == 1, "{}", ended.stderr);
    }
}

#[test]
fn a_master_sees_the_load_and_its_figures_and_a_listener_that_raises_fails_the_run() {
    let gate = "
from locust import events
from locust.runners import MasterRunner

@events.test_stop.add_listener
def look(environment, **_):
    if isinstance(environment.runner, MasterRunner):
        options, stats = environment.parsed_options, environment.stats
        errors = [error.occurrences for error in stats.errors.values()]
        is_all = stats.get('look', 'LOOK').num_requests == stats.total.num_requests
        print('judged', options.num_users, options.run_time, is_all, errors)
        END
";
    for (end, code) in [("environment.process_exit_code = 4", 4), ("raise ValueError('no verdict')", 2)] {
        let akrida = with_locustfile(&format!("{}{}", gate.replace("END", end), visitors(1_000)));
        let ended = run(&akrida, &["-u", "3", "-r", "3", "-t", "59400ms", "--processes", "2"]);
        assert!(ended.stdout.contains("judged 3 60 True []"), "{}", ended.stderr);
        assert_eq!(ended.code, Some(code), "{}", ended.stderr);
    }
}
