"""What Locust leaves out of its statistics and its exit code, and Akrida reports."""

import contextlib
import json
import os
import re
import socket
import time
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
    """Never answers `/hang`, never ends the body of `/stream`, sends `/events` forever, and fails `/broken`."""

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
                elif line == b"\r\n" and path == "/events":
                    connection.sendall(b"HTTP/1.1 200 A\r\n\r\n")
                    while True:
                        connection.sendall(b"data: 1\n\n")
                        time.sleep(0.05)
                elif line == b"\r\n" and path != "/hang":
                    status, length = 500 if path == "/broken" else 200, 2 + (path == "/stream")
                    connection.sendall(b"HTTP/1.1 %d A\r\nContent-Length: %d\r\n\r\nok" % (status, length))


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


def uncounted(project, code="requests_uncounted"):
    checks = json.loads((project.directory / "summary.json").read_text())["verdict"]["checks"]
    return {check["subject"]: check["actual"] for check in checks if check["code"] == code}


def delivered_share(project):
    checks = json.loads((project.directory / "summary.json").read_text())["verdict"]["checks"]
    (shortfall,) = [check for check in checks if check["code"] == "load_shortfall"]
    return shortfall["actual"] / shortfall["expected"]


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
        with contextlib.suppress(TypeError):
            self.client.get("/unsent", json=object())
        self.client.get("/unentered", catch_response=True)
        with contextlib.suppress(KeyError), self.client.get("/left", catch_response=True):
            raise KeyError
        with contextlib.suppress(KeyError), self.client.get("/judged", catch_response=True) as response:
            response.success()
            raise KeyError
        with self.client.get("/renamed", catch_response=True) as response:
            response.request_meta["name"] = "other"
        events.request.fire(**self.client.get("/fired", catch_response=True).request_meta)
        self.client.get("/own", catch_response=True)
        events.request.fire(request_type="GET", name="/own", response_time=1, response_length=0)
        with self.client.get("/plain", catch_response=True):
            pass
"""
    exit_code, log, requests = visit(project, target, action, more, user)
    assert (exit_code, "not counted, because" in log) == (0, False)
    assert uncounted(project) == dict.fromkeys(
        ["GET /left", "GET /unentered", "GET /unsent"], target.paths.count("/left")
    )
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
    assert "requests of GET /stream are not counted, because the stop" in visit(project, target, action)[1]
    assert uncounted(project) == {}


@pytest.mark.extended
@pytest.mark.parametrize(
    ("user", "run_time_s", "is_warned_of"), [("HttpUser", 7, True), ("FastHttpUser", 7, True), ("HttpUser", 1, False)]
)
def test_a_streamed_body_that_hangs_is_warned_of(project, target, user, run_time_s, is_warned_of):
    action = 'self.client.get("/stream", stream=True).content'
    _, log, _ = visit(project, target, action, user=user, load=f"-u 1 -t {run_time_s}")
    assert ("the body of a response had stalled" in log) == is_warned_of


@pytest.mark.extended
@pytest.mark.parametrize(("user", "read"), [("HttpUser", "content"), ("FastHttpUser", "_response.read()")])
@pytest.mark.parametrize(("path", "run_time_s"), [("/broken", 1), ("/stream", 7)])
def test_a_stop_in_the_block_of_a_failed_or_silent_response_is_a_gap(project, target, user, read, path, run_time_s):
    action = f"""
        with self.client.get("{path}", stream=True, catch_response=True) as response:
            response.{read}
            gevent.sleep(1000)
"""
    visit(project, target, action, user=user, load=f"-u 2 -r 100 -t {run_time_s}")
    assert uncounted(project) == {f"GET {path}": 2}


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
def test_a_reset_keeps_the_uncounted_requests(project, target, more):
    action = """
    def on_start(self):
        with contextlib.suppress(KeyError), self.client.get("/broken", catch_response=True):
            raise KeyError
"""
    visit(project, target, action, f"--reset-stats {more}", load="-u 3 -r 1 -t 4")
    assert uncounted(project) == {"GET /broken": 3}


POLL_UNTIL_STOP = """
    def on_start(self):
        self.poll = gevent.spawn(self.client.get, "/hang")

    def on_stop(self):
        self.poll.kill(block={})
"""
POLL_IN_TASK_SET = """
class Page(TaskSet):
    def on_start(self):
        self.poll = gevent.spawn(self.client.get, "/hang")

    @task
    def leave(self):
        gevent.sleep(0.3)
        self.interrupt()

    def on_stop(self):
        self.poll.kill()

Visitor.tasks = [Page]
"""


@pytest.mark.parametrize(
    ("action", "is_gap"),
    [
        ('with gevent.Timeout(0.3, False): self.client.get("/hang")', True),
        extended('child = gevent.spawn(self.client.get, "/hang"); child.join(0.3); child.kill()', True),
        extended(POLL_IN_TASK_SET, True),
        extended('self.client.get("/hang")', False),
        extended(POLL_UNTIL_STOP.format(True), False),
        extended(POLL_UNTIL_STOP.format(False), False),
    ],
)
def test_requests_that_a_running_user_gives_up_are_a_gap(project, target, action, is_gap):
    visit(project, target, action)
    assert list(uncounted(project, "requests_cancelled")) == ["GET /hang"] * is_gap


@pytest.mark.extended
def test_a_streamed_body_that_a_timeout_ends_is_warned_of(project, target):
    action = 'with gevent.Timeout(0.3, False): self.client.get("/stream", stream=True).content'
    visit(project, target, action)
    assert "the body of a response had stalled" in (project.directory / "summary.json").read_text()


@pytest.mark.extended
def test_a_healthy_stream_that_is_read_for_a_fixed_time_is_not_warned_of(project, target):
    action = 'with gevent.Timeout(1.5, False): self.client.get("/events", stream=True).content'
    exit_code, log, _ = visit(project, target, action, load="-u 1 -t 4")
    assert (exit_code, "had stalled" in log, target.paths.count("/events") > 1) == (0, False, True)


@pytest.mark.extended
def test_the_summary_has_the_warnings_of_the_last_moment(project, target):
    action = """
    def on_stop(self):
        gevent.joinall([gevent.spawn(exec, "\\n" * line + "raise KeyError", {}) for line in range(8)])
"""
    visit(project, target, action)
    assert all(f"(<string>, line {n + 1})" in (project.directory / "summary.json").read_text() for n in range(8))


SAVE_AND_LOG_OUT = """
    def on_start(self):
        self.client.get("/login")

    def on_stop(self):
        gevent.sleep(2.5)
        self.client.get("/logout")

class Wave(LoadTestShape):
    def tick(self):
        return next(((users, 10) for end, users in {} if self.get_run_time() < end), None)
"""


@pytest.mark.parametrize(
    "more", [WORKERS, extended(""), extended(f"{WORKERS} --stop-timeout 5"), extended(f"{WORKERS} {OLDEST_LOCUST}")]
)
def test_a_ramp_down_lets_each_on_stop_finish(project, target, more):
    exit_code, _, _ = visit(project, target, SAVE_AND_LOG_OUT.format([(2, 12), (4, 2)]), more, load="")
    assert (exit_code, target.paths.count("/login"), target.paths.count("/logout")) == (0, 12, 12)


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
def test_a_ramp_up_replaces_the_users_that_are_in_on_stop(project, target, more):
    visit(project, target, SAVE_AND_LOG_OUT.format([(2, 4), (3.5, 2), (7, 4)]), more, load="")
    assert (target.paths.count("/login"), target.paths.count("/logout")) == (6, 6)


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS, OLDEST_LOCUST])
def test_a_ramp_up_replaces_the_users_that_finish_their_tasks(project, target, more):
    action = "gevent.sleep(5)" + SAVE_AND_LOG_OUT.format([(2, 4), (3.5, 2), (7, 4)])
    visit(project, target, action, f"{more} --stop-timeout 10", load="")
    assert (target.paths.count("/login"), target.paths.count("/logout")) == (6, 6)


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
def test_the_stop_timeout_of_a_ramp_down_outlasts_the_next_ramp(project, target, more):
    action = "gevent.sleep(1000)" + SAVE_AND_LOG_OUT.format([(2, 4), (3.5, 2), (12, 4)]).replace("2.5", "0")
    action += (
        '\nevents.test_stopping.add_listener(lambda environment, **_: note("left", environment.runner.user_count))'
    )
    visit(project, target, action, f"{more} --stop-timeout 3", load="")
    assert (target.paths.count("/login"), sorted(project.notes("left"))) == (6, ["2", "2", "4"] if more else ["4"])


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS, OLDEST_LOCUST])
def test_a_ramp_down_does_not_wait_for_on_stop(project, target, more):
    action = """
    def on_stop(self):
        self.client.get("/leaving")
        gevent.sleep(8)
        self.client.get("/left")

class Down(LoadTestShape):
    def tick(self):
        return (4, 10) if self.get_run_time() < 2 else (1, 1) if self.get_run_time() < 12 else None
"""
    visit(project, target, action, more, load="")
    assert [path for path in target.paths if path != "/"][:4] == ["/leaving"] * 3 + ["/left"]


RELEASE = """
    def on_start(self):
        self.client.get("/login")

def stop(self, force=False, original=User.stop):
    self.client.get("/release")
    gevent.sleep(0.5)
    return original(self, force)

{}.stop = stop

class Down(LoadTestShape):
    def tick(self):
        return (12, 100) if self.get_run_time() < 2 else (2, 10) if self.get_run_time() < 6 else None
"""


@pytest.mark.parametrize(
    ("program", "owner", "more"),
    [
        ("akrida", "User", WORKERS),
        extended("akrida", "User", ""),
        extended("akrida", "Visitor", WORKERS),
        extended("akrida", "Visitor", f"{WORKERS} --stop-timeout 3"),
        extended("akrida", "Visitor", f"{WORKERS} {OLDEST_LOCUST}"),
        extended("stock", "User", ""),
    ],
)
def test_a_stop_of_the_file_is_called_once_for_each_user(project, target, program, owner, more):
    code = VISITOR.format(user="HttpUser", action=RELEASE.format(owner))
    exit_code, _ = run(project, program, code, f"{more} -H {target.host}")
    assert (exit_code, target.paths.count("/login"), target.paths.count("/release")) == (0, 12, 12)


SEEDER = """
class Seeder(HttpUser):
    fixed_count = 1

    @task
    def seed(self):
        self.client.get("/seed")
        raise StopUser

from locust.exception import StopUser
"""


@pytest.mark.extended
@pytest.mark.parametrize("program", ["akrida", "stock"])
def test_a_ramp_replaces_an_ended_user_once_a_second(project, target, program):
    action = '\n    def on_start(self): self.client.get("/login")\n' + SEEDER
    code = VISITOR.format(user="HttpUser", action=action)
    run(project, program, code, f"-u 35 -r 10 -t 7 {WORKERS} -H {target.host}")
    assert target.paths.count("/login") == 34
    # Locust takes four steps. Akrida's seconds are those of the clock.
    assert target.paths.count("/seed") in ([4] if program == "stock" else [3, 4, 5])


@pytest.mark.extended
@pytest.mark.parametrize("program", ["akrida", "stock"])
def test_a_ramp_of_one_second_replaces_no_ended_user(project, target, program):
    code = VISITOR.format(user="HttpUser", action="raise StopUser\n\nfrom locust.exception import StopUser")
    run(project, program, code, f"-u 20 -r 20 -t 4 {WORKERS} -H {target.host}")
    assert len(target.paths) == 20


@pytest.mark.extended
def test_the_load_account_names_a_stall(project, target):
    action = "gevent.sleep(1.5), __import__('ctypes').CDLL(None).usleep(3_000_000), gevent.sleep(1000)"
    _, log, _ = visit(project, target, action, load="-u 1 -t 7")
    assert re.search(r"Load: .*, but a Locust process stalled for [23]\.\d s", log)


SLOW_INIT = """
    def __init__(self, *arguments):
        super().__init__(*arguments)
        gevent.sleep({})

    def on_start(self):
        self.client.get("/login")
"""
RISING = """
class Rising(LoadTestShape):
    def tick(self):
        return (4 * (1 + int(self.get_run_time())), 4) if self.get_run_time() < 6 else None
"""


@pytest.mark.parametrize(
    ("seconds", "load", "more"),
    [
        (1000, "-u 4 -r 100 -t 4", ""),
        extended(1000, "-u 4 -r 100 -t 4", WORKERS),
        extended(1000, "-u 4 -r 100 -t 4", OLDEST_LOCUST),
        extended(1, "-u 20 -r 4 -t 6", ""),
        extended(1, "-u 20 -r 4 -t 6", WORKERS),
        extended(1.5, "", ""),
        extended(1.5, "", WORKERS),
    ],
)
def test_users_that_a_slow_constructor_holds_up_are_a_shortfall(project, target, seconds, load, more):
    _, log, _ = visit(project, target, SLOW_INIT.format(seconds) + ("" if load else RISING), more, load=load)
    assert delivered_share(project) < 0.7
    assert ("their __init__ waits" in log, "had ended" in log) == (True, False)
    reached, wanted = map(int, re.search(r"Load: (\d+) of (\d+) users", log).groups())
    assert reached <= target.paths.count("/login") < wanted


SLOW_TEST_START = """
import ctypes
from locust.runners import MasterRunner

@events.test_start.add_listener
def seed(environment, **_):
    if not isinstance(environment.runner, MasterRunner):
        {}
"""


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
@pytest.mark.parametrize("action", ["gevent.sleep(5)", "ctypes.CDLL(None).usleep(5_000_000)"])
def test_users_that_a_slow_test_start_holds_up_are_a_shortfall(project, target, more, action):
    _, log, _ = visit(project, target, SLOW_TEST_START.format(action), more, load="-u 10 -r 10 -t 8")
    assert (0.3 < delivered_share(project) < 0.7, "__init__" in log) == (True, False)


SPIKE = """
class Spike(LoadTestShape):
    def tick(self):
        if self.get_run_time() < 9:
            return (40 if {0} <= self.get_run_time() < {0} + 2 else 4), 40
"""


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
@pytest.mark.parametrize(
    "action",
    [SLOW_INIT.format(0.4) + SPIKE.format(4), SLOW_TEST_START.format("gevent.sleep(2.5)") + SPIKE.format(0)],
    ids=["constructor", "test_start"],
)
def test_a_short_spike_whose_users_do_not_start_is_a_shortfall(project, target, action, more):
    _, log, _ = visit(project, target, action, more, load="")
    assert delivered_share(project) < 0.85
    assert int(re.search(r"Load: (\d+) of 40 users", log)[1]) < 20


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
def test_a_few_users_that_never_start_fail_a_short_strict_run(project, target, more):
    action = SLOW_INIT.format(f"0 if self.environment.runner.user_count < {8 if more else 16} else 1000")
    exit_code, log, _ = visit(project, target, action, f"--strict {more}", load="-u 20 -r 20 -t 4")
    assert (exit_code != 0, "only 16 of 20 users had started" in log, target.paths.count("/login")) == (True, True, 16)


@pytest.mark.extended
def test_users_after_a_constructor_that_raises_are_a_shortfall(project, target):
    action = SLOW_INIT.format("0 if self.environment.runner.user_count < 3 else 1 / 0")
    _, log, _ = visit(project, target, action, load="-u 10 -r 4 -t 6")
    assert ("Load: 3 of 10 users" in log, "had ended" in log, delivered_share(project) < 0.6) == (True, False, True)


WAIT_IN_ON_START = """
    def on_start(self):
        gevent.sleep({})
"""
DOWN_TO_NONE = """
class Down(LoadTestShape):
    def tick(self):
        return (2 * (self.get_run_time() < 7), 10) if self.get_run_time() < 10 else None
"""
SLOW_TASK_SET = """
class Page(TaskSet):
    def on_start(self):
        self.client.get("/page")
        gevent.sleep(4)

    @task
    def leave(self):
        self.interrupt()

Visitor.tasks = [Page]
"""


@pytest.mark.extended
@pytest.mark.parametrize(
    ("action", "load", "is_warned_of"),
    [
        (WAIT_IN_ON_START.format(1000), "-u 2 -r 100 -t 7", True),
        (WAIT_IN_ON_START.format(1000), f"-u 2 -r 100 -t 7 {WORKERS}", True),
        (WAIT_IN_ON_START.format(1000) + DOWN_TO_NONE, "", True),
        (WAIT_IN_ON_START.format(2), "-u 7 -r 1 -t 7", False),
        (WAIT_IN_ON_START.format(0), "--arrival-rate 1 -t 7", False),
        (SLOW_TASK_SET, "-u 2 -r 100 -t 7", False),
    ],
)
def test_users_that_never_leave_on_start_are_warned_of(project, target, action, load, is_warned_of):
    visit(project, target, action, load=load)
    assert ("5 s in on_start" in (project.directory / "summary.json").read_text()) == is_warned_of


@pytest.mark.extended
def test_the_reset_of_reset_stats_follows_a_slow_test_start(project, target):
    _, log, _ = visit(project, target, SLOW_TEST_START.format("gevent.sleep(3)"), load="-u 5 -r 5 -t 6 --reset-stats")
    assert "Load: 5 of 5 users, 100.0 % delivered" in log


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
def test_a_constructor_that_keeps_up_with_the_ramp_is_no_shortfall(project, target, more):
    _, log, _ = visit(project, target, SLOW_INIT.format(0.05), more, load="-u 20 -r 5 -t 6")
    assert (target.paths.count("/login"), "below the plan" in log, "start late" in log) == (20, False, False)


@pytest.mark.extended
def test_the_steps_of_a_ramp_do_not_interrupt_every_constructor(project, target):
    visit(project, target, SLOW_INIT.format(0.3), WORKERS, load="-u 100 -r 10 -t 5")
    assert target.paths.count("/login") > 16


FAILING_SHAPE = """
class Failing(LoadTestShape):
    def tick(self):
        return [(20, 2), (20, 2)][int(self.get_run_time())]
"""


@pytest.mark.extended
@pytest.mark.parametrize(
    ("action", "load"), [("gevent.sleep(1), self.environment.runner.quit()", "-u 20 -r 2 -t 30"), (FAILING_SHAPE, "")]
)
def test_a_ramp_that_the_file_ends_says_so(project, target, action, load):
    _, log, _ = visit(project, target, action, load=load)
    assert "of 20 users start before the locustfile ends the run" in log


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", WORKERS])
def test_an_on_stop_that_never_returns_fails_the_run(project, target, more):
    exit_code, log, _ = visit(project, target, '\n    def on_stop(self): self.client.get("/hang")', more)
    texts = ("the run waits for on_stop", "had not returned 60 s after", "GET /hang: 2 unanswered", "lost with")
    assert (exit_code, [text in log for text in texts]) == (1, [True, True, True, False])


@pytest.mark.extended
def test_a_timeout_that_an_older_locust_raises_fails_a_strict_run(project, target):
    action = """
        with contextlib.suppress(Exception):
            self.client.get("/stream")

    network_timeout = 0.2
"""
    exit_code, _, _ = visit(project, target, action, f"{OLDEST_LOCUST} --strict", "FastHttpUser")
    assert (exit_code != 0, uncounted(project)) == (True, {"GET /stream": target.paths.count("/stream")})


@pytest.mark.extended
@pytest.mark.parametrize("user", ["HttpUser", "FastHttpUser"])
@pytest.mark.parametrize("is_first", [True, False])
def test_a_listener_that_raises_hides_a_request_only_before_that_of_locust(project, target, user, is_first):
    listen = "events.request.add_listener(skip)"
    action = f"""
        self.client.get("/skipped")

from locust.exception import RescheduleTask

def skip(name, **_):
    if name == "/skipped":
        raise RescheduleTask

{listen if is_first else f"events.init.add_listener(lambda **_: {listen})"}
"""
    _, _, requests = visit(project, target, action, user=user)
    skipped = target.paths.count("/skipped") if is_first else 0
    assert (requests, sum(uncounted(project).values())) == (len(target.paths) - skipped, skipped)


@pytest.mark.extended
@pytest.mark.parametrize("more", ["", "--tenant a"])
def test_an_exception_of_a_listener_that_adds_options_is_the_error(project, more):
    code = "events.init_command_line_parser.add_listener(lambda parser: {}['TENANT'])"
    exit_code, log = run(project, "akrida", code, f"{LOAD} {more}")
    assert (exit_code != 0, "a listener of init_command_line_parser raised KeyError" in log) == (True, True)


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
