"""The distributor of locust-plugins hands out each item once."""

import probe
from locust import HttpUser, events, task
from locust_plugins.distributor import Distributor

USERS, ITEMS_PER_USER = 4, 50
distributors = {}


@events.init.add_listener
def create(environment, **_):
    items = None if probe.is_worker() else ({"id": number} for number in range(USERS * ITEMS_PER_USER))
    distributors["items"] = Distributor(environment, items, "items")


class Buyer(HttpUser):
    wait_time = probe.ONCE

    @task
    def buy(self):
        numbers = [next(distributors["items"])["id"] for _ in range(ITEMS_PER_USER)]
        probe.tally("in ascending order", numbers == sorted(numbers))
        for number in numbers:
            self.client.get(f"/item/{number}", name="/item")


@probe.director
def direct(environment):
    probe.until(lambda: environment.stats.total.num_requests >= USERS * ITEMS_PER_USER)
