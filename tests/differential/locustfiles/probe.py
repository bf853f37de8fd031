"""What the locustfiles observe and synchronise with.

All processes of a run, and its target, append to one journal. It bypasses the program under test, so that a process can
wait for another one, and can tell what happened before an event anywhere else.
"""

import json
import os
import traceback
from collections import Counter

import gevent
import locust
import locust.runners
import requests
from locust import events
from locust.runners import LocalRunner, MasterRunner, WorkerRunner

JOURNAL = os.environ["PROBE_JOURNAL"]
TARGET = os.environ["PROBE_TARGET"]
VARIANT = os.environ["PROBE_VARIANT"]
WORKERS = int(os.environ["PROBE_WORKERS"])
TIMEOUT_S = float(os.environ["PROBE_TIMEOUT"])
PROCESSES_WITH_USERS = max(WORKERS, 1)
IS_OLDEST = locust.__version__.startswith("2.15.")
# A wait time: the user runs one task, and then stays until it is stopped.
ONCE = locust.constant(3600)

# On a loaded machine Locust's timeouts would change what happens. Frequent reports only save time.
locust.runners.HEARTBEAT_LIVENESS = 600
locust.runners.CONNECT_TIMEOUT = 600
locust.runners.WORKER_REPORT_INTERVAL = 0.5

environment = None
_counts = Counter()
_offset = 0
_seen = set()


def _write(kind, key, value=None):
    line = json.dumps({"pid": os.getpid(), "kind": kind, "key": key, "value": value}, default=repr, sort_keys=True)
    with open(JOURNAL, "ab", buffering=0) as journal:
        journal.write(line.encode() + b"\n")


def note(key, value=True):
    """Compared as a sequence for each process."""
    _write("note", key, value)


def tally(key, value=True):
    """Compared as counts over all processes of a role: for what depends on where a user runs."""
    _write("tally", key, value)


def seen(key, value=True):
    """Compared as a set over all processes of a role: for what happens any number of times."""
    if (key, repr(value)) not in _seen:
        _seen.add((key, repr(value)))
        _write("seen", key, value)


def mark(key):
    """Not compared: only there to be counted."""
    _write("mark", key)


def count(key):
    """How often any process has recorded this key so far. Requests at the target have the key `METHOD PATH`."""
    global _offset
    with open(JOURNAL, "rb") as journal:
        journal.seek(_offset)
        for line in journal:
            if line.endswith(b"\n"):
                _offset += len(line)
                _counts[json.loads(line)["key"]] += 1
    return _counts[key]


def until(condition):
    with gevent.Timeout(TIMEOUT_S, TimeoutError("the condition never held")):
        while not condition():
            gevent.sleep(0.05)


def reach(key, times=1):
    until(lambda: count(key) >= times)


def send(path):
    """A request that is in no statistics."""
    requests.get(TARGET + path, timeout=TIMEOUT_S)


def role():
    runner = environment and environment.runner
    roles = {LocalRunner: "local", MasterRunner: "master", WorkerRunner: "worker"}
    return "+".join(name for kind, name in roles.items() if isinstance(runner, kind)) or "none"


def is_worker():
    return role() == "worker"


def call(owner, method, *args, **kwargs):
    """Calls a method of the environment or the runner, if this Locust has it, and notes what came of it."""
    if not hasattr(owner, method):
        return
    try:
        result = getattr(owner, method)(*args, **kwargs)
        outcome = [type(item).__name__ for item in result] if isinstance(result, list) else result
    except Exception as error:
        outcome = f"raises {type(error).__name__}"
    note(f"{'environment' if owner is environment else 'runner'}.{method}()", outcome)


def statistics(stats):
    entries = stats.entries.values()
    return {f"{e.method} {e.name}": [e.num_requests, e.num_failures] for e in entries if e.num_requests}


def _spawn_at_start(function, applies, then_quit):
    def run(environment):
        try:
            function(environment)
        except Exception:
            note("script failed", traceback.format_exc(limit=-3))
            environment.runner.quit()
        else:
            if then_quit:
                environment.runner.quit()

    started = []

    @events.test_start.add_listener
    def start(environment, **_):
        if applies() and not started:
            started.append(gevent.spawn(run, environment))


def director(function):
    """Runs in a greenlet of the master or the only process from the first `test_start` on, and then quits."""
    _spawn_at_start(function, lambda: not is_worker(), then_quit=True)


def watcher(function):
    """The same, but leaves it to others to end the run."""
    _spawn_at_start(function, lambda: not is_worker(), then_quit=False)


def beside_users(function):
    """Runs in a greenlet of each worker or the only process from the first `test_start` on."""
    _spawn_at_start(function, lambda: role() != "master", then_quit=False)


def workers_leave_together():
    """For workers that quit by themselves: the users of the first would otherwise race to the one that is left."""

    def wait(**_):
        mark("leaving")
        reach("leaving", WORKERS)

    @events.init.add_listener
    def listen(**_):
        # Locust's master would wait for these users before it reads that the second worker has left.
        os.environ["LOCUST_WAIT_FOR_WORKERS_REPORT_AFTER_RAMP_UP"] = "1"
        if is_worker():
            # Listeners of `quitting` are called in reverse, so this one precedes the message to the master.
            events.quitting.add_listener(wait)


@events.init.add_listener
def _on_init(**arguments):
    global environment
    environment = arguments["environment"]
    _write("role", "role", role())


@events.spawning_complete.add_listener
def _on_spawning_complete(**_):
    if not is_worker():
        mark("spawned")


@events.quit.add_listener
def _write_report(**_):
    # In place of --json-file, which the oldest Locust lacks. Akrida writes its own.
    if "PROBE_REPORT" in os.environ and not is_worker():
        with open(os.environ["PROBE_REPORT"], "w") as report:
            json.dump(environment.stats.serialize_stats(), report)
