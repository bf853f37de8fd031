"""The number of users that a load shape sees on a master.

Locust's master waits for a ramp before the next tick, so a shape may add to the current count. Here the last users of a
ramp are often not reported by then, and such a shape would lose them in every tick. So it waits for them.
"""

from __future__ import annotations

import math
import time
from typing import Any

import gevent

# Locust starts a second's users at once, so its ramp is over that much earlier.
STEP_S = 1.0
# How long Locust's master waits for the workers' counts after a ramp. Users that have ended never arrive.
REPORT_WAIT_S = 1.0
POLL_S = 0.02


class Ramps:
    def __init__(self, runner: Any) -> None:
        self.runner, self.read_reported = runner, type(runner).user_count.fget
        # Of the last ramp: its target, and the time in which a shape waits for it.
        self.to_users = 0
        self.waits_from = self.waits_until = -math.inf
        type(runner).user_count = property(self.read_user_count)

    def begin(self, users: int, rate_per_s: float) -> None:
        now, ramp_s = time.monotonic(), abs(users - self.read_reported(self.runner)) / rate_per_s
        self.to_users, self.waits_until = users, now + ramp_s + REPORT_WAIT_S
        # In Locust a short ramp is over by the next tick, which comes early here if the last one has waited.
        self.waits_from = now if ramp_s <= 2 * STEP_S else now + ramp_s - STEP_S

    def await_last_step(self) -> None:
        while (
            self.read_reported(self.runner) != self.to_users and self.waits_from <= time.monotonic() < self.waits_until
        ):
            gevent.sleep(POLL_S)

    def read_user_count(self, runner: Any) -> int:
        if runner is self.runner and gevent.getcurrent() is runner.shape_greenlet:
            self.await_last_step()
        reported: int = self.read_reported(runner)
        return reported
