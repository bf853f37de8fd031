//! Code of a locustfile that Akrida cannot execute: the run says what it was, and where.

use crate::system::locust::locustfiles::{run, with_locustfile};

#[test]
fn messages_that_are_too_large_or_have_no_handler_are_named_with_their_worker() {
    let akrida = with_locustfile(
        "
from locust import User, constant, events, task
from locust.runners import MasterRunner

@events.init.add_listener
def prepare(environment, **_):
    runner = environment.runner
    if isinstance(runner, MasterRunner):
        runner.register_message('broken', lambda **_: 1 / 0)
        runner.register_message('done', lambda **_: runner.quit())

@events.test_start.add_listener
def begin(environment, **_):
    if isinstance(environment.runner, MasterRunner):
        environment.runner.send_message('for_nobody')

class Visitor(User):
    wait_time = constant(60)

    @task
    def send(self):
        runner = self.environment.runner
        self.environment.events.request.fire(request_type='SAY', name='say', response_time=1, response_length=0)
        runner.send_message('unheard')
        runner.send_message('broken')
        try:
            runner.send_message('huge', bytes(9 << 20))
        except ValueError:
            runner.send_message('done')
",
    );
    let ended = run(&akrida, &["--processes", "2"]);
    let reasons = ended.summary["validity"]["reasons"].to_string();
    for said in [
        "worker standalone: the master sent the message 'for_nobody', for which this worker has no handler",
        "worker standalone sent the message 'unheard', for which the master has no handler",
        "a message handler raised ZeroDivisionError",
        "worker standalone: the message 'huge' has",
    ] {
        assert!(reasons.contains(said), "{said}: {reasons}\n{}", ended.stderr);
    }
}

#[test]
fn a_listener_that_hangs_is_named() {
    let akrida = with_locustfile(
        "
import time
from locust import User, events, task

@events.test_start.add_listener
def fill_database(**_):
    time.sleep(3600)

class Visitor(User):
    @task
    def nothing(self):
        pass
",
    );
    let ended = run(&akrida, &["-t", "18s"]);
    let reasons = ended.summary["validity"]["reasons"].to_string();
    assert!(reasons.contains("the test_start listener fill_database ("), "{reasons}\n{}", ended.stderr);
    assert_ne!(ended.summary["validity"]["verdict"], "VALID", "it sent no request: {}", ended.stderr);
}

#[test]
fn a_run_whose_only_process_is_killed_ends_and_does_not_pass() {
    let akrida = with_locustfile(
        "
import os
from locust import User, task

class Visitor(User):
    @task
    def die(self):
        os.kill(os.getpid(), 9)
",
    );
    let ended = run(&akrida, &[]);
    assert_eq!(ended.code, Some(2), "{}", ended.stderr);
    assert!(ended.stderr.contains("the Locust process has ended abruptly (signal: 9"), "{}", ended.stderr);
}

#[test]
fn a_shape_is_evaluated_in_advance_without_side_effects() {
    let akrida = with_locustfile(
        "
from locust import LoadTestShape, User, constant, task

log = open('ticks', 'w', buffering=1)

class Visitor(User):
    wait_time = constant(1)

    @task
    def nothing(self):
        pass

class Counting(LoadTestShape):
    ticks = 0

    def tick(self):
        self.ticks += 1
        log.write(f'{self.ticks} ')
        log.flush()
        with open('opened', 'a') as file:
            file.write(f'{self.ticks} ')
        return (1, 1) if self.ticks < 3 else None
",
    );
    let ended = run(&akrida, &[]);
    let read = |name: &str| std::fs::read_to_string(akrida.directory().join(name)).unwrap();
    assert_eq!([read("ticks"), read("opened")], ["1 2 3 "; 2], "{}", ended.stderr);
}
