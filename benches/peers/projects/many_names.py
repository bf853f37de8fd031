"""Each combination of a country and a browser has its own headers and its own name."""

import random
from typing import Any

from locust import FastHttpUser, task

COUNTRIES = [f"C{number}" for number in range(40)]
BROWSERS = [f"Mozilla/5.0 (X11; Linux x86_64) Browser/{version}.0" for version in range(100, 120)]


class Visitor(FastHttpUser):
    @task
    def get_offers(self) -> None:
        country, browser = random.choice(COUNTRIES), random.choice(BROWSERS)
        headers = {"User-Agent": browser, "X-Country": country, "X-Forwarded-For": f"10.0.0.{random.randrange(256)}"}
        name = f"offers for {country} in {browser[-13:]}"
        response: Any
        with self.client.get("/api/offers", headers=headers, name=name, catch_response=True) as response:
            if response.status_code not in (200, 204):
                response.failure(f"status {response.status_code}")
