"""What Locust leaves out of its statistics and its exit code, and Akrida reports."""

import json
import os

import pytest
from projects import run
from visits import LOAD, OLDEST_LOCUST, OLDEST_PYTHON, STOCK_CLIENT, WORKERS, extended, serve, visit

pytestmark = pytest.mark.skipif(os.environ.get("AKRIDA") == "locust", reason="they choose the program themselves")


@pytest.fixture
def target():
    yield from serve()


def uncounted(project, code="requests_uncounted"):
    checks = json.loads((project.directory / "summary.json").read_text())["verdict"]["checks"]
    return {check["subject"]: check["actual"] for check in checks if check["code"] == code}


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
