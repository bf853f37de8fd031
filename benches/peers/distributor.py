"""Users take numbers from the master without a pause, each by a message and its reply.

The master counts them for WATCH_S after WARM_UP_S, writes the round trips per second to RESULT, and quits.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import gevent  # type: ignore[import-untyped, unused-ignore]
from gevent.event import AsyncResult  # type: ignore[import-untyped, unused-ignore]
from locust import User, events, task
from locust.env import Environment
from locust.runners import MasterRunner

handed_out = 0
waiting: dict[int, AsyncResult[int]] = {}


def on_request(environment: Environment, msg: Any, **_: object) -> None:
    global handed_out
    assert environment.runner
    handed_out += 1
    environment.runner.send_message("item", {"user": msg.data["user"], "item": handed_out}, msg.node_id)


def on_item(msg: Any, **_: object) -> None:
    waiting.pop(msg.data["user"]).set(msg.data["item"])


def measure(runner: MasterRunner) -> None:
    gevent.sleep(float(os.environ["WARM_UP_S"]))
    before, began = handed_out, time.monotonic()
    gevent.sleep(float(os.environ["WATCH_S"]))
    Path(os.environ["RESULT"]).write_text(str((handed_out - before) / (time.monotonic() - began)))
    runner.quit()


def on_init(environment: Environment, **_: object) -> None:
    runner = environment.runner
    assert runner
    runner.register_message("request", on_request)
    runner.register_message("item", on_item)
    if isinstance(runner, MasterRunner):
        listen(events.spawning_complete, lambda **_: gevent.spawn(measure, runner))


def listen(hook: Any, listener: Callable[..., object]) -> None:
    """Locust's `add_listener` has no type annotations."""
    hook.add_listener(listener)


listen(events.init, on_init)


class Taker(User):
    @task
    def take(self) -> None:
        reply = waiting[id(self)] = AsyncResult()
        self.environment.runner.send_message("request", {"user": id(self)})
        reply.get()
