"""Selected classes, weights, fixed counts, tags, task sets, and tasks that are assigned at run time."""

import probe
from locust import HttpUser, SequentialTaskSet, tag, task


class Steps(SequentialTaskSet):
    def on_start(self):
        self.steps = []

    @task
    def first(self):
        self.steps.append("first")

    @tag("skipped")
    @task
    def skipped(self):
        self.steps.append("skipped")

    @task
    def last(self):
        self.client.get("/" + "/".join([*self.steps, "last"]))
        self.user.wait_time = lambda: 3600
        self.interrupt(reschedule=False)

    def on_stop(self):
        probe.tally("task set left")


class Ordered(HttpUser):
    weight = 2
    tasks = (Steps,)


class Late(HttpUser):
    wait_time = probe.ONCE

    def on_start(self):
        self.tasks = [lambda user: user.client.get("/late")]


class Fixed(HttpUser):
    fixed_count = 1
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/fixed")


class NotSelected(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/not-selected")


@probe.director
def direct(environment):
    probe.note("classes", sorted(environment.user_classes_by_name))
    probe.until(lambda: environment.stats.total.num_requests >= 7)
