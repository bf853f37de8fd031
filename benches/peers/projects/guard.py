"""Loaded beside each of the other files. It ends a run that has a failure, whose cost would mean nothing."""

import os
from typing import Any

import gevent
import locust


def give_up(problem: object) -> None:
    print(f"the run is not healthy: {problem!r}", flush=True)
    os._exit(1)


def watch(stats: Any) -> None:
    while not stats.errors:
        gevent.sleep(0.25)
    give_up([(error.name, error.error) for error in stats.errors.values()])


locust.events.test_start.add_listener(lambda environment, **_: gevent.spawn(watch, environment.stats))
locust.events.user_error.add_listener(lambda exception, **_: give_up(exception))
