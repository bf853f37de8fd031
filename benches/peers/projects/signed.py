"""An auth object signs each request, and a hook looks at each response."""

import hmac
import random
import time
from typing import Any

from locust import HttpUser, task


class Signature:
    def __init__(self, key: bytes) -> None:
        self.key = key

    def __call__(self, request: Any) -> Any:
        now = str(int(time.time()))
        text = f"{request.method}\n{request.path_url}\n{now}\n".encode() + (request.body or b"")
        request.headers["X-Date"] = now
        request.headers["Authorization"] = f"HMAC {hmac.new(self.key, text, 'sha256').hexdigest()}"
        return request


class Partner(HttpUser):
    def on_start(self) -> None:
        self.client.auth = Signature(random.randbytes(32))
        self.client.hooks["response"].append(self.note_response)

    def note_response(self, response: Any, **_: Any) -> None:
        response.raise_for_status()
        self.last_request_id = response.headers["X-Request-Id"]

    @task(2)
    def read_invoice(self) -> None:
        self.client.get(f"/api/invoices/{random.randrange(10**6)}", name="invoice").json()

    @task
    def pay(self) -> None:
        self.client.post("/api/payments", json={"invoice": random.randrange(10**6), "cents": 1999, "currency": "EUR"})
