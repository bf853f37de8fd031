"""The checks of locust-plugins decide the exit code; half of the requests fail."""

import locust_plugins  # noqa: F401
import probe
from locust import HttpUser, events, task

events.quit.add_listener(lambda exit_code, **_: probe.note("event quit", exit_code))


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/page")
        self.client.get("/bad")


@probe.director
def direct(environment):
    probe.until(lambda: environment.stats.total.num_requests >= 4)
