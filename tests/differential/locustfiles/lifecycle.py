"""Every event: its arguments, its order in each process, and its order among processes."""

import logging

import fixtures  # noqa: F401
import locust.runners
import probe
from locust import FastHttpUser, HttpUser, events, task

locust.runners.CPU_MONITOR_INTERVAL = 0.3
locust.runners.CPU_WARNING_THRESHOLD = -1
ORDERED = ("init", "test_start", "spawning_complete", "test_stopping", "test_stop", "quitting", "quit")

probe.tally("file loaded")


def kind_of(value):
    """The nearest class that is not Akrida's."""
    kind = next(kind for kind in type(value).__mro__ if "akrida" not in kind.__module__)
    return "number" if kind in (int, float) else kind.__name__


def listen(name):
    def listener(**arguments):
        probe.seen(f"event {name}", {key: kind_of(value) for key, value in arguments.items()})
        probe.mark(f"{probe.role()} {name}")
        # The oldest Locust fires this on a worker for each step of a ramp.
        is_step = name == "spawning_complete" and probe.IS_OLDEST and probe.is_worker()
        if name in ORDERED and not is_step:
            probe.note("order", [name, arguments.get("user_count"), arguments.get("exit_code")])
            print(f"{probe.role()} prints in {name}\n", end="", flush=True)
            if probe.role() != "master" or name not in ("test_stop", "quitting", "quit"):
                probe.note("state", [name, probe.environment.runner.state, probe.environment.runner.user_count])

    getattr(events, name).add_listener(listener)


for event in vars(events):
    listen(event)


@events.test_start.add_listener
def on_test_start(**_):
    logging.warning("a line of the log")
    probe.note("data was there at test_start", probe.count("GET /fill"))


@events.request.add_listener
def on_request(request_type, name, response_length, response, context, exception, url, **_):
    probe.tally("requests", [request_type, name, response_length, response.status_code, context, repr(exception), url])


@events.user_error.add_listener
def on_user_error(user_instance, exception, tb, **_):
    probe.tally("user errors", [type(user_instance).__name__, repr(exception), tb.tb_lineno > 0])


@events.quitting.add_listener
def on_quitting(environment, **_):
    if not probe.is_worker():
        probe.note("statistics", probe.statistics(environment.stats))
        probe.note("errors", sorted([e.method, e.name, e.occurrences] for e in environment.stats.errors.values()))
        probe.note("exceptions", [[row["msg"], row["count"]] for row in environment.runner.exceptions.values()])


def visit(user):
    user.client.post("/login", json={"name": "ann"})
    user.client.get("/page?id=1", name="/page", headers={"X-Probe": type(user).__name__}, context={"step": 2})
    user.client.get("/bad")
    with user.client.get("/rejected", catch_response=True) as response:
        response.failure("not wanted")
    raise RuntimeError("task failed on purpose")


class Visitor:
    wait_time = probe.ONCE

    def on_start(self):
        probe.tally("on_start", [type(self).__name__, probe.count("GET /fill")])

    def on_stop(self):
        probe.tally("on_stop", [type(self).__name__, probe.count(f"{probe.role()} test_stopping") > 0])


class Plain(Visitor, HttpUser):
    @task
    def browse(self):
        visit(self)


class Fast(Visitor, FastHttpUser):
    @task
    def browse(self):
        visit(self)


@probe.director
def direct(environment):
    runner = environment.runner
    probe.reach("spawned")
    probe.until(lambda: runner.stats.total.num_requests >= 16)
    probe.until(lambda: sum(row["count"] for row in runner.exceptions.values()) >= 4)
    # Each process records the arguments of an event once.
    processes = probe.WORKERS + 1
    expected = {"cpu_warning": processes, "usage_monitor": processes, "spawning_complete": processes}
    if probe.WORKERS:
        expected |= {"heartbeat_sent": 1, "heartbeat_received": 2, "worker_connect": 1, "report_to_master": 2}
    for name, times in expected.items():
        if hasattr(events, name):
            probe.reach(f"event {name}", times)
