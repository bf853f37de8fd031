"""How the Python processes of a run end, and what becomes of the children that a locustfile forks."""

import json
import os
import socket

import psutil
import pytest
from projects import run, until

pytestmark = pytest.mark.skipif(os.environ.get("AKRIDA") == "locust", reason="they choose the program themselves")
LOAD = "-u 2 -r 100 -t 2"
REQUESTS = """
import multiprocessing, os, sys, threading, time
from locust.runners import WorkerRunner

def request(environment):
    note("request", os.getpid())
    environment.events.request.fire(request_type="GET", name="/", response_time=1, response_length=0)

class Visitor(User):
    wait_time = constant(0.1)

    @task
    def visit(self):
        request(self.environment)
"""
ON_WORKER = """
@events.init.add_listener
def listen(environment, **_):
    def act(**_):
        {action}

    if isinstance(environment.runner, WorkerRunner):
        environment.events.{event}.add_listener(act)
"""
FORKING = """
@events.test_start.add_listener
def fork(environment, **_):
    note("parent", os.getpid())
    {action}
"""


def extended(*values):
    return pytest.param(*values, marks=pytest.mark.extended)


def run_with_workers(project, event, action):
    """Returns the exit code, the log and the summary."""
    code = REQUESTS + ON_WORKER.format(event=event, action=action)
    exit_code, log = run(project, "akrida", code, f"{LOAD} --processes 2 --summary-json summary.json")
    return exit_code, log, json.loads((project.directory / "summary.json").read_text())


def is_alive(process_id):
    try:
        return psutil.Process(process_id).status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


@pytest.mark.parametrize(
    ("event", "call"),
    [
        ("test_stop", "os._exit"),
        extended("test_stop", "sys.exit"),
        extended("test_stopping", "sys.exit"),
        extended("test_stopping", "os._exit"),
    ],
)
def test_a_worker_that_exits_with_0_during_the_stop_loses_nothing(project, event, call):
    exit_code, _, summary = run_with_workers(project, event, f"request(environment), {call}(0)")
    assert (exit_code, summary["generator_errors"]) == (0, [])
    assert summary["totals"]["requests"] == len(project.notes("request"))


@pytest.mark.extended
def test_a_worker_that_exits_with_an_error_during_the_stop_fails_the_run(project):
    exit_code, log, _ = run_with_workers(project, "test_stop", "os._exit(3)")
    assert (exit_code, "sys.exit(3) on a worker" in log) == (1, True)


@pytest.mark.extended
def test_os_exit_waits_for_no_thread(project):
    action = "threading.Thread(target=time.sleep, args=(80,), daemon=False).start(), os._exit(0)"
    exit_code, log, _ = run_with_workers(project, "test_stop", action)
    assert (exit_code, "did not exit" in log) == (0, False)


@pytest.mark.extended
def test_a_process_that_does_not_exit_is_warned_of(project):
    exit_code, log, _ = run_with_workers(
        project, "test_stop", "threading.Thread(target=time.sleep, args=(80,), daemon=False).start()"
    )
    assert (exit_code, "a Locust process did not exit after the run" in log) == (0, True)


@pytest.mark.extended
@pytest.mark.parametrize("action", ["sys.exit(3)", "os._exit(3)", "environment.process_exit_code = 3"])
def test_the_exit_code_of_a_worker_is_warned_of(project, action):
    exit_code, log, summary = run_with_workers(project, "quitting", action)
    assert (exit_code, summary["generator_errors"]) == (0, [])
    assert "set the exit code 3 on a worker" in log


@pytest.mark.extended
def test_locust_ignores_the_exit_code_of_a_worker(project):
    code = REQUESTS + ON_WORKER.format(event="quitting", action="note('exit', 3), sys.exit(3)")
    assert run(project, "stock", code, f"{LOAD} --processes 2")[0] == 0
    assert project.notes("exit")


@pytest.mark.extended
@pytest.mark.parametrize(("event", "missing"), [("quitting", 2), ("test_stop", 0)])
def test_requests_after_the_last_report_are_warned_of(project, event, missing):
    _, log, summary = run_with_workers(project, event, "request(environment)")
    assert summary["totals"]["requests"] == len(project.notes("request")) - missing
    assert ("are in no report" in log) == bool(missing)


# With workers, Locust's children never exit. Its run time includes the fork, which is slow on a busy machine.
@pytest.mark.parametrize(
    ("program", "more"), [("akrida", ""), extended("stock", "-t 6"), extended("akrida", "--processes 2")]
)
def test_a_forked_child_exits_alone(project, program, more):
    action = "os.fork() or (note('child', os.getpid()), sys.exit(0))"
    exit_code, _ = run(project, program, REQUESTS + FORKING.format(action=action), f"{LOAD} {more} --json-file out")
    (entry,) = json.loads((project.directory / "out.json").read_text())
    assert (exit_code, entry["num_requests"]) == (0, len(project.notes("request")))
    assert entry["num_requests"] > 10
    assert len(project.notes("child")) == len(project.notes("parent"))
    until(lambda: not any(is_alive(int(child)) for child in project.notes("child")))


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", "--processes 2"])
def test_a_daemon_child_ends_with_the_run_and_its_requests_are_warned_of(project, more):
    action = """
    def work():
        note("child", os.getpid())
        request(environment)
        time.sleep(200)

    multiprocessing.get_context("fork").Process(target=work, daemon=True).start()
"""
    line = f"{LOAD} {more} --summary-json summary.json"
    exit_code, log = run(project, "akrida", REQUESTS + FORKING.format(action=action), line)
    assert (exit_code, "did not exit" in log, "has forked sends requests" in log) == (0, False, True)
    of_parents = [one for one in project.notes("request") if one in project.notes("parent")]
    assert json.loads((project.directory / "summary.json").read_text())["totals"]["requests"] == len(of_parents)
    until(lambda: not any(is_alive(int(child)) for child in project.notes("child")))


@pytest.mark.extended
def test_a_child_of_a_task_on_a_worker_runs_to_its_end(project):
    code = """
def work():
    time.sleep(0.5)
    note("child", os.getpid())

class Visitor(Visitor):
    def on_start(self):
        child = multiprocessing.get_context("fork").Process(target=work)
        child.start()
        child.join()
"""
    assert run(project, "akrida", REQUESTS + code, f"{LOAD} --processes 2")[0] == 0
    assert len(project.notes("child")) == 2


@pytest.mark.extended
@pytest.mark.parametrize(
    ("program", "more", "action"),
    [
        ("akrida", "", "os.kill(os.getpid(), signal.SIGTERM)"),
        ("akrida", "", "signal.raise_signal(signal.SIGINT)"),
        ("akrida", "", "raise KeyboardInterrupt"),
        ("akrida", "--processes 2", "os.kill(os.getpid(), signal.SIGTERM)"),
        ("akrida", "--processes 2", "os.killpg(0, signal.SIGINT)"),
        ("akrida", "--processes 2", "raise KeyboardInterrupt"),
        ("akrida", "--processes 2", "self.environment.runner.greenlet.kill()"),
        ("stock", "", "os.kill(os.getpid(), signal.SIGTERM)"),
        ("stock", "", "raise KeyboardInterrupt"),
    ],
)
def test_code_that_ends_its_own_process_ends_the_run_with_its_requests(project, program, more, action):
    code = f"""
import signal

class Visitor(Visitor):
    def on_start(self):
        for _ in range(5):
            request(self.environment)
            time.sleep(0.2)
        {action}
"""
    exit_code, _ = run(project, program, REQUESTS + code, f"-u 1 -t 1000 {more} --json-file out")
    (entry,) = json.loads((project.directory / "out.json").read_text())
    assert (exit_code, entry["num_requests"]) == (0, len(project.notes("request")))


@pytest.mark.extended
@pytest.mark.parametrize("program", ["akrida", "stock"])
def test_a_file_that_fails_to_load_leaves_no_daemon_child(project, program):
    code = """
child = multiprocessing.get_context("fork").Process(target=time.sleep, args=(200,), daemon=True)
child.start()
note("child", child.pid)
open("missing.csv")
"""
    assert "missing.csv" in run(project, program, REQUESTS + code, LOAD)[1]
    (child,) = project.notes("child")
    until(lambda: not is_alive(int(child)))


@pytest.mark.extended
@pytest.mark.parametrize("name", ["SIGTERM", "SIGINT"])
def test_a_signal_to_the_own_group_reaches_the_children(project, name):
    code = f"""
import signal, subprocess

class Visitor(Visitor):
    def on_start(self):
        child = subprocess.Popen(["sleep", "200"])
        note("child", child.pid)
        os.killpg(os.getpgid(child.pid), signal.{name})
"""
    assert run(project, "akrida", REQUESTS + code, "-u 1 -t 1000")[0] == 0
    (child,) = project.notes("child")
    until(lambda: not is_alive(int(child)))


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", "--processes 2"])
def test_a_task_that_catches_its_kill_is_named(project, more):
    code = """
class Visitor(User):
    @task
    def persist(self):
        while time.monotonic() < deadline:
            try:
                request(self.environment)
                time.sleep(0.1)
            except:
                pass

deadline = time.monotonic() + 30
"""
    assert "persist (" in run(project, "akrida", REQUESTS + code, f"{LOAD} {more}")[1]


@pytest.mark.parametrize(
    ("program", "more"), [("akrida", ""), extended("akrida", "--processes 2"), extended("stock", "")]
)
def test_an_exit_handler_can_fail_the_run(project, program, more):
    code = """
import atexit

@events.init.add_listener
def register(environment, **_):
    if not isinstance(environment.runner, WorkerRunner):
        atexit.register(os._exit, 7)
"""
    assert run(project, program, REQUESTS + code, f"{LOAD} {more}")[0] == 7


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", "--processes 2"])
def test_requests_of_a_thread_that_outlasts_the_run_are_warned_of(project, more):
    code = """
class Visitor(Visitor):
    def on_stop(self):
        threading.Thread(target=lambda: (time.sleep(3), request(self.environment)), daemon=False).start()
"""
    exit_code, log = run(project, "akrida", REQUESTS + code, f"{LOAD} {more}")
    assert (exit_code, "a thread, are in no report" in log) == (0, True)


@pytest.mark.parametrize(
    ("user", "more"),
    [
        ("HttpUser", ""),
        extended("HttpUser", "--processes 2"),
        extended("HttpUser", "--locust-client stock"),
        extended("FastHttpUser", ""),
    ],
)
def test_requests_of_spawned_greenlets_that_hang_fail_the_run(project, user, more):
    code = f"""
import gevent

class Visitor({user}):
    @task
    def visit(self):
        gevent.spawn(self.client.get, "/hang").join()
"""
    with socket.create_server(("127.0.0.1", 0)) as target:
        line = f"-u 2 -r 100 -t 5 {more} -H http://127.0.0.1:{target.getsockname()[1]}"
        exit_code, log = run(project, "akrida", code, line)
    assert (exit_code, "GET /hang: 2 unanswered" in log, "are in no report" in log) == (1, True, False)


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", "--processes 2"])
def test_an_exception_fails_the_run_although_its_listener_quits(project, more):
    code = """
events.user_error.add_listener(lambda user_instance, **_: user_instance.environment.runner.quit())

class Visitor(User):
    tasks = [lambda _: 1 / 0]
"""
    assert run(project, "akrida", code, f"{LOAD} {more}")[0] == 1


@pytest.mark.extended
def test_an_exception_of_a_greenlet_on_a_worker_is_warned_of(project):
    action = "gevent.spawn(lambda: 1 / 0).link_exception(greenlet_exception_logger(logging.getLogger()))"
    imports = "import gevent, logging; from locust.log import greenlet_exception_logger; "
    exit_code, log, _ = run_with_workers(project, "test_start", imports + action)
    assert (exit_code, "a greenlet raised ZeroDivisionError" in log) == (0, True)


@pytest.mark.extended
def test_a_quit_in_the_test_start_of_a_master_logs_no_error(project):
    code = """
@events.test_start.add_listener
def give_up(environment, **_):
    if not isinstance(environment.runner, WorkerRunner):
        environment.process_exit_code = 4
        environment.runner.quit()
"""
    exit_code, log = run(project, "akrida", REQUESTS + code, f"{LOAD} --processes 2")
    assert (exit_code, "Traceback" in log, project.notes("request")) == (4, False, [])
