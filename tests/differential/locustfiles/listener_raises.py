"""A listener of the event `probe.VARIANT` raises an exception."""

import probe
from locust import HttpUser, events, task


def broken(**_):
    raise RuntimeError(f"broken {probe.VARIANT} listener")


hook = getattr(events, probe.VARIANT)
hook.add_listener(lambda **_: probe.seen("first listener"))
hook.add_listener(broken)
hook.add_listener(lambda **_: probe.seen("last listener"))
events.quit.add_listener(lambda exit_code, **_: probe.note("event quit", exit_code))


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/page")
        self.client.get("/next")


@probe.director
def direct(environment):
    probe.until(lambda: environment.stats.total.num_requests >= 4)
