"""What Locust leaves out of its statistics and its exit code, and Akrida reports."""

import contextlib
import json
import os
import socket
from threading import Thread

import pytest
from execution import VIRTUAL_ENVIRONMENTS
from projects import run

pytestmark = pytest.mark.skipif(os.environ.get("AKRIDA") == "locust", reason="they choose the program themselves")
LOAD = "-u 2 -r 100 -t 2"
WORKERS = "--processes 2"
STOCK_CLIENT = "--locust-client stock"
OLDEST_LOCUST = f"--python {VIRTUAL_ENVIRONMENTS['oldest']}/bin/python"
OLDEST_PYTHON = f"--python {VIRTUAL_ENVIRONMENTS['oldest_python']}/bin/python"
VISITOR = """
import asyncio, contextlib, gevent, sys, threading

class Visitor({user}):
    wait_time = constant(0.1)

    @task
    def visit(self):
        self.client.get("/")
        {action}
"""


def extended(*values):
    return pytest.param(*values, marks=pytest.mark.extended)


class Target:
    """Never answers `/hang`, and never ends the body of `/stream`."""

    def __init__(self):
        self.listener, self.paths = socket.create_server(("127.0.0.1", 0)), []
        self.host = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()

    def serve(self, connection):
        with connection, contextlib.suppress(OSError):
            for line in connection.makefile("rb"):
                if line.startswith(b"GET "):
                    self.paths.append(path := line.split()[1].decode())
                elif line == b"\r\n" and path != "/hang":
                    connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\nok" % (2 + (path == "/stream")))


@pytest.fixture
def target():
    made = Target()
    with made.listener:
        yield made
        made.listener.shutdown(socket.SHUT_RDWR)


def visit(project, target, action, more="", user="HttpUser", load=LOAD):
    """Returns the exit code, the log and the number of requests in the summary."""
    line = f"{load} {more} -H {target.host} --summary-json summary.json"
    exit_code, log = run(project, "akrida", VISITOR.format(user=user, action=action), line)
    return exit_code, log, json.loads((project.directory / "summary.json").read_text())["totals"]["requests"]


CLIENTS = [
    ("HttpUser", ""),
    extended("FastHttpUser", ""),
    extended("HttpUser", WORKERS),
    *(
        extended(user, more)
        for user in ("HttpUser", "FastHttpUser")
        for more in (STOCK_CLIENT, OLDEST_LOCUST, OLDEST_PYTHON)
    ),
]


@pytest.mark.parametrize(("user", "more"), CLIENTS)
def test_the_requests_that_catch_response_leaves_out_are_named(project, target, user, more):
    action = """
        self.client.get("/unentered", catch_response=True)
        with contextlib.suppress(KeyError), self.client.get("/left", catch_response=True):
            raise KeyError
        with contextlib.suppress(KeyError), self.client.get("/judged", catch_response=True) as response:
            response.success()
            raise KeyError
        with self.client.get("/renamed", catch_response=True) as response:
            response.request_meta["name"] = "other"
        with self.client.get("/plain", catch_response=True):
            pass
"""
    exit_code, log, requests = visit(project, target, action, more, user)
    assert (exit_code, "has left requests of GET /left, GET /unentered out of" in log) == (0, True)
    assert requests == sum(path not in ("/left", "/unentered") for path in target.paths)


@pytest.mark.extended
@pytest.mark.parametrize("start", ["read()", "gevent.spawn(read)"])
def test_a_stream_whose_block_is_open_at_the_end_is_named(project, target, start):
    action = f"""
        def read():
            with self.client.get("/stream", stream=True, catch_response=True) as response:
                response.content

        {start}
"""
    assert "has left requests of GET /stream out of" in visit(project, target, action)[1]


@pytest.mark.parametrize(
    ("user", "more"),
    [
        ("HttpUser", OLDEST_LOCUST),
        extended("FastHttpUser", OLDEST_LOCUST),
        extended("HttpUser", OLDEST_PYTHON),
        extended("FastHttpUser", f"{OLDEST_PYTHON} {WORKERS}"),
    ],
)
def test_a_hung_endpoint_fails_the_run_with_an_older_locust(project, target, user, more):
    exit_code, log, _ = visit(project, target, 'self.client.get("/hang")', more, user, "-u 2 -r 100 -t 5")
    assert (exit_code, "GET /hang: 2 unanswered" in log) == (1, True)


@pytest.mark.extended
def test_sys_exit_names_the_requests_in_flight(project, target):
    action = 'gevent.spawn_later(1, sys.exit), self.client.get("/hang")'
    _, log, _ = visit(project, target, action, load="-u 2 -r 100 -t 1000")
    assert ("2 unanswered" in log, "are in no report" in log) == (True, False)


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
def test_a_request_that_ends_after_the_last_report_is_only_unanswered(project, target, more):
    action = """
        pending.append(gevent.spawn(self.client.get, "/hang", timeout=5))
        gevent.sleep(1000)

pending = []
events.quitting.add_listener(lambda **_: gevent.joinall(pending))
"""
    _, log, _ = visit(project, target, action, more, load="-u 2 -r 100 -t 1")
    assert ("2 unanswered" in log, "are in no report" in log) == (True, False)


@pytest.mark.parametrize(
    ("action", "more", "text"),
    [
        ("raise asyncio.CancelledError", "", "a user ended with CancelledError ("),
        extended("raise asyncio.CancelledError", WORKERS, "a user ended with CancelledError ("),
        extended("raise asyncio.CancelledError", "--arrival-rate 2", "a user ended with CancelledError ("),
        extended("with gevent.Timeout(0.1): gevent.sleep(1)", "", "a user ended with Timeout"),
        extended("\n    def on_start(self): 1 / 0", OLDEST_LOCUST, "a user ended with ZeroDivisionError"),
    ],
)
def test_a_user_that_dies_fails_the_run(project, target, action, more, text):
    load = "-t 2" if "arrival" in more else LOAD
    exit_code, log, _ = visit(project, target, action, more, load=load)
    assert (exit_code, text in log) == (1, True)


@pytest.mark.extended
def test_an_exception_that_locust_reports_is_not_repeated(project, target):
    exit_code, log, _ = visit(project, target, "\n    def on_start(self): 1 / 0")
    assert (exit_code, "a user ended" in log, "a greenlet raised" in log) == (1, False, False)


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
@pytest.mark.parametrize(
    ("action", "source"),
    [
        ("gevent.spawn(lambda: {}[1])", "a greenlet"),
        ("threading.Thread(target=lambda: {}[1]).start()", "a thread"),
        ("\n    def on_stop(self): {}[1]", "on_stop"),
    ],
)
def test_an_exception_outside_a_task_is_warned_of(project, target, more, action, source):
    exit_code, log, _ = visit(project, target, action, more)
    assert (exit_code, f"{source} raised KeyError" in log) == (0, True)
    assert f"{source} raised KeyError" in (project.directory / "summary.json").read_text()
