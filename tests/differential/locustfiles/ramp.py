"""The file changes the number of users of a running test."""

import probe
from locust import HttpUser, events, task


@events.test_start.add_listener
def on_test_start(**_):
    probe.note("test_start")


@events.spawning_complete.add_listener
def on_spawning_complete(user_count, **_):
    if not probe.is_worker():
        probe.note("spawning_complete", [user_count, probe.environment.runner.user_count])


class Light(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/" + type(self).__name__)

    def on_stop(self):
        probe.tally("on_stop", type(self).__name__)


class Heavy(Light):
    weight = 2


def settle(runner, label, ramps, requests):
    probe.reach("spawned", ramps)
    probe.until(lambda: runner.stats.total.num_requests >= requests and runner.state == "running")
    classes = runner.reported_user_classes_count if probe.WORKERS else runner.user_classes_count
    probe.note(label, [runner.user_count, runner.target_user_count, classes, runner.target_user_classes_count])


@probe.director
def direct(environment):
    runner = environment.runner
    settle(runner, "after the first ramp", 1, 6)
    runner.start(12, 20)
    settle(runner, "after ramp up", 2, 12)
    runner.start(6, 20)
    settle(runner, "after ramp down", 3, 12)
    probe.reach("on_stop", 6)
