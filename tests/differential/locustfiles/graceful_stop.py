"""Users are in a task when the test stops, and their on_stop is slow."""

import gevent
import probe
from locust import HttpUser, events, task


@events.test_stop.add_listener
def on_test_stop(**_):
    if probe.role() != "master":
        probe.note("users at test_stop", probe.environment.runner.user_count)


class Reader(HttpUser):
    @task
    def read(self):
        self.client.get("/begin")
        probe.mark("in task")
        # Only a stop timeout sets this state; without one the user is killed here.
        probe.until(lambda: self._state == "stopping")
        gevent.sleep(0.2)
        self.client.get("/end")

    def on_stop(self):
        for number in range(3):
            gevent.sleep(0.6)
            self.client.delete(f"/cleanup/{number}")


@probe.director
def direct(_):
    probe.reach("spawned")
    probe.reach("in task", 2)
