"""Runs that go wrong half-way fail, and untidy ones pass."""

import itertools
import json
import re
import threading

import pytest
from scripted_runs import LENIENT, OK, VISIT, locustfile, run

FORM = (200, {"Content-Type": "text/html"}, "<form>" * 50)
extended = pytest.mark.extended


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
