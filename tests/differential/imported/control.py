"""Functions, branches, loops, and values that tasks keep."""

import logging
import random
import re
from typing import Any

from locust import HttpUser, SequentialTaskSet, task
from locust.exception import StopUser


def path_of(page: int, prefix: str = "/pages") -> str:
    if page > 1:
        return f"{prefix}/{page}"
    return prefix


class Round(SequentialTaskSet):
    visits = 0

    def on_start(self) -> None:
        self.ids: list[int] = []
        self.client.get(f"/begin/{self.user.rounds}")

    @task(2)
    def create(self) -> None:
        self.visits += 1
        response = self.client.post("/items", json={"visit": self.visits}, headers=self.user.headers)
        if response.status_code != 200:
            logging.error("no item: %s", response.text)
            return
        self.ids.append(response.json()["id"] + self.visits)

    @task
    def read(self) -> None:
        data = self.client.get("/items").json()
        total = 0
        for item in data["items"]:
            for page in range(1, 3):
                total += page
                self.client.get(path_of(page), params={"item": item["id"], "total": total})
        for name, value in {"a": 1, "b": total}.items():
            self.client.get(f"/{name}/{value}/{data.get('missing', 'default')}")
        self.client.get("/to" + data["next"])
        if self.ids and len(self.ids) > 1:
            self.client.delete(f"/items/{self.ids.pop()}/{self.ids[0]}")

    @task
    def leave(self) -> None:
        self.user.rounds += 1
        if self.user.rounds == 2:
            self.client.get("/end")
            raise StopUser
        self.user.log_in("again")
        self.client.headers["X-Round"] = f"{self.user.rounds}"
        self.interrupt()


class Base(HttpUser):
    abstract = True

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.rounds = 0

    def on_start(self) -> None:
        self.log_in("first")
        self.client.headers["X-Round"] = "first"

    def log_in(self, reason: str) -> None:
        token = self.client.post("/login").json()["token"]
        self.headers = {"Authorization": f"Bearer {token}", "X-Reason": reason}


class Visitor(Base):
    tasks = (Round,)

    def on_start(self) -> None:
        super().on_start()
        missing = self.client.get("/status/404")
        if missing.ok:
            self.lost = missing.json()["no such key"]
            kind = "ok"
        elif random.random() < 2 and "token" in missing.text:
            kind = missing.headers["location"]
        else:
            kind = "other"
        page = self.client.get("/page")
        found = re.search(r'"id": (\d+)', page.text)
        name = page.json()["user"]["first name"] if found else None
        self.client.post("/kind", json=[kind, found.group(1), name, hasattr(self, "lost"), page.json().get("no")])
