"""Each task is a new visitor, with a session and a connection of its own."""

import random

from locust import User, task
from locust.clients import HttpSession


class Visitors(User):
    @task
    def visit(self) -> None:
        with HttpSession(self.host, self.environment.events.request, self) as session:
            login = {"user": f"user{random.randrange(10**6)}@example.com", "password": "a password"}
            token = session.post("/api/token", data=login).json()["token"]
            session.headers["Authorization"] = f"Bearer {token}"
            session.get("/api/profile")
            session.get("/api/items", params={"size": 20})
            session.delete("/api/session")
