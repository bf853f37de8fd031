"""Each call posts a JSON document, and validates the one that comes back."""

import random
import uuid
from typing import Any

from locust import FastHttpUser, task


class Agent(FastHttpUser):
    def on_start(self) -> None:
        self.headers = {"Authorization": f"Bearer {uuid.uuid4().hex * 8}", "Accept": "application/json"}

    def call(self, method: str, **params: Any) -> None:
        document = {"jsonrpc": "2.0", "id": str(uuid.uuid4()), "method": method, "params": params}
        response: Any
        with self.client.post(
            "/rpc", json=document, headers=self.headers, name=method, catch_response=True
        ) as response:
            self.last_request_id = response.headers.get("X-Request-Id")
            answer = response.json()
            if response.status_code == 200 and all(item["cents"] > 0 for item in answer["result"]["items"]):
                response.success()
            else:
                response.failure(answer.get("error"))

    @task(2)
    def search(self) -> None:
        self.call("items.search", text="lamp", filters={"cents": {"below": random.randrange(5000)}}, limit=20)

    @task
    def update(self) -> None:
        self.call("items.update", items=[{"id": random.randrange(10**6), "cents": 100 * n} for n in range(10)])
