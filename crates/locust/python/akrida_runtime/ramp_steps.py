"""What the steps of a ramp have started, in one process and on a worker."""

from __future__ import annotations

import math
import time
from typing import Any

from .rows import count_out_of_rows

# The time that Locust gives each step of a ramp.
STEP_S = 1.0
# Orders that are meant to be a second apart may arrive a little closer.
REPLACE_INTERVAL_S = 0.9
# An order that follows another this closely may have been held back by the bridge, for up to 0.2 s.
HELD_BACK_MAX_S = 0.3


class Steps:
    def begin_step(self, missing: dict[str, int]) -> dict[str, int]:
        """Returns how many of the missing users are to start."""
        return missing

    def end_step(self) -> None:
        """They have all started."""


class LocalSteps(Steps):
    """Counts late users: Locust waits for `test_start`, and then creates one user after another.

    With workers, the bridge knows which of its commands are not executed.
    """

    def __init__(self, runner: Any) -> None:
        self.runner = runner
        # The plan of the last ramp.
        self.began_at = self.rate_per_s = 0.0
        self.from_users = self.to_users = 0
        # Its last step: the users before and after it, and the group's count of starts before it.
        self.before = self.after = self.starts_before = 0

    def begin_ramp(self, users: int, rate_per_s: float) -> None:
        behind = self.count_behind(0)
        self.begin_step({})
        self.from_users, self.to_users = self.before + behind, users
        self.began_at, self.rate_per_s = time.monotonic(), rate_per_s

    def begin_step(self, missing: dict[str, int]) -> dict[str, int]:
        self.before = sum(self.runner.user_classes_count.values()) + sum(count_out_of_rows().values())
        self.after, self.starts_before = self.before + sum(missing.values()), self.runner.user_greenlets.starts
        return missing

    def count_late(self) -> int:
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


class WorkerSteps(Steps):
    """Replaces users that have ended once a second, as Locust does. More steps would multiply their work."""

    def __init__(self, runner: Any) -> None:
        self.runner = runner
        self.reset()
        runner.environment.events.test_start.add_listener(self.reset)

    def reset(self, **_: Any) -> None:
        # The last order, and the last one whose users have all started.
        self.order: dict[str, int] = {}
        self.completed: dict[str, int] = {}
        self.ordered_at = self.replaced_at = -math.inf

    def begin_step(self, missing: dict[str, int]) -> dict[str, int]:
        # An order that only completes the users of the last second is no new step.
        now = time.monotonic()
        due_at = self.ordered_at if now < self.ordered_at + HELD_BACK_MAX_S else now
        self.order, self.ordered_at = self.runner.target_user_classes_count, now
        if self.order != self.completed and due_at >= self.replaced_at + REPLACE_INTERVAL_S:
            self.replaced_at = due_at
            return missing
        added = {name: count - self.completed.get(name, 0) for name, count in self.order.items()}
        return {name: min(count, added[name]) for name, count in missing.items() if added[name] > 0}

    def end_step(self) -> None:
        self.completed = self.order
