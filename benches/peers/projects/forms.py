"""A browser's way through a site: pages, forms with a token, redirects, and a cookie that changes."""

import random
import re

from locust import HttpUser, SequentialTaskSet, task

CSRF = re.compile(r'name="csrf" value="([^"]+)"')
BROWSER = {"User-Agent": "Mozilla/5.0 (X11; Linux x86_64) Browser/120.0", "Accept-Language": "en-GB,en;q=0.8"}


class Checkout(SequentialTaskSet):
    def open(self, page: str) -> None:
        with self.client.get(f"/pages/{page}", headers=BROWSER, catch_response=True) as response:
            if found := CSRF.search(response.text):
                self.csrf = found[1]
            else:
                response.failure("no form")

    def submit(self, form: str, **fields: object) -> None:
        data = {"csrf": self.csrf, **fields}
        with self.client.post(f"/forms/{form}", data=data, headers=BROWSER, catch_response=True) as response:
            if "/account" not in response.url or not any("session" in hop.cookies for hop in response.history):
                response.failure("not signed in")

    @task
    def sign_in(self) -> None:
        self.client.cookies.clear()
        self.open("sign-in")
        self.submit("sign-in", email=f"user{random.randrange(10**6)}@example.com", password="a password")

    @task
    def order(self) -> None:
        self.open("offers")
        self.open("cart")
        self.submit("order", item=random.randrange(10**6), street="1 High Street", city="Bath", note="Ring twice!")


class Shopper(HttpUser):
    tasks = [Checkout]  # noqa: RUF012
