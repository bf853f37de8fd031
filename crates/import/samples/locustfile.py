"""Load of the shop."""
import logging
import random
import time

from locust import FastHttpUser, HttpUser, LoadTestShape, SequentialTaskSet, TaskSet, between, constant_pacing, events, tag, task

PRODUCTS = [1, 2, 3]
API = "/api/v1"


@events.test_start.add_listener
def on_test_start(environment, **kwargs):
    logging.info("started")


class Checkout(SequentialTaskSet):
    @task
    def cart(self):
        self.client.post(f"{API}/cart", json={"product": random.choice(PRODUCTS), "count": 1})

    @task
    def pay(self):
        with self.client.post(API + "/pay", data={"card": "test"}, catch_response=True) as response:
            if response.status_code == 402:
                response.success()
            if "declined" in response.text:
                response.failure("declined")
        self.interrupt()


class ShopUser(HttpUser):
    abstract = True
    wait_time = between(1, 2.5)

    def on_start(self):
        answer = self.client.post("/login", {"user": "ann", "password": "secret"})
        self.token = answer.json()["token"]


class Visitor(ShopUser):
    host = "http://shop.example"
    weight = 3
    tasks = {Checkout: 1}

    @task(5)
    def browse(self):
        """Looks at some products."""
        for number in range(1, 4):
            self.client.get(f"/products/{number}", name="/products/[id]", headers={"Authorization": f"Bearer {self.token}"})
            time.sleep(0.5)

    @tag("search", "slow")
    @task
    def search(self):
        word = random.choice(["red", "blue"])
        self.client.get("/search?q=%s" % word, name="/search", timeout=5)
        if random.random() < 0.1:
            self.client.get("/help")


class Poller(FastHttpUser):
    wait_time = constant_pacing(10)
    fixed_count = 1

    @task
    def status(self):
        self.client.get("/status")


class Computed(HttpUser):
    @task
    def anything(self):
        self.client.get(next_url())


class Stages(LoadTestShape):
    def tick(self):
        return None
