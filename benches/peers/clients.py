"""One kind of request after another. CLIENT names the user class, and CASE the task."""

import os
import time
from typing import Any

from locust import FastHttpUser, HttpUser, constant, events

ORDER = {"customer": 42, "items": [{"sku": "A-1", "count": 2}, {"sku": "B-7", "count": 1}], "note": "by the door"}
CASE = os.environ["CASE"]
slow_requests: list[str] = []


def get(user: Any) -> None:
    user.client.get("/")


def post(user: Any) -> None:
    with user.client.post("/", json=ORDER, catch_response=True) as response:
        if not response.json():
            response.failure("no answer")


def cookie(user: Any) -> None:
    user.client.get("/cookie")


def large(user: Any) -> None:
    user.client.get("/large")


def redirect(user: Any) -> None:
    user.client.get("/redirect")


def busy(user: Any) -> None:
    """Computes for a millisecond before each request."""
    until = time.process_time() + 0.001
    while time.process_time() < until:
        pass
    user.client.get("/")


def note_slow(name: str, response_time: float, **_: Any) -> None:
    if response_time > 10_000:
        slow_requests.append(name)


if CASE == "listener":
    events.request.add_listener(note_slow)


class Visitor({"HttpUser": HttpUser, "FastHttpUser": FastHttpUser}[os.environ["CLIENT"]]):  # type: ignore[misc]
    wait_time = constant(1 if CASE == "waits" else 0)
    tasks: Any = [{"post": post, "cookie": cookie, "large": large, "redirect": redirect, "busy": busy}.get(CASE, get)]  # noqa: RUF012

    def on_start(self) -> None:
        self.client.verify = False
