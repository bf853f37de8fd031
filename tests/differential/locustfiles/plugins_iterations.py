"""-i of locust-plugins ends each process after so many tasks, and the run with the last one."""

import locust_plugins  # noqa: F401
import probe
from locust import HttpUser, events, task

probe.workers_leave_together()
events.test_stop.add_listener(lambda **_: probe.note("test_stop"))


class Reader(HttpUser):
    def on_start(self):
        probe.tally("on_start")
        probe.reach("spawned")

    @task
    def read(self):
        self.client.get("/page")
