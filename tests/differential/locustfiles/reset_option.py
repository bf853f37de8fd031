"""--reset-stats forgets what was before the end of the ramp."""

import probe
from locust import HttpUser, events, task


@events.test_start.add_listener
def warm_up(**_):
    events.request.fire(request_type="FIXED", name="cold", response_time=5, response_length=0, exception=OSError())


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        probe.reach("spawned")
        self.client.get("/measured")


@probe.director
def direct(environment):
    probe.until(lambda: environment.stats.get("/measured", "GET").num_requests >= 2)
    probe.note("statistics", probe.statistics(environment.stats))
