"""Every public attribute of the environment and the runner, and every option, at four moments."""

import inspect
import os

import gevent.event
import locust.runners
import probe
from locust import HttpUser, events, tag, task
from locust.runners import WorkerNodes

# The flags of high CPU usage would depend on the machine.
locust.runners.CPU_MONITOR_INTERVAL = 3600
# Of these only the presence is compared: they hold times, random names or lines of the log.
VOLATILE = {"client_id", "last_heartbeat_timestamp", "last_received_spawn_timestamp", "logs", "worker_logs"}


def describe(value):
    if value is None or isinstance(value, (bool, int, float, str)):
        return value
    if inspect.isclass(value) or inspect.isfunction(value):
        return value.__name__
    if isinstance(value, WorkerNodes):
        return sorted([node.state, node.user_count, node.id == key] for key, node in value.items())
    if isinstance(value, dict):
        return {str(key): describe(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [describe(item) for item in value]
    if isinstance(value, gevent.event.Event):
        return value.is_set()
    return next(kind.__name__ for kind in type(value).__mro__ if "akrida" not in kind.__module__)


def value_of(owner, name):
    value = getattr(owner, name)
    if inspect.isroutine(value):
        return list(inspect.signature(value).parameters)
    # The harness gives --json-file to Akrida only.
    if name in VOLATILE or name == "json_file":
        return "present"
    if name == "current_memory_usage":
        return type(value).__name__
    if name.endswith("_port"):
        return f"port {value}"
    if name == "worker_indexes":
        return sorted(value.values())
    if name == "user_greenlets":
        return len(value)
    if name == "parsed_locustfiles":
        return [os.path.basename(path) for path in value]
    return describe(value)


def snapshot(moment):
    environment = probe.environment
    owners = {"environment": environment, "runner": environment.runner}
    if moment in ("init", "running"):
        owners["options"] = environment.parsed_options
    for label, owner in owners.items():
        for name in dir(owner):
            if not name.startswith("_") and (moment == "running" or not inspect.isroutine(getattr(owner, name))):
                probe.note(f"{label}.{name} at {moment}", value_of(owner, name))


@events.init.add_listener
def on_init(**_):
    snapshot("init")


@events.test_start.add_listener
def on_test_start(**_):
    snapshot("test_start")


@events.quitting.add_listener
def on_quitting(**_):
    # Locust's master gives its workers half a second to leave, so what it knows of them by now depends on timing.
    if probe.role() != "master":
        snapshot("quitting")


class Reader(HttpUser):
    wait_time = probe.ONCE

    @tag("a")
    @task
    def read(self):
        self.client.get("/page")

    @tag("a", "b")
    @task
    def excluded(self):
        self.client.get("/excluded")


@probe.beside_users
def observe(_):
    probe.reach("settled")
    snapshot("running")
    probe.mark("observed")


@probe.director
def direct(environment):
    runner = environment.runner
    probe.reach("spawned")
    probe.until(lambda: runner.user_count == 4 and runner.stats.total.num_requests >= 4)
    if probe.WORKERS:
        probe.until(lambda: len(runner.clients.running) == 2 and runner.spawning_completed)
        snapshot("running")
    probe.mark("settled")
    probe.reach("observed", probe.PROCESSES_WITH_USERS)
