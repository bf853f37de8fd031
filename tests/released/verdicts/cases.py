"""The situations of the corpus. A name begins with the code that 0.4.0 gives its own run, or with `passes`."""

from dataclasses import dataclass

# A busy machine must not make a run INVALID: that would hide what else decides its exit code.
PATIENT = "validity: { degraded_lag: 20s, invalid_lag: 30s }"
USUAL = "-u 2 -r 100 -t 3s"
LONG = "-u 4 -r 100 -t 8s"


@dataclass(frozen=True)
class Case:
    name: str
    file: tuple[str, str]
    options: str = USUAL
    # The minor version of the first release that can run it.
    since: int = 1
    # Whether it runs a second time with --strict, in the releases that have it.
    strict: bool = False
    # The minor version of the first release that rejects the strict run before its start, unless the gap is accepted.
    predicted: int = 0
    # The method of `Cluster` that is called once the run has requests.
    fault: str = ""


def scenario(steps="get: /", top="", user="", validity=PATIENT):
    visitor = f"Visitor: {{ {user}wait_time: 100ms, tasks: {{ visit: [ {steps} ] }} }}"
    return "scenario.yml", f"{validity}\n{top}\nusers:\n  {visitor}\n"


def two_classes(first, second):
    visit = "wait_time: 100ms, tasks: { visit: [ get: / ] }"
    return "scenario.yml", f"{PATIENT}\nusers:\n  First: {{ {first}, {visit} }}\n  Second: {{ {second}, {visit} }}\n"


def locustfile(task='self.client.get("/")', rest=""):
    head = (
        "import os, time, gevent\nfrom locust import *\nfrom locust.exception import *\nfrom locust.runners import *\n"
    )
    user = f"class Visitor(HttpUser):\n    wait_time = constant(0.1)\n    @task\n    def visit(self):\n        {task}\n"
    return "locustfile.py", f"{head}{user}{rest}\n"


def listener(event, body):
    return f"@events.{event}.add_listener\ndef on_{event}(environment, **_):\n    {body}\n"


def on_master(body):
    return listener("test_start", f"if isinstance(environment.runner, MasterRunner):\n        {body}")


def script(body="http.get(`${url}/`);", options='vus: 2, duration: "3s"', init=""):
    head = 'import { check, sleep } from "k6";\nimport http from "k6/http";\nimport exec from "k6/execution";\n'
    head += 'import { Trend } from "k6/metrics";\n'
    head += f"const url = __ENV.TARGET;\n{init}\nexport const options = {{ {options} }};\n"
    return "script.js", f"{head}export default function () {{ {body} sleep(0.1); }}\n"


ALLOWED = "thresholds: [ fail_ratio <= 100% ]"
ONE_FAILS = "get: /, get: /missing"
HANGS = "get: /delay/60000"
PAYS_AT_FIRST = "on_start: [ { repeat: 15, steps: [ { get: /, name: /pay } ] } ], "
UNSENT = 'get: /, set: { cart: { size: 0 } }, { get: "/products/{{ cart.first.id }}", name: /products }'
STAGES = "load: { users: [ { users: 2, spawn_rate: 100, for: 10s }, { users: 8, spawn_rate: 100, for: 10s } ] }"
RATES = "load: { arrival_rate: [ { rate: 5/s..100/s, for: 1m } ], max_users: 20 }"
ROWS = "data: { rows: { file: rows.csv, pick: unique, on_exhausted: %s } }"
SEARCH = "load: { search: { arrival_rate: 8/s..16/s, step_for: 2s, precision: 50%% } }\nthresholds: [ %s ]"
# Replies overlap only while the target is slow.
ROUND = "[ wait: 600ms, send: a, wait: 200ms, send: b, expect: a, expect: b ]"
OVERLAP = f"{{ websocket: /ws, steps: [ {{ repeat: 100, steps: {ROUND} }} ] }}"
FALLS_SILENT = ", ".join(
    f'{{ get: "/sse?{query}", name: /chat, stream: {{ format: sse, for: 1m }} }}'
    for query in ["events=30&gap_ms=10", "gap_ms=50000"]
)
OBSERVED = "--observe-url {target}/missing --observe queue=up"

SCENARIOS = [
    Case("passes", scenario(top="thresholds: [ p95 < 30s ]"), strict=True),
    Case("passes.warm_up", scenario(top="load: { warm_up: 1s }")),
    Case("passes.edited", scenario(), LONG, fault="edit_run"),
    Case("requests_failed", scenario(ONE_FAILS)),
    Case("requests_failed.allowed", scenario(ONE_FAILS), f"{USUAL} --exit-code-on-error 0"),
    Case("requests_failed.own_code", scenario(ONE_FAILS), f"{USUAL} --exit-code-on-error 7"),
    Case("exceptions", scenario("get: /, fail: out of stock")),
    Case("threshold_missed", scenario(top="thresholds: [ requests > 9999, p95(/none) < 1s ]")),
    Case(
        "threshold_missed.aborts",
        scenario(ONE_FAILS, "thresholds: [ { expr: fail_ratio < 1%, abort: true, after: 1s } ]"),
        "-u 20 -r 2 -t 30s",
    ),
    Case("name_never_succeeded", scenario(ONE_FAILS, ALLOWED), strict=True),
    Case("name_never_succeeded.accepted", scenario(ONE_FAILS, ALLOWED), f"{USUAL} --strict --accept-gap {{code}}", 4),
    Case(
        "name_never_succeeded.in_warm_up",
        scenario(
            top=f"{ALLOWED}\nload: {{ warm_up: 2s }}", user="on_start: [ { repeat: 6, steps: [ get: /missing ] } ], "
        ),
        "-u 2 -r 100 -t 4s",
    ),
    Case(
        "name_stopped_succeeding",
        scenario("get: /, { get: /missing, name: /pay }", ALLOWED, PAYS_AT_FIRST),
        "-u 2 -r 100 -t 6s",
        strict=True,
    ),
    Case("failures_uncovered", scenario(ONE_FAILS, "thresholds: [ fail_ratio(/) < 1% ]"), strict=True),
    Case("users_not_reached", scenario(), "-u 40 -r 1 -t 3s", strict=True, predicted=4),
    Case("stages_cut_off", scenario(top=STAGES), "-t 3s", strict=True, predicted=4),
    Case("stages_cut_off.arrivals", scenario(top=RATES), "-t 3s"),
    Case("warm_up_unfinished", scenario(top="load: { warm_up: 1m }"), "-u 2 -r 100", fault="stop_run"),
    Case(
        "warm_up_unfinished.rows",
        scenario('get: "/products/{{ rows.id }}"', "load: { warm_up: 1m }\n" + ROWS % "stop_run"),
        "-u 2 -r 100",
        strict=True,
    ),
    Case("class_without_users", two_classes("weight: 9", "weight: 1"), "-u 1 -r 100 -t 2s"),
    Case("users_ended", scenario("get: /, stop_user: true"), strict=True),
    Case("users_out_of_rows", scenario('get: "/products/{{ rows.id }}"', ROWS % "stop_user"), "-u 4 -r 100 -t 4s"),
    Case("users_without_worker", scenario("get: /, wait: 2s"), "-u 120 -r 200 -t 3s"),
    Case("iterations_incomplete", scenario(top="load: { iterations: 5000, users: 2 }"), "-t 3s", 2, strict=True),
    Case(
        "iterations_incomplete.lost",
        scenario(top="load: { iterations_per_user: 50, users: 4, spawn_rate: 100 }"),
        "-t 15s",
        2,
        fault="kill_worker",
    ),
    Case(
        "load_not_started",
        two_classes("load: { users: 2, for: 1m }", "load: { users: 2, start_after: First }"),
        "-t 3s",
        2,
        strict=True,
        predicted=3,
    ),
    Case(
        "arrivals_lost",
        scenario("get: /, wait: 500ms", "load: { arrival_rate: 50/s, max_users: 2, late_arrivals: drop }"),
        "-t 3s",
        strict=True,
    ),
    Case(
        "arrivals_lost.fail_on_invalid",
        scenario("get: /, wait: 500ms", "load: { arrival_rate: 50/s, max_users: 2, late_arrivals: drop }"),
        "-t 3s --fail-on-invalid",
    ),
    Case(
        "schedule_lag",
        scenario(top="load: { arrival_rate: 20/s, max_users: 20 }", validity=""),
        "-t 6s",
        fault="delay_worker",
    ),
    Case("no_requests", scenario("wait: 100ms"), strict=True),
    Case("requests_unsent", scenario(UNSENT)),
    Case("requests_unsent.uncovered", scenario(UNSENT, "thresholds: [ fail_ratio(/) < 1% ]"), strict=True),
    Case("target_stalled", scenario(HANGS), "-u 12 -r 100 -t 8s", strict=True),
    Case(
        "name_stalled",
        ("scenario.yml", scenario()[1] + f"  Payer: {{ tasks: {{ pay: [ {HANGS} ] }} }}\n"),
        "-u 8 -r 100 -t 6s",
    ),
    Case(
        "answers_overdue",
        (
            "scenario.yml",
            scenario("{ get: /, name: /pay }")[1]
            + f"  Payer: {{ fixed_count: 1, tasks: {{ pay: [ {{ {HANGS}, name: /pay }} ] }} }}\n",
        ),
        "-u 4 -r 100 -t 5s",
        strict=True,
    ),
    Case("threshold_undecided", scenario(top="thresholds: [ p95 < 30s for 1m ]"), strict=True, predicted=3),
    # Before accounts, the first of these hides the second.
    Case(
        "threshold_undecided.twice",
        scenario(
            ONE_FAILS, "thresholds: [ p95 < 30s for 1m, fail_ratio < 1% for 4s ]", "on_start: [ get: /, wait: 3s ], "
        ),
        "-u 2 -r 100 -t 5s",
    ),
    Case(
        "threshold_undecided.violated",
        scenario(ONE_FAILS, "thresholds: [ fail_ratio < 1% for 4s ]", "on_start: [ get: /, wait: 3s ], "),
        "-u 2 -r 100 -t 5s",
    ),
    Case(
        "threshold_undecided.late_worker",
        scenario(top="thresholds: [ p95 < 30s for 2s ]"),
        "-u 4 -r 100 -t 32s",
        fault="time_worker_out",
    ),
    Case("replies_overlap", scenario(OVERLAP), "-u 8 -r 20 -t 6s", strict=True, fault="delay_target"),
    Case("stream_silent", scenario(FALLS_SILENT, "thresholds: [ p90(event_gap /chat) < 1s ]"), "-u 2 -r 100 -t 5s", 2),
    Case("setup_failed", scenario(top="setup: [ get: /missing ]"), since=2),
    Case("teardown_failed", scenario(top="teardown: [ get: /missing ]"), since=2),
    Case("part_unchecked", scenario(top="metrics: { made: counter }\nsetup: [ record: { made: 1 } ]"), since=2),
    Case("search_result", scenario(top=SEARCH % "p95 < 1us"), "", 2),
    Case("name_never_succeeded.search", scenario(ONE_FAILS, SEARCH % "fail_ratio <= 100%"), "", 2),
    Case("query_incomplete", scenario(), f"{USUAL} {OBSERVED}", 3, strict=True),
    Case("baseline_missing", scenario(), f"{USUAL} --baseline pinned", 3, strict=True),
    Case("regression", scenario(), "-u 8 -r 100 -t 12s -H {slow_target} --against {target}", 4),
    Case("comparison_inconclusive", scenario(), "-u 1 -r 100 -t 2s --against {slow_target}", 4, strict=True),
    Case("stopped_early", scenario(), "-u 2 -r 100 -t 1m", fault="stop_run"),
    Case("stopped_early.signal", scenario(), "-u 40 -r 1 -t 1m", strict=True, fault="interrupt_client"),
    Case("worker_lost", scenario(), LONG, strict=True, fault="kill_worker"),
    Case("worker_lost.fails", scenario(), f"{LONG} --on-worker-loss fail", fault="kill_worker"),
    Case("worker_lost.leaves", scenario(), LONG, fault="end_worker"),
    Case("load_shortfall", scenario(), f"{LONG} --on-worker-loss continue", fault="kill_worker"),
    Case("run_aborted", scenario(), LONG, fault="kill_workers"),
    Case("statistics_missing", scenario(), "-u 4 -r 100 -t 3s", fault="freeze_worker"),
    Case(
        "generator_limit",
        scenario("{ get: /, headers: { Connection: close } }"),
        "-u 4 -r 100 -t 4s",
        fault="take_descriptors",
    ),
    Case("leader_changed", scenario(), LONG, fault="restart_leader"),
]

UNHANDLED = listener("test_start", 'environment.runner.send_message("unheard")')
LATE_RESET = """def reset(environment):
    while not os.path.exists("leader-is-paused"):
        time.sleep(0.05)
    environment.runner.stats.reset_all()
""" + on_master("gevent.spawn(reset, environment)")
# More than a run keeps of the master side.
MANY_WARNINGS = listener(
    "test_start",
    'for kind in range(25 * isinstance(environment.runner, WorkerRunner)): environment.runner.send_message(f"m{kind}")',
)
SHAPE = (
    "class Shape(LoadTestShape):\n    def tick(self):\n        return (2, 100) if self.get_run_time() < 20 else None"
)
POOLED = """class Pooled(FastHttpUser):
    concurrency = 1
    @task
    def visit(self):
        gevent.joinall([gevent.spawn(self.client.get, "/delay/100") for _ in range(4)])
"""
SLOW_AUTH = 'self.client.get("/", auth=lambda request: time.sleep(0.6) or request)'
CANCELS = 'self.client.get("/")\n        with gevent.Timeout(0.2, False): self.client.get("/delay/60000")'

LOCUSTFILES = [
    Case("passes.locustfile", locustfile()),
    Case("run_warning", locustfile(rest=UNHANDLED), strict=True),
    Case("run_warning.many", locustfile(rest=MANY_WARNINGS), since=2),
    Case(
        "reset_late",
        locustfile(rest=LATE_RESET + UNHANDLED.replace("def on_", "def also_on_")),
        LONG,
        2,
        strict=True,
        fault="pause_leader",
    ),
    # The warnings before it leave no room for it.
    Case(
        "reset_late.after_many_warnings",
        locustfile(rest=LATE_RESET + MANY_WARNINGS.replace("def on_", "def also_on_")),
        LONG,
        2,
        fault="pause_leader",
    ),
    Case("locustfile_exit_code", locustfile(rest=listener("quitting", "environment.process_exit_code = 5"))),
    Case("locustfile_exit_code.listener", locustfile(rest=listener("test_stop", 'raise ValueError("no report")'))),
    Case(
        "requests_uncounted",
        locustfile('self.client.get("/"); self.client.get("/missing", catch_response=True)'),
        strict=True,
    ),
    Case("requests_cancelled", locustfile(CANCELS)),
    Case("detail_reduced", locustfile('self.client.get("/", name=str(time.time()))'), f"{USUAL} --max-names 10", 2),
    Case("pool_wait", locustfile(rest=POOLED)),
    Case("waits_left_out", locustfile(SLOW_AUTH), f"{USUAL} --threshold p50<500ms"),
    Case(
        "users_not_reached.quit",
        locustfile(rest=on_master("gevent.spawn_later(3, environment.runner.quit)")),
        "-u 40 -r 1 -t 1m",
        2,
    ),
    Case("part_unchecked.shape", locustfile(rest=SHAPE), "-t 3s"),
    Case("host_lost", locustfile(rest=on_master("pass")), "-u 2 -r 100 -t 12s", 2, fault="kill_client"),
    Case("run_aborted.unprepared", locustfile(rest='if "worker" in os.getcwd(): raise ImportError("not on workers")')),
]

FOR_3_S = 'vus: 2, duration: "3s", '
FAILS = "http.get(`${url}/`); http.get(`${url}/missing`);"
DROPS = 'executor: "constant-arrival-rate", rate: 40, duration: "3s", preAllocatedVUs: 2, maxVUs: 2'
STALLS = 'executor: "constant-vus", vus: 2, duration: "5s", gracefulStop: "0s"'
TRENDS = "const all = Array.from({ length: 100 }, (_, at) => new Trend(`trend_${at}`));"
FOR_10_S = 'vus: 4, duration: "10s"'

SCRIPTS = [
    Case("passes.k6", script(), "", 3, strict=True),
    Case("threshold_missed.k6", script(FAILS, FOR_3_S + 'thresholds: { http_req_failed: ["rate<0.01"] }'), "", 3),
    Case("failures_uncovered.k6", script(FAILS), "", 3),
    Case(
        "threshold_without_samples",
        script(options=FOR_3_S + 'thresholds: { "http_req_duration{name:none}": ["p(95)<100"] }'),
        "",
        3,
        strict=True,
    ),
    # Only a gap before accounts.
    Case(
        "passes.k6_none_dropped",
        script(options=FOR_3_S + 'thresholds: { dropped_iterations: ["count<1"] }'),
        "",
        3,
        strict=True,
    ),
    Case(
        "threshold_undecided.k6",
        script(
            "http.get(`${url}/`); [100000, 123456, 123456, 123456, 200000].forEach((one) => size.add(one));",
            FOR_3_S + 'thresholds: { size: ["p(50)>123455"] }',
            'const size = new Trend("size");',
        ),
        "",
        3,
        strict=True,
    ),
    Case("metrics_overflow", script("http.get(`${url}/`); all.forEach((one) => one.add(1));", init=TRENDS), "", 3),
    Case("checks_uncovered", script("check(http.get(`${url}/`), { never: () => false });"), "", 3),
    Case("iteration_exceptions", script('http.get(`${url}/`); sleep(0.1); throw new Error("broken");'), "", 3),
    Case("script_failed", script('http.get(`${url}/`); if (__ITER > 5) exec.test.abort("enough");'), "", 3),
    Case("iterations_dropped", script(options=f"scenarios: {{ open: {{ {DROPS} }} }}"), "", 3),
    Case(
        "iterations_interrupted",
        script("http.get(`${url}/${__ITER > 3 ? 'delay/50000' : ''}`);", f"scenarios: {{ closed: {{ {STALLS} }} }}"),
        "",
        3,
        strict=True,
    ),
    Case("segment_incomplete", script(options=FOR_10_S), "", 3, fault="kill_worker"),
    Case("load_shortfall.k6", script(options=FOR_10_S), "", 3, fault="pause_script"),
]

# They come last, since the worker of the earlier release stays.
WITH_EARLIER_WORKER = [Case("older_worker", scenario(UNSENT, ALLOWED), "-u 4 -r 100 -t 3s", 4, strict=True)]

CASES = SCENARIOS + LOCUSTFILES + SCRIPTS + WITH_EARLIER_WORKER
