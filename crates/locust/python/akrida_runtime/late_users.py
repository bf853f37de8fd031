"""Users that start late. Locust creates one after another, so a slow `__init__` holds up the whole ramp."""

from __future__ import annotations

import time
from typing import Any, Callable

import gevent

from .patching import wrap

REPORT_KEY = "akrida_late_users"
# Locust starts the users of this time at once, so the next ones are due only after it.
STEP_S = 1.0
SLOW_INIT = "users start late, because their __init__ waits and holds up the others; do slow work in on_start"


class LateUsers:
    def __init__(self, runner: Any, warn: Callable[[str], None]) -> None:
        self.runner, self.warn = runner, warn
        # Of the ramp that the runner starts next. A worker gets each step as a ramp of its own.
        self.next_rate_per_s = 0.0
        self.reset()
        runner.environment.events.test_start.add_listener(self.reset)
        wrap(runner, "spawn_users", self.spawn_users)

    def reset(self, **_: Any) -> None:
        # The greenlet of the last ramp, and its course.
        self.ramp: Any = None
        self.began_at = self.rate_per_s = 0.0
        self.first_due = self.target = 0
        # Of its last step: the users before and after it, and the group's count of starts before it.
        self.before = self.after = self.starts_before = 0
        self.unfinished_since: float | None = None

    def spawn_users(
        self, spawn: Callable[..., Any], user_classes_spawn_count: dict[str, int], wait: bool = False
    ) -> Any:
        runner, now = self.runner, time.monotonic()
        if gevent.getcurrent() is not runner.spawning_greenlet:
            return spawn(user_classes_spawn_count, wait)
        before = sum(runner.user_classes_count.values())
        after = before + sum(user_classes_spawn_count.values())
        if self.ramp is not runner.spawning_greenlet:
            was_interrupted = self.ramp is not None and isinstance(self.ramp.value, gevent.GreenletExit)
            self.first_due = after + (self.count_behind() if was_interrupted else 0)
            self.ramp, self.began_at = runner.spawning_greenlet, now
            self.target, self.rate_per_s = runner.target_user_count, self.next_rate_per_s
        self.before, self.after, self.starts_before = before, after, runner.user_greenlets.starts
        self.unfinished_since = self.unfinished_since or now
        users = spawn(user_classes_spawn_count, wait)
        self.unfinished_since = None
        return users

    def count_behind(self) -> int:
        further = int(self.rate_per_s * max(time.monotonic() - self.began_at - STEP_S, 0))
        reached: int = min(self.before + self.runner.user_greenlets.starts - self.starts_before, self.after)
        return max(min(self.first_due + further, self.target) - reached, 0)

    def report(self) -> dict[str, int]:
        late = self.count_behind() if self.ramp else 0
        if late and self.unfinished_since and time.monotonic() > self.unfinished_since + STEP_S:
            self.warn(SLOW_INIT)
        return {REPORT_KEY: late}
