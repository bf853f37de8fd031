"""--json beside a file that prints."""

import probe
from locust import HttpUser, events, task


@events.test_start.add_listener
def on_test_start(**_):
    if not probe.is_worker():
        print("printed by the file")


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/page")
        events.request.fire(request_type="FIXED", name="timed", response_time=40, response_length=3, exception=None)


@probe.director
def direct(environment):
    probe.until(lambda: environment.stats.total.num_requests >= 4)
