"""The listeners of locust-plugins react to failed requests and to exceptions."""

import probe
from locust import HttpUser, events, task
from locust_plugins import listeners


@events.init.add_listener
def listen(environment, **_):
    listeners.RunOnFail(environment, lambda exception, name, **_: probe.tally("on fail", [name, repr(exception)]))
    listeners.RunOnUserError(environment, lambda _user, exception, _tb: probe.tally("on user error", repr(exception)))
    listeners.StopUserOnFail(environment)


class Reader(HttpUser):
    has_raised = False

    @task
    def read(self):
        if not self.has_raised:
            self.has_raised = True
            probe.reach("spawned")
            raise RuntimeError("task failed on purpose")
        self.client.get("/bad")
        self.client.get("/not-reached")

    def on_stop(self):
        probe.tally("on_stop")


@probe.director
def direct(environment):
    probe.reach("on_stop", 2)
    probe.until(lambda: environment.stats.total.num_failures >= 2 and environment.runner.user_count == 0)
