"""Tasks call an API class, which adds headers, names each request and checks its answer."""

import random
import uuid
from typing import Any

from locust import HttpUser, task


class Api:
    def __init__(self, client: Any) -> None:
        self.client, self.token = client, uuid.uuid4().hex

    def call(self, method: str, template: str, *parts: object, **options: Any) -> Any:
        headers = {"Authorization": f"Bearer {self.token}", "X-Request-Id": str(uuid.uuid4())}
        path = template.format(*parts)
        with self.client.request(
            method, path, name=template, headers=headers, timeout=30, catch_response=True, **options
        ) as response:
            if response.ok and "json" in response.headers["Content-Type"]:
                return response.json()
            response.failure(f"status {response.status_code}")


class Customer(HttpUser):
    def on_start(self) -> None:
        self.api = Api(self.client)

    @task(3)
    def search(self) -> None:
        params = {"q": random.choice(("desk lamp", "chair", "shelf")), "page": random.randrange(50), "size": 20}
        found = self.api.call("GET", "/api/items", params=params)
        self.api.call("GET", "/api/items/{}", found["items"][0]["id"] + random.randrange(10**6))

    @task
    def order(self) -> None:
        lines = [{"item": random.randrange(10**6), "count": count} for count in range(1, 4)]
        self.api.call("POST", "/api/carts/{}/lines", uuid.uuid4(), json={"lines": lines})
