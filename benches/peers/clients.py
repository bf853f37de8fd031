"""One kind of request after another. CLIENT names the user class, and CASE the task."""

import os
import ssl
import time
from typing import Any

from locust import FastHttpUser, HttpUser, constant, events
from requests.adapters import HTTPAdapter

ORDER = {"customer": 42, "items": [{"sku": "A-1", "count": 2}, {"sku": "B-7", "count": 1}], "note": "by the door"}
CASE = os.environ["CASE"]
HAS_CONTEXT = CASE.startswith("context")
CERTIFICATE = os.path.join(os.environ.get("CERTIFICATES", ""), "server.pem")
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


def create_context(cafile: object = None) -> ssl.SSLContext:
    """Verifies the server, and has a client certificate."""
    kind = type("Context", (ssl.SSLContext,), {}) if CASE == "context_class" else ssl.SSLContext
    context: ssl.SSLContext = kind(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(CERTIFICATE)
    context.load_cert_chain(CERTIFICATE, CERTIFICATE.replace(".pem", ".key"))
    return context


class ContextAdapter(HTTPAdapter):
    def init_poolmanager(self, *arguments: Any, **options: Any) -> None:
        super().init_poolmanager(*arguments, **options, ssl_context=create_context())


if CASE == "listener":
    events.request.add_listener(note_slow)


class Visitor({"HttpUser": HttpUser, "FastHttpUser": FastHttpUser}[os.environ["CLIENT"]]):  # type: ignore[misc]
    wait_time = constant(1 if CASE == "waits" else 0)
    tasks: Any = [{"post": post, "cookie": cookie, "large": large, "redirect": redirect, "busy": busy}.get(CASE, get)]  # noqa: RUF012

    insecure = not HAS_CONTEXT
    ssl_context_factory = staticmethod(create_context) if HAS_CONTEXT else None

    def on_start(self) -> None:
        self.client.verify = HAS_CONTEXT and CERTIFICATE
        if HAS_CONTEXT and isinstance(self, HttpUser):
            self.client.mount("https://", ContextAdapter())
