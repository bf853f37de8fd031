"""Runs that go wrong half-way fail, and untidy ones pass."""

import contextlib
import http.server
import itertools
import json
import re
import threading
import time

import pytest

LENIENT = "validity: { degraded_lag: 30s, invalid_lag: 60s, accept: [cpu] }\n"
FORM = (200, {"Content-Type": "text/html"}, "<form>" * 50)
OK = (200, {}, "ok")
extended = pytest.mark.extended


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.path == "/events":
            return self.send_events()
        status, headers, body = self.server.answer(self.path)
        head = "".join(f"{name}: {value}\r\n" for name, value in {**headers, "Content-Length": len(body)}.items())
        self.wfile.write(f"HTTP/1.1 {status} X\r\n{head}\r\n{body}".encode())

    def send_events(self):
        """For so many tenths of a second, and then no more."""
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n")
        for _ in range(self.server.answer(self.path)):
            self.wfile.write(b"9\r\ndata: a\n\n\r\n")
            time.sleep(0.1)
        with contextlib.suppress(OSError):
            self.rfile.read()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serve(answer):
    """`answer` gets a path, and returns a status, headers and a body."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.answer, server.url = answer, f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def run(place, directory, answer, text, *arguments):
    """Returns the messages of the gaps by their code, and the line of the load. A busy machine is no gap."""
    with serve(answer) as target:
        checks = place.run(directory, target, text, "--threshold", "fail_ratio < 50%", *arguments)["verdict"]["checks"]
    gaps = {check["code"]: check["message"] for check in checks if check["status"] in ("gap", "failed")}
    return gaps, next(check["message"] for check in checks if check["code"] == "load_delivered")


def locustfile(task, on_start="pass", wait="constant(0.05)", base="HttpUser"):
    return f"""
import itertools, queue, time, gevent
from locust import *
from locust.exception import StopUser
numbers = itertools.count()
class Member({base}):
    wait_time = {wait}
    def on_start(self):
        self.number, self.visits = next(numbers), 0
        {on_start}
    def on_stop(self):
        self.client.get("/logout")
    @task
    def visit(self):
        self.visits += 1
        {task}
"""


def end_sessions(after):
    pages, lengths = itertools.count(), itertools.cycle([0, 9000])

    def answer(path):
        if path.startswith("/orders") and next(pages) >= after:
            # A locustfile's fast path leaves a long redirect to stock code.
            return 302, {"Location": f"/login?next={path}"}, "x" * next(lengths)
        return FORM if path.startswith("/login") else OK

    return answer


@pytest.mark.parametrize("place", ["process", pytest.param("cluster", marks=extended)], indirect=True)
def test_pages_that_turn_into_the_login_form(place, tmp_path):
    text = LENIENT + "load: { users: 2, iterations_per_user: 40 }\n"
    text += "users: { U: { wait_time: 80ms, tasks: { t: 'GET /orders/{{ random_int(1, 999) }}' } } }"
    gaps, _ = run(place, tmp_path, end_sessions(after=40), text)
    assert [*gaps] == ["responses_diverted"] and "ended at /login" in gaps["responses_diverted"]
    assert "(40 of 80, from " in gaps["responses_diverted"]


@extended
@pytest.mark.parametrize("client", ["native", "stock"])
@pytest.mark.parametrize("base", ["HttpUser", "FastHttpUser"])
def test_every_client_of_a_locustfile_knows_where_it_ended(process, tmp_path, base, client):
    text = locustfile('self.client.get(f"/orders/{self.visits}")', base=base)
    gaps, _ = run(process, tmp_path, end_sessions(after=60), text, "-u2", "-r9", "-t6s", "--locust-client", client)
    lost, pages = re.search(r"ended at /login: GET /orders/\[id] \((\d+) of (\d+)", gaps["responses_diverted"]).groups()
    assert int(pages) - int(lost) == 60


VISIT = 'self.client.get("/")'
LOCUSTFILES = {
    "locked out": (locustfile(VISIT, "if self.number % 5: raise StopUser"), "users_gone", "% gone since 0 s"),
    "stopped by a failure": (
        locustfile('if not self.client.get("/" if self.visits < 9 else "/no").ok: raise StopUser'),
        "users_gone",
        "% gone since",
    ),
    "an empty queue": (
        locustfile(f"{VISIT} if self.visits < 9 else queue.Queue().get()"),
        "users_stuck",
        "py:16 (visit)",
    ),
    "polls in on_start": (locustfile(VISIT, "while self.number: time.sleep(0.1)"), "users_stuck", "(on_start)"),
    "waits for an account until the end frees one": (
        locustfile(VISIT, "accounts.get()").replace('self.client.get("/logout")', "accounts.put(1)")
        + "accounts = queue.Queue()\naccounts.put(1)\n",
        "users_stuck",
        "(on_start)",
    ),
    "one good visit": (locustfile(f"{VISIT}; raise StopUser"), None, "% finished"),
    "a long sleep": (locustfile(f"{VISIT}; self.visits > 2 and time.sleep(60)"), None, "100.0 % delivered"),
    "a long wait": (locustfile(VISIT, wait="constant(60)"), None, "100.0 % delivered"),
    "a greenlet does the work": (
        locustfile(f"gevent.spawn(lambda: [({VISIT}, time.sleep(0.1)) for _ in range(100)]).join()"),
        None,
        "100.0 % delivered",
    ),
    "a missed pacing": (locustfile(f"{VISIT}; time.sleep(0.4)", wait="constant_pacing(0.1)"), None, "pacing at 2"),
}


@extended
@pytest.mark.parametrize("place", ["process", "cluster"], indirect=True)
@pytest.mark.parametrize("case", LOCUSTFILES)
def test_the_time_of_a_locustfiles_users(place, tmp_path, case):
    text, code, line = LOCUSTFILES[case]
    gaps, load = run(
        place, tmp_path, lambda path: (403, {}, "") if path == "/no" else OK, text, "-u10", "-r100", "-t8s"
    )
    assert [gap for gap in gaps if gap.startswith("users_")] == ([code] if code else []) and line in load, (gaps, load)


@pytest.mark.parametrize(
    ("steps", "codes"),
    [("GET /, GET /no, stop_user", ["users_gone"]), pytest.param("GET /no, GET /, stop_user", [], marks=extended)],
)
def test_a_user_of_a_scenario_is_gone_if_it_stops_after_a_failure(process, tmp_path, steps, codes):
    text = LENIENT + f"users: {{ A: {{ tasks: {{ t: [{steps}] }} }}, B: {{ wait_time: 0.1, tasks: {{ t: GET / }} }} }}"
    accept = "--accept-gap=name_never_succeeded"
    gaps, load = run(
        process, tmp_path, lambda path: (403, {}, "") if path == "/no" else OK, text, "-u2", "-r100", "-t2s", accept
    )
    assert [*gaps] == codes and "100.0 %" not in load
    state = "gone" if codes else "finished"
    assert json.loads((tmp_path / "summary.json").read_text())["incidents"]["inactive_users"][-1][state] == 1
    assert f"1 {state}" in (tmp_path / "report.html").read_text()


def write_test_with_rows(kind, per, on_exhausted):
    if kind == "scenario":
        data = f"data: {{ ids: {{ file: ids.csv, pick: unique, per: {per}, on_exhausted: {on_exhausted} }} }}\n"
        return LENIENT + data + "users: { U: { wait_time: 0.1, tasks: { t: 'GET /?id={{ ids.id }}' } } }"
    data = f"import akrida\nids = akrida.data('ids.csv', pick='unique', per='{per}', on_exhausted='{on_exhausted}')\n"
    return data + locustfile('self.client.get("/", params=ids.next())')


@pytest.mark.parametrize("place", ["process", pytest.param("cluster", marks=extended)], indirect=True)
@pytest.mark.parametrize("kind", ["scenario", pytest.param("locustfile", marks=extended)])
@pytest.mark.parametrize(
    ("rows", "per", "on_exhausted", "code"),
    [
        (2, "user", "stop_user", "users_gone"),
        (2, "user", "recycle", "users_stuck"),
        pytest.param(2, "iteration", "recycle", "users_stuck", marks=extended),
        pytest.param(2, "iteration", "stop_user", None, marks=extended),
        pytest.param(10, "user", "stop_user", None, marks=extended),
        pytest.param(10, "user", "recycle", None, marks=extended),
    ],
)
def test_users_without_a_row_deliver_no_load(place, tmp_path, kind, rows, per, on_exhausted, code):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(rows)))
    text = write_test_with_rows(kind, per, on_exhausted)
    gaps, load = run(place, tmp_path, lambda _: OK, text, "-u10", "-r100", "-t6s")
    assert [gap for gap in gaps if gap.startswith("users_")] == ([code] if code else []), (gaps, load)
    assert rows == 10 or "100.0 % delivered" not in load, load


@extended
@pytest.mark.parametrize("place", ["process", "cluster"], indirect=True)
@pytest.mark.parametrize("kind", ["scenario", "locustfile"])
@pytest.mark.parametrize("per", ["user", "iteration"])
@pytest.mark.parametrize(
    ("on_exhausted", "load", "code"),
    [("stop_run", "-r100", "stopped_early"), ("stop_user", "--arrival-rate=10/s", "arrivals_lost")],
)
def test_only_the_end_of_the_rows_for_tasks_excuses_missing_load(place, tmp_path, kind, per, on_exhausted, load, code):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    with serve(lambda _: time.sleep(1) or OK) as target:
        summary = place.run(tmp_path, target, write_test_with_rows(kind, per, on_exhausted), "-u10", "-t6s", load)
    grave = [check["code"] for check in summary["verdict"]["checks"] if check["status"] in ("gap", "invalid")]
    assert (code in grave) == (per == "user"), summary["verdict"]["checks"]


@extended
def test_users_that_leave_for_lack_of_rows_do_not_end_the_iterations_in_silence(process, tmp_path):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(40)))
    data = "load: { users: 2, iterations: 1000 }\ndata: { ids: { file: ids.csv, pick: unique } }\n"
    text = LENIENT + data + f"users: {{ U: {{ wait_time: 0.1, {LOGIN}, tasks: {{ t: / }} }} }}"
    gaps, _ = run(process, tmp_path, lambda _: OK, text)
    assert "40 of 1,000 iterations were completed: a data file" in gaps["iterations_incomplete"]


@extended
@pytest.mark.parametrize("place", ["process", "cluster"], indirect=True)
@pytest.mark.parametrize("kind", ["scenario", "locustfile"])
def test_the_rows_for_tasks_may_run_out_during_a_ramp(place, tmp_path, kind):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = write_test_with_rows(kind, "iteration", "stop_user")
    with serve(lambda _: OK) as target:
        checks = place.run(tmp_path, target, text, "-u8", "-r1", "-t10s")["verdict"]["checks"]
    assert not {"load_shortfall", "users_not_reached", "users_gone"} & {check["code"] for check in checks}, checks


@extended
def test_the_end_of_the_rows_for_tasks_uses_up_no_accounts(process, tmp_path):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n3\n4\n5\n")
    data = "data: { ids: { file: ids.csv, pick: unique, per: user }, words: { file: ids.csv, pick: unique } }\n"
    text = LENIENT + data + f"users: {{ U: {{ {LOGIN}, {TASK.replace('any', 'words')} }} }}"
    with serve(lambda _: OK) as target:
        checks = process.run(tmp_path, target, text, "-u4", "-t6s", "--arrival-rate=4/s")["verdict"]["checks"]
    assert not [check for check in checks if check["status"] in ("gap", "invalid")], checks
    assert [check["subject"] for check in checks if check["code"] == "users_out_of_rows"] == ["words"]


@extended
def test_a_lack_of_rows_for_users_excuses_no_missing_iterations(process, tmp_path):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = "load: { users: 10, iterations: 40 }\n" + write_test_with_rows("scenario", "user", "stop_user")
    with serve(lambda _: time.sleep(1) or OK) as target:
        checks = process.run(tmp_path, target, text, "-t6s")["verdict"]["checks"]
    assert "iterations_incomplete" in [check["code"] for check in checks if check["status"] == "gap"], checks


@extended
@pytest.mark.parametrize(("load", "code"), [("-r100", "users_gone"), ("--arrival-rate=10/s", "arrivals_lost")])
def test_a_row_that_is_drawn_in_on_start_is_one_for_the_user(process, tmp_path, load, code):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = "import akrida\nids = akrida.data('ids.csv', pick='unique')\n" + locustfile(VISIT, "ids.next()")
    with serve(lambda _: time.sleep(1) or OK) as target:
        checks = process.run(tmp_path, target, text, "-u10", "-t6s", load)["verdict"]["checks"]
    assert code in [check["code"] for check in checks if check["status"] in ("gap", "invalid")], checks


LOGIN = "on_start: ['GET /login?id={{ ids.id }}']"
TASK = "tasks: { t: 'GET /?word={{ any.id }}' }"
DRAWING_TASK = "tasks: { t: 'GET /?id={{ ids.id }}' }"


@pytest.mark.parametrize(
    ("body", "rows", "load", "code"),
    [
        (f"{LOGIN}, {TASK}", 2, "-r100", "users_gone"),
        pytest.param(f"{LOGIN}, {TASK}", 4, "-r100", "users_gone", marks=extended),
        pytest.param(f"{LOGIN}, {TASK}", 2, "--arrival-rate=10/s", "arrivals_lost", marks=extended),
        pytest.param("variables: { name: '{{ ids.id }}' }, " + TASK, 4, "-r100", "users_gone", marks=extended),
        pytest.param(f"{LOGIN}, {DRAWING_TASK}", 2, "-r100", "users_gone", marks=extended),
        pytest.param(f"{LOGIN}, {DRAWING_TASK}", 20, "-r100", None, marks=extended),
    ],
)
def test_rows_for_a_login_are_for_users_without_per_user(process, tmp_path, body, rows, load, code):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(rows)))
    data = "data: { any: { file: ids.csv, pick: random }, ids: { file: ids.csv, pick: unique } }\n"
    text = LENIENT + data + f"users: {{ U: {{ wait_time: 0.5, {body} }} }}"
    with serve(lambda _: OK) as target:
        checks = process.run(tmp_path, target, text, "-u4", "-t6s", load)["verdict"]["checks"]
    grave = [check["code"] for check in checks if check["status"] in ("gap", "invalid")]
    assert code in grave if code else not grave, checks


TASK_SET = """
import akrida, time
from locust import HttpUser, SequentialTaskSet, TaskSet, constant, task

ids = akrida.data("ids.csv", pick="unique")

class Visit(TaskSet):
    def on_start(self):
        self.client.get("/login", params=ids.next())

    @task
    def look(self):
        self.client.get("/")

class U(HttpUser):
    wait_time = constant(0.1)
    tasks = [Visit]
"""


BROWSES_FIRST = TASK_SET.replace("tasks = [Visit]", "tasks = [Browse]").replace(
    "class U(", 'class Browse(SequentialTaskSet):\n    tasks = [lambda own: own.client.get("/"), Visit]\n\nclass U('
)
ENTERS_AGAIN = TASK_SET.replace('self.client.get("/")', 'self.client.get("/")\n        self.interrupt(False)')


@extended
@pytest.mark.parametrize(
    ("text", "rows", "load", "code"),
    [
        (TASK_SET, 2, "-r100", "users_gone"),
        (BROWSES_FIRST, 2, "-r100", "users_gone"),
        (TASK_SET.replace('get("/")', 'get("/"); time.sleep(1)'), 2, "--arrival-rate=10/s", "arrivals_lost"),
        (ENTERS_AGAIN, 40, "-r100", None),
    ],
    ids=["at_once", "after_a_task", "with_arrivals", "for_each_entry"],
)
def test_a_users_first_row_for_a_task_set_is_its_own(process, tmp_path, text, rows, load, code):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(rows)))
    with serve(lambda _: OK) as target:
        checks = process.run(tmp_path, target, text, "-u4", "-t6s", load)["verdict"]["checks"]
    grave = [check["code"] for check in checks if check["status"] in ("gap", "invalid")]
    assert any(check["code"] == "users_out_of_rows" for check in checks), checks
    assert code in grave if code else not grave, checks


READS_AT_THE_STOP = """
import sys
from locust import HttpUser, constant, events, task

@events.test_start.add_listener
def watch(**_):
    def audit(event, arguments):
        if event == "open" and str(arguments[0]).endswith("runners.py"):
            open("read", "w").close()
    sys.addaudithook(audit)

class U(HttpUser):
    wait_time = constant(0.1)

    @task
    def look(self):
        self.client.get("/")
"""


def test_the_stop_looks_for_no_source_while_requests_are_in_flight(process, tmp_path):
    run(process, tmp_path, lambda _: OK, READS_AT_THE_STOP, "-u1", "-t2s", "--processes=1")
    assert not (tmp_path / "read").exists()


@extended
def test_a_long_poll_within_its_limit_passes_and_a_misspelt_one_fails(process, tmp_path):
    is_over = threading.Event()
    text = LENIENT + "users: { U: { tasks: { t: GET /poll } }, V: { wait_time: 0.1, tasks: { t: GET / } } }"
    limits = ["--threshold=max(/poll) < 40s", "--threshold=fail_ratio(/poll) < 1%", "--threshold=max(/pol) < 40s"]
    try:
        gaps, _ = run(
            process,
            tmp_path,
            lambda path: (path == "/" or is_over.wait()) and OK,
            text,
            "-u2",
            "-r100",
            "-t3s",
            *limits,
        )
    finally:
        is_over.set()
    assert (
        [*gaps] == ["threshold_missed"]
        and "/pol)" in gaps["threshold_missed"]
        and "/poll" not in gaps["threshold_missed"]
    )


LISTENERS = {
    "stream_silent": LENIENT
    + "users: { U: { tasks: { t: [ GET /, { get: /events, stream: { format: sse, for: 60s } } ] } } }",
    "users_stuck": locustfile('list(self.client.get("/events", stream=True).iter_lines())'),
}


@extended
@pytest.mark.parametrize("events", [2, 35])
@pytest.mark.parametrize("code", LISTENERS)
def test_a_stream_may_be_idle_after_a_first_burst_but_not_go_mute(process, tmp_path, code, events):
    gaps, _ = run(
        process, tmp_path, lambda path: events if path == "/events" else OK, LISTENERS[code], "-u2", "-r100", "-t11s"
    )
    assert [*gaps] == ([code] if events > 2 else [])


@extended
def test_a_class_that_starts_late_may_get_other_responses(process, tmp_path):
    text = (
        LENIENT
        + """users:
  Member: { load: { users: 2, for: 6s }, wait_time: 0.1, tasks: { t: [{ get: /home, name: home }] } }
  Guest: { load: { users: 2, start_after: 3s, for: 3s }, wait_time: 0.1, tasks: { t: [{ get: /orders, name: home }] } }
"""
    )
    assert run(process, tmp_path, end_sessions(after=0), text)[0] == {}
    assert "Note: in mid-run, responses ended at /login" in process.output
