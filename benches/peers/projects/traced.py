"""A tracing library wraps requests and urllib3. The outer span adds a header, and suppresses the inner one."""

import collections
import contextvars
import random
import time
from typing import Any

import requests
import urllib3
from locust import HttpUser, task

spans: collections.deque[dict[str, Any]] = collections.deque(maxlen=1000)
current: contextvars.ContextVar[Any] = contextvars.ContextVar("span", default=None)
stock_send, stock_urlopen = requests.Session.send, urllib3.HTTPConnectionPool.urlopen


def send(session: Any, request: Any, **options: Any) -> Any:
    span = {"method": request.method, "url": request.url, "began_ns": time.time_ns()}
    request.headers["traceparent"] = f"00-{random.getrandbits(128):032x}-{random.getrandbits(64):016x}-01"
    token = current.set(span)
    try:
        response = stock_send(session, request, **options)
    finally:
        current.reset(token)
    spans.append({**span, "status": response.status_code, "version": response.raw.version, "ended_ns": time.time_ns()})
    return response


def urlopen(pool: Any, method: str, url: str, *arguments: Any, **options: Any) -> Any:
    if current.get() is None:
        spans.append({"method": method, "url": url, "began_ns": time.time_ns()})
    return stock_urlopen(pool, method, url, *arguments, **options)


type.__setattr__(requests.Session, "send", send)
type.__setattr__(urllib3.HTTPConnectionPool, "urlopen", urlopen)


class Shopper(HttpUser):
    @task(3)
    def view_item(self) -> None:
        self.client.get(f"/api/items/{random.randrange(10)}")

    @task
    def add_to_cart(self) -> None:
        self.client.post("/api/cart", json={"item": random.randrange(10), "count": 1})
