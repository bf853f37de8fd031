"""Options of the file from all sources, those of a single worker, and options that `init` changes."""

import probe
from locust import HttpUser, events, tag, task
from locust.argument_parser import LocustArgumentParser

OWN = ("model", "verbosity", "iterations", "project", "colour", "dry", "region", "tenant", "shard", "computed")
LOCUSTS = ("num_users", "spawn_rate", "host", "tags")
parsers_built = []


@events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument("-m", "--model", choices=["small", "large"], default="small")
    parser.add_argument("-v", dest="verbosity", action="count", default=0)
    parser.add_argument("-i", "--iterations", type=int, default=0)
    # Akrida has gained an option of this name since 0.1.0.
    parser.add_argument("--project", default="none")
    parser.add_argument("--colour", action="append")
    parser.add_argument("--dry", action="store_true")
    parser.add_argument("--region", env_var="PROBE_REGION")
    parser.add_argument("--tenant")
    parser.add_argument("--shard", default="none")
    parser.add_argument("--computed", default="not yet")


def note_options(moment, environment):
    for name in OWN + LOCUSTS:
        probe.note(f"{name} in {moment}", getattr(environment.parsed_options, name))


@events.init.add_listener
def change(environment, **_):
    note_options("init", environment)
    if not probe.is_worker():
        options = environment.parsed_options
        options.num_users, options.spawn_rate, options.tags, options.computed = 4, 10, ["chosen"], "in init"
        environment.host += "/changed"


@events.test_start.add_listener
def on_test_start(environment, **_):
    note_options("test_start", environment)
    if not probe.WORKERS:
        build = LocustArgumentParser.__init__

        def counting(*args, **kwargs):
            parsers_built.append(1)
            build(*args, **kwargs)

        LocustArgumentParser.__init__ = counting


class Reader(HttpUser):
    wait_time = probe.ONCE

    @tag("chosen")
    @task
    def read(self):
        self.client.get("/" + self.environment.parsed_options.model)

    @task(1000)
    def other(self):
        self.client.get("/untagged")


@probe.director
def direct(environment):
    probe.reach("spawned")
    probe.until(lambda: environment.stats.total.num_requests >= environment.runner.target_user_count)
    probe.note("users", environment.runner.user_count)
    probe.note("parsers built during the ramp", len(parsers_built))
