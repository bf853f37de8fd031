//! The code of a locustfile beside its tasks: options, hosts, and listeners of the beginning and the end.

use serde_json::Value;

use crate::support::akrida::program;
use crate::system::locust::locustfiles::{run, with_locustfile};
use crate::system::locust::python_locust::environment;

#[test]
fn options_of_a_file_reach_its_processes_and_leave_user_classes_alone() {
    let akrida = with_locustfile(
        "
from locust import User, constant, events, task
from locust.runners import MasterRunner

@events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument('--region', required=True)
    parser.add_argument('--quick', action='store_true')
    parser.add_argument('--ids', type=int, nargs='+')

@events.init.add_listener
def begin(environment, **_):
    print('begun in', environment.parsed_options.region)
    if isinstance(environment.runner, MasterRunner):
        environment.runner.register_message('done', print)

class Visitor(User):
    wait_time = constant(1)

    @task
    def say(self):
        options = self.environment.parsed_options
        print(type(self).__name__, 'with', options.quick, options.ids, 'at', self.host)

class Checkout(Visitor):
    pass

class Retired(Visitor):
    weight = 0
",
    );
    let load = ["-u", "2", "-r", "2", "-t", "3s", "--region", "north"];
    let chosen = run(&akrida, &[&load[..], &["--processes", "2", "--quick", "Checkout"]].concat());
    assert_eq!(chosen.code, Some(0), "{}", chosen.stderr);
    assert!(chosen.stdout.contains("begun in north"), "{}", chosen.stderr);
    assert!(chosen.stdout.contains("Checkout with True None at None"), "{}", chosen.stderr);
    assert!(!chosen.stdout.contains("Visitor with"), "{}", chosen.stderr);

    let all = run(&akrida, &[&load[..], &["--ids", "1", "2", "3", "-H", "grpc.test:50051"]].concat());
    assert_eq!(all.code, Some(0), "{}", all.stderr);
    for class in ["Visitor", "Checkout"] {
        let said = format!("{class} with False [1, 2, 3] at grpc.test:50051");
        assert!(all.stdout.contains(&said), "{said}: {}", all.stderr);
    }
    assert!(!all.stdout.contains("Retired with"), "{}", all.stderr);

    let (file, python) = (akrida.directory().join("locustfile.py"), environment());
    let checked = program().arg("check").arg(file).arg("--python").arg(python).output().unwrap();
    assert!(checked.status.success(), "a check gives no options: {checked:?}");
}

#[test]
fn a_run_whose_users_cannot_start_fails_and_says_why() {
    let file = "
from locust import HttpUser, task

class Visitor(HttpUser):
    @task
    def home(self):
        self.client.get('/')
";
    let certain = run(&with_locustfile(file), &["-t", "2s"]);
    assert_eq!(certain.code, Some(2), "{}", certain.stderr);
    assert!(certain.stderr.contains("the user class Visitor has no host; -H names one"), "{}", certain.stderr);

    // Code that runs before a user starts may name its host.
    let start = "
    def __init__(self, environment):
        super().__init__(environment)
";
    let tried = run(&with_locustfile(&format!("{file}{start}")), &["-t", "2s"]);
    assert_eq!(tried.code, Some(1), "{}", tried.stderr);
    let message = tried.summary["exceptions"][0]["message"].as_str().unwrap_or_default();
    assert!(message.contains("You must specify the base host"), "{}", tried.summary);
}

#[test]
fn a_file_has_time_for_what_it_does_at_the_end_and_a_say_in_the_exit_code() {
    let akrida = with_locustfile(
        "
import time
from locust import User, constant, events, task

@events.quitting.add_listener
def tidy(environment, **_):
    time.sleep(2)
    open('tidied', 'w').close()
    environment.process_exit_code = 7

@events.quit.add_listener
def leave(**_):
    open('left', 'w').close()

class Visitor(User):
    wait_time = constant(1)

    @task
    def nothing(self):
        pass
",
    );
    let ended = run(&akrida, &["-t", "2s"]);
    assert_eq!(ended.code, Some(7), "{}", ended.stderr);
    let is_there = |name: &str| akrida.directory().join(name).exists();
    assert!(is_there("tidied") && is_there("left"), "{}", ended.stderr);
    assert_eq!(ended.summary["exceptions"], Value::Array(Vec::new()));
}

#[test]
fn classes_get_attributes_and_processes_opentelemetry() {
    let akrida = with_locustfile(
        "
from locust import User, constant, events, task

@events.init.add_listener
def begin(environment, **_):
    print('otel is', environment.parsed_options.otel)

class Visitor(User):
    wait_time = constant(0.1)
    plan = 'small'

    @task
    def say(self):
        print('plan is', self.plan)
        self.environment.runner.quit()
",
    );
    let config = r#"{"user_class_name": "Visitor", "plan": ["big", 7]}"#;
    let ended = run(&akrida, &["-t", "60s", "--otel", "--config-users", config]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert!(ended.stdout.contains("otel is True"), "{}", ended.stderr);
    assert!(ended.stdout.contains("plan is ['big', 7]") && !ended.stdout.contains("plan is small"), "{}", ended.stderr);
}

#[test]
fn tasks_of_equal_weight_can_be_chosen() {
    let akrida = with_locustfile(
        "
from locust import User, constant, task

class Visitor(User):
    wait_time = constant(0.02)
    looks = 0

    @task(3)
    def browse(self):
        self.look('browse')

    @task
    def buy(self):
        self.look('buy')

    def look(self, name):
        told = {'response_length': 0, 'exception': None, 'context': {}}
        self.environment.events.request.fire(request_type='LOOK', name=name, response_time=50, **told)
        self.looks += 1
        if self.looks == 20:
            self.environment.runner.quit()
",
    );
    let config = r#"{"user_class_name": "Visitor", "tasks": ["browse"]}"#;
    let ended = run(&akrida, &["-t", "60s", "--equal-weights", "--config-users", config]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    let endpoints = ended.summary["endpoints"].as_array().unwrap().iter();
    let names: Vec<_> = endpoints.map(|endpoint| endpoint["name"].clone()).collect();
    assert_eq!((names, ended.total("requests")), (vec![Value::from("browse")], 20), "{}", ended.summary);
}

#[test]
fn a_locustfile_is_held_to_thresholds() {
    let akrida = with_locustfile(
        "
from locust import User, constant, task

class Visitor(User):
    wait_time = constant(0.1)

    @task
    def look(self):
        told = {'response_length': 0, 'exception': None, 'context': {}}
        self.environment.events.request.fire(request_type='LOOK', name='look', response_time=50, **told)
        self.environment.runner.quit()
",
    );
    let ended = run(&akrida, &["-t", "60s", "--threshold", "min(look) > 20ms", "--threshold", "p95(look) < 20ms"]);
    assert_eq!(ended.code, Some(1), "{}", ended.stderr);
    let verdicts = [0, 1].map(|at| ended.summary["thresholds"][at]["verdict"].clone());
    assert_eq!(verdicts, [Value::from("passed"), Value::from("failed")], "{}", ended.summary);
}

#[test]
fn a_test_begins_and_ends_once_in_each_process_also_without_users_and_on_the_master() {
    let akrida = with_locustfile(
        "
from locust import User, constant, events, task

@events.test_start.add_listener
def begin(**_):
    print('the test begins')

@events.test_stop.add_listener
def end(**_):
    print('the test ends')

class Visitor(User):
    wait_time = constant(1)

    @task
    def nothing(self):
        pass
",
    );
    let ended = run(&akrida, &["--processes", "3", "-u", "1", "-t", "3s"]);
    let times = |text: &str| ended.stdout.matches(text).count();
    assert_eq!([times("the test begins"), times("the test ends")], [4, 4], "{}", ended.stderr);
}

/// Users that do nothing, for what listeners do.
const IDLE: &str = "
from locust import User, constant, events, task

class Visitor(User):
    wait_time = constant(1)

    @task
    def nothing(self):
        pass
";

#[test]
fn a_file_sees_the_load_of_its_run_in_the_options_of_locust() {
    let listener = "
@events.test_start.add_listener
def share(environment, **_):
    told = environment.parsed_options
    print('told', told.num_users, told.spawn_rate, told.run_time, told.host, 'each gets', 1000 // told.num_users)
";
    let akrida = with_locustfile(&format!("{IDLE}{listener}"));
    let ended = run(&akrida, &["-u", "2", "-r", "2", "-t", "2s", "-H", "http://shop.test"]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert!(ended.stdout.contains("told 2 2.0 2 http://shop.test each gets 500"), "{}", ended.stderr);
}

#[test]
fn a_file_logs_what_is_asked_for_and_prints_all() {
    let listener = "
import logging

@events.test_start.add_listener
def begin(**_):
    logging.debug('seeds are sown')
    logging.info('among them:\\npeas')
    print('sown by hand')
";
    let akrida = with_locustfile(&format!("{IDLE}{listener}"));
    for (level, are_shown) in [("DEBUG", [true, true]), ("INFO", [false, true]), ("ERROR", [false, false])] {
        let ended = run(&akrida, &["-t", "2s", "-L", level]);
        assert_eq!(ended.code, Some(0), "{}", ended.stderr);
        let shown = ["seeds are sown", "peas"].map(|text| ended.stderr.contains(text));
        assert_eq!(shown, are_shown, "{level}: {}", ended.stderr);
        assert!(ended.stdout.contains("sown by hand"), "{level}: {}", ended.stderr);
    }
}

#[test]
fn a_listener_that_raises_fails_the_run_and_errors_alone_show_where() {
    let listener = "
@events.test_start.add_listener
def seed(**_):
    raise RuntimeError('seed data missing')
";
    let akrida = with_locustfile(&format!("{IDLE}{listener}"));
    let ended = run(&akrida, &["-t", "2s", "-L", "ERROR", "--exit-code-on-error", "0"]);
    assert_eq!(ended.code, Some(2), "{}", ended.stderr);
    assert_eq!(ended.summary["exceptions"][0]["message"], "seed data missing", "{}", ended.summary);
    for said in ["RuntimeError: seed data missing", "(exit code 2): a listener of its locustfile raised an exception"] {
        assert!(ended.stderr.contains(said), "{}", ended.stderr);
    }
}

#[test]
fn users_wait_for_what_init_makes_ready() {
    let buyer = "
import time

tokens = []

@events.init.add_listener
def load(**_):
    time.sleep(1)
    tokens.append('gold')

class Buyer(User):
    wait_time = constant(1)

    @task
    def buy(self):
        print('pays in', tokens[0])
        self.environment.runner.quit()
";
    let ended = run(&with_locustfile(&format!("{IDLE}{buyer}")), &["-t", "60s", "Buyer"]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert_eq!(ended.summary["exceptions"], Value::Array(Vec::new()));
    assert!(ended.stdout.contains("pays in gold"), "{}", ended.stderr);
}

#[test]
fn no_run_begins_when_a_listener_of_init_fails() {
    let listener = "
@events.init.add_listener
def connect(**_):
    raise RuntimeError('no database')
";
    let ended = run(&with_locustfile(&format!("{IDLE}{listener}")), &["-t", "2s"]);
    assert_eq!(ended.code, Some(1), "{}", ended.stderr);
    let reason = ended.stderr.lines().find(|line| line.contains("the run was not started"));
    assert!(reason.is_some_and(|reason| reason.contains("no database")), "{}", ended.stderr);
}

#[test]
fn a_task_goes_on_when_nobody_can_be_told_what_a_listener_has_raised() {
    let akrida = with_locustfile(
        "
from locust import User, constant, events, task
from locust.exception import RPCSendError

@events.request.add_listener
def fail(name, **_):
    if name == 'first':
        raise ValueError('no luck')

class Visitor(User):
    wait_time = constant(0.1)

    def on_start(self):
        client = self.environment.runner.client
        send = client.send

        def send_some(message):
            if message.type == 'exception':
                raise RPCSendError('the queue is full')
            send(message)

        client.send = send_some

    @task
    def call(self):
        told = {'response_length': 0, 'exception': None, 'context': {}}
        for name in ('first', 'second'):
            self.environment.events.request.fire(request_type='CALL', name=name, response_time=50, **told)
        self.environment.runner.quit()
",
    );
    let ended = run(&akrida, &["-t", "5s", "--processes", "2"]);
    let mut endpoints = ended.summary["endpoints"].as_array().unwrap().iter();
    assert!(endpoints.any(|endpoint| endpoint["name"] == "second"), "{}", ended.stderr);
}

#[test]
fn percentiles_that_an_imported_module_sets_are_warned_of() {
    let akrida = with_locustfile(&format!("import settings\n{IDLE}"));
    let settings = "from locust import stats\nstats.PERCENTILES_TO_CHART = [0.5, 0.97]\n";
    std::fs::write(akrida.directory().join("settings.py"), settings).unwrap();
    let ended = run(&akrida, &["-t", "1s"]);
    assert!(ended.stderr.contains("locustfile.py uses PERCENTILES_TO_CHART: "), "{}", ended.stderr);
}

#[test]
fn one_process_prepares_judges_and_keeps_its_files_as_without_workers() {
    let listeners = "
from locust.runners import WorkerRunner

names, heard = [], open('requests.txt', 'w')

@events.init.add_listener
def listen(environment, **_):
    environment.runner.register_message('names', lambda msg, **_: names.extend(msg.data))

@events.test_start.add_listener
def prepare(environment, **_):
    if not isinstance(environment.runner, WorkerRunner):
        environment.runner.send_message('names', ['ann'] * environment.runner.target_user_count)

@events.request.add_listener
def note(name, **_):
    heard.write(name)

@events.quitting.add_listener
def judge(environment, **_):
    heard.close()
    environment.process_exit_code = 6 if environment.stats.total.num_requests == 3 else 5

class Buyer(User):
    wait_time = constant(60)

    @task
    def buy(self):
        told = {'response_length': 0, 'exception': None, 'context': {}}
        self.environment.events.request.fire(request_type='BUY', name=names.pop(), response_time=50, **told)
        if not names:
            self.environment.runner.quit()
";
    let akrida = with_locustfile(&format!("{IDLE}{listeners}"));
    let ended = run(&akrida, &["-u", "3", "-r", "3", "-t", "60s", "Buyer"]);
    let written = std::fs::read_to_string(akrida.directory().join("requests.txt")).unwrap();
    assert_eq!((ended.code, &*written), (Some(6), "annannann"), "{}", ended.stderr);
}

#[test]
fn one_process_can_stop_in_an_emergency_and_say_the_exit_code_as_without_workers() {
    let watch = "
import gevent
from locust.runners import LocalRunner

@events.init.add_listener
def begin(environment, **_):
    if isinstance(environment.runner, LocalRunner):
        gevent.spawn(watch, environment)

def watch(environment):
    while (environment.stats.total.get_current_response_time_percentile(0.5) or 0) < 40:
        gevent.sleep(0.1)
    environment.process_exit_code = 9
    environment.runner.quit()

class Buyer(User):
    wait_time = constant(0.1)

    @task
    def buy(self):
        told = {'response_length': 0, 'exception': None, 'context': {}}
        self.environment.events.request.fire(request_type='BUY', name='buy', response_time=50, **told)
";
    let akrida = with_locustfile(&format!("{IDLE}{watch}"));
    let ended = run(&akrida, &["-t", "60s", "Buyer"]);
    assert_eq!(ended.code, Some(9), "{}", ended.stderr);
    assert!(ended.stderr.contains("the code of the locustfile has ended the run"), "{}", ended.stderr);
}
