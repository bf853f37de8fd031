"""Listeners export each request with its context, and tasks report their own duration."""

import collections
import random
import time
from typing import Any

from locust import FastHttpUser, events, task

points: collections.deque[dict[str, Any]] = collections.deque(maxlen=1000)
statuses: collections.Counter[int] = collections.Counter()


def export(request_type: str, name: str, response_time: float, context: Any, exception: Any, **_: Any) -> None:
    points.append({"method": request_type, "name": name, "ms": response_time, "ok": not exception, **context})


def count_status(response: Any = None, **_: Any) -> None:
    if response is not None:
        statuses[response.status_code] += 1


events.request.add_listener(export)
events.request.add_listener(count_status)


class Tenant(FastHttpUser):
    def on_start(self) -> None:
        self.tenant = f"tenant-{random.randrange(100)}"

    def context(self) -> dict[str, str]:
        return {"tenant": self.tenant}

    @task
    def open_dashboard(self) -> None:
        began, headers = time.perf_counter(), {"X-Tenant": self.tenant}
        for panel in ("summary", "alerts", "usage"):
            self.client.get(f"/api/{panel}", headers=headers, context={"panel": panel})
        took_ms = (time.perf_counter() - began) * 1000
        events.request.fire(
            request_type="PAGE", name="dashboard", response_time=took_ms, response_length=0, context={}, exception=None
        )
