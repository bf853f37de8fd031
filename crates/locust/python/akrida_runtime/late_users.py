"""Users that start late: Locust waits for `test_start`, and then creates one user after another."""

from __future__ import annotations

import time
from typing import Any, Callable

import gevent

from .ledger import ledger
from .notices import notices
from .patching import wrap

# The time that Locust gives each step of a ramp.
STEP_S = 1.0
SLOW_INIT = "users start late, because their __init__ waits and holds up the others; do slow work in on_start"


class LateUsers:
    """For one process. With workers, the bridge knows which of its commands are not executed."""

    def __init__(self, runner: Any) -> None:
        self.runner = runner
        # The plan of the last ramp.
        self.began_at = self.rate_per_s = 0.0
        self.from_users = self.to_users = 0
        # Its last step: the users before and after it, and the group's count of starts before it.
        self.before = self.after = self.starts_before = 0
        wrap(runner, "spawn_users", self.spawn_users)

    def begin_ramp(self, users: int, rate_per_s: float) -> None:
        behind = self.count_behind(0)
        self.begin_step(0)
        self.from_users, self.to_users = self.before + behind, users
        self.began_at, self.rate_per_s = time.monotonic(), rate_per_s

    def begin_step(self, added: int) -> None:
        self.before = sum(self.runner.user_classes_count.values())
        self.after, self.starts_before = self.before + added, self.runner.user_greenlets.starts

    def spawn_users(
        self, spawn: Callable[..., Any], user_classes_spawn_count: dict[str, int], wait: bool = False
    ) -> Any:
        if gevent.getcurrent() is self.runner.spawning_greenlet:
            self.begin_step(sum(user_classes_spawn_count.values()))
            # Each step replaces the users that have ended.
            ledger.keep_ended({})
        return spawn(user_classes_spawn_count, wait)

    def count(self) -> int:
        """None are late until the ramp is more than a step behind."""
        return self.count_behind(0) if self.count_behind(STEP_S) else 0

    def count_behind(self, grace_s: float) -> int:
        ramp = self.runner.spawning_greenlet
        # After an exception in a user's `__init__`, the rest of the ramp never starts.
        if ramp is None or ramp.successful():
            return 0
        elapsed_s = max(time.monotonic() - self.began_at - grace_s, 0)
        due = min(self.from_users + self.rate_per_s * elapsed_s, self.to_users)
        reached: int = min(self.before + self.runner.user_greenlets.starts - self.starts_before, self.after)
        return max(int(due) - reached, 0)


def on_slow_constructor(runner: Any) -> None:
    """The next step may kill one that is too slow, so the time runs until a step is complete."""
    watchdog: Any = None

    def spawn_users(spawn: Callable[..., Any], user_classes_spawn_count: dict[str, int], wait: bool = False) -> Any:
        nonlocal watchdog
        if wait or gevent.getcurrent() is not runner.spawning_greenlet:
            return spawn(user_classes_spawn_count, wait)
        watchdog = watchdog or gevent.spawn_later(STEP_S, warn_if_spawning)
        users = spawn(user_classes_spawn_count, wait)
        watchdog.kill(block=False)
        return users

    def warn_if_spawning() -> None:
        if runner.spawning_greenlet:
            notices.warn("slow_code", SLOW_INIT)

    wrap(runner, "spawn_users", spawn_users)
