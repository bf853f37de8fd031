"""Users that end by themselves on a worker, as by `StopUser`.

Locust replaces them at each step of a ramp, once a second. Akrida takes more steps, which would multiply their work.
"""

from __future__ import annotations

import math
import time
from typing import Any, Callable

import gevent

from .ledger import ledger
from .patching import wrap

# Orders that are meant to be a second apart may arrive a little closer.
REPLACE_INTERVAL_S = 0.9
# An order that follows another this closely may have been held back by the bridge, for up to 0.2 s.
HELD_BACK_MAX_S = 0.3


class EndedUsers:
    def __init__(self, runner: Any) -> None:
        self.runner = runner
        self.reset()
        runner.environment.events.test_start.add_listener(self.reset)
        wrap(runner, "spawn_users", self.spawn_users)

    def reset(self, **_: Any) -> None:
        # The last order whose users have all started.
        self.order: dict[str, int] = {}
        self.ordered_at = self.replaced_at = -math.inf

    def spawn_users(
        self, spawn: Callable[..., Any], user_classes_spawn_count: dict[str, int], wait: bool = False
    ) -> Any:
        missing, order = user_classes_spawn_count, self.runner.target_user_classes_count
        if gevent.getcurrent() is not self.runner.spawning_greenlet:
            return spawn(missing, wait)
        # An order that only completes the users of the last second is no new step.
        now = time.monotonic()
        due_at = self.ordered_at if now < self.ordered_at + HELD_BACK_MAX_S else now
        self.ordered_at = now
        if order != self.order and due_at >= self.replaced_at + REPLACE_INTERVAL_S:
            self.replaced_at = due_at
        else:
            added = {name: count - self.order.get(name, 0) for name, count in order.items()}
            missing = {name: min(count, added[name]) for name, count in missing.items() if added[name] > 0}
        ledger.keep_ended({name: count - missing.get(name, 0) for name, count in user_classes_spawn_count.items()})
        users = spawn(missing, wait)
        self.order = order
        return users
