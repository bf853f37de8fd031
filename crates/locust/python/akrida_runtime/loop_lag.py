"""How long a request that Python has timed itself may have waited for the interpreter."""

from __future__ import annotations

from time import perf_counter, thread_time
from typing import Any

from gevent import get_hub

from .client.tally import tally

PROBE_EVERY_S = 0.005
# The probe stops when no such request has ended for this time.
IDLE_S = 10.0


class LoopLag:
    """Watches how late the event loop runs a timer. Only computing counts: a blocking client's times are true."""

    def __init__(self) -> None:
        self.hub = get_hub()
        self.timer: Any = self.hub.loop.timer(PROBE_EVERY_S, PROBE_EVERY_S, ref=False)
        self.fired_at = self.cpu_s = self.used_at = self.stall_s = 0.0

    def fire(self) -> None:
        now, cpu_s = perf_counter(), thread_time()
        self.stall_s = min(now - self.fired_at - PROBE_EVERY_S, cpu_s - self.cpu_s)
        self.fired_at, self.cpu_s = now, cpu_s
        if now - self.used_at > IDLE_S:
            self.timer.stop()

    def record(self, milliseconds: float) -> None:
        """Records the longest recent stall within a request that ends now."""
        if get_hub() is not self.hub:
            return
        now = self.used_at = perf_counter()
        if not self.timer.active:
            self.fired_at, self.cpu_s, self.stall_s = now, thread_time(), 0.0
            self.timer.start(self.fire, update=True)
        elif now > tally.startup_ends:
            took_s, since_s = milliseconds / 1000, now - self.fired_at
            lag_s = min(self.stall_s, took_s - since_s)
            if since_s > PROBE_EVERY_S:
                # What was computed before the request began is no part of it.
                busy_s = thread_time() - self.cpu_s - max(since_s - took_s, 0)
                lag_s = max(lag_s, min(since_s - PROBE_EVERY_S, busy_s))
            tally.lags_us.append(int(lag_s * 1e6) if lag_s > 0 else 0)
