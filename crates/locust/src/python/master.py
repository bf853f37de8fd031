"""The master's half of a locustfile: what its code does on a master, once the run is over.

It is Locust's own master, without workers. The first argument is a folder, the others are Locust's. `run.json` in it has all
that was measured; `exit_code.json` gets the exit code that the code of the locustfile has chosen, or null.
"""
import json
import logging
import os
import sys


def with_numbers(pairs):
    """Locust counts by milliseconds and seconds, and names of JSON are texts."""
    return {int(name) if name.isdecimal() else name: value for name, value in pairs}


folder = sys.argv.pop(1)
sys.argv[0] = "locust"
with open(os.path.join(folder, "run.json"), encoding="utf-8") as file:
    run = json.load(file, object_pairs_hook=with_numbers)
# What the locustfile prints belongs to the log.
os.dup2(2, 1)
end_with_parent()

import gevent  # noqa: E402
from gevent.event import Event  # noqa: E402
from locust import main, runners  # noqa: E402

leave_settings_aside()
# Akrida prints the tables, and has warned of options that have no effect.
logging.getLogger("locust.stats_logger").addFilter(lambda record: False)
logging.getLogger("locust.main").addFilter(lambda record: record.levelno != logging.WARNING)

WORKER = "akrida"
masters = []
start_master = runners.MasterRunner.__init__


class NoWorkers:
    """Stands where Locust opens a port for workers."""

    def __init__(self, *_):
        pass

    def recv_from_client(self):
        Event().wait()

    def send_to_client(self, message):
        pass


def start_alone(self, *arguments, **named):
    """Locust waits for a first worker, and gives one up that is silent."""
    start_master(self, *arguments, **named)
    self.clients[WORKER] = runners.WorkerNode(WORKER, heartbeat_liveness=float("inf"))
    masters.append(self)


def take_figures(self):
    """All that was measured comes as the one report of a worker. Code of the locustfile that waits for reports does not
    get it: it would look for what its own code on workers adds."""
    for take in list(self.environment.events.worker_report._handlers):
        if str(getattr(take, "__module__", "")).startswith("locust."):
            take(client_id=WORKER, data=run["report"])
    for number, one in enumerate(run["exceptions"]):
        self.exceptions[number] = {**one, "nodes": set(one["nodes"].split(", "))}


def retell(self, user_count, spawn_rate, **_):
    """In place of a run: its beginning, its figures and its end, one after the other."""
    try:
        events = self.environment.events
        self.target_user_count, self.spawn_rate = user_count, spawn_rate
        self.environment.parsed_options.run_time = run["run_time"]
        self.stats.clear_all()
        events.test_start.fire(environment=self.environment)
        events.spawning_complete.fire(user_count=user_count)
        take_figures(self)
    finally:
        self.quit()


def retell_shape(self):
    """A load shape has been followed, and is not asked again."""
    options = self.environment.parsed_options
    self.shape_greenlet = gevent.spawn(self.start, options.num_users, options.spawn_rate)


def quit_at_once(self):
    """As Locust does it, but for the time that it gives workers for their last report."""
    self.stop(send_stop_to_client=False)
    self.greenlet.kill(block=True)


runners.rpc.Server = NoWorkers
runners.MasterRunner.__init__ = start_alone
runners.MasterRunner.start = retell
runners.MasterRunner.start_shape = retell_shape
runners.MasterRunner.quit = quit_at_once
try:
    main.main()
except SystemExit as end:
    code = chosen_code(masters[0], end.code) if masters else 1
    with open(os.path.join(folder, "exit_code.json"), "w", encoding="utf-8") as file:
        json.dump(code, file)
