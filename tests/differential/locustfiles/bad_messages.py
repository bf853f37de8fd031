"""A message without a handler and a handler that raises, in both directions."""

import probe
from locust import HttpUser, events, task


def broken(**_):
    raise RuntimeError("broken handler")


@events.init.add_listener
def register(environment, **_):
    environment.runner.register_message("broken", broken)
    environment.runner.register_message("good", lambda msg, **_: probe.tally("still delivered", msg.data))


def send_all(runner):
    probe.call(runner, "send_message", "nobody_listens")
    # In the oldest Locust the exception ends the greenlet that receives all messages.
    if not (probe.IS_OLDEST and probe.WORKERS):
        probe.call(runner, "send_message", "broken")
    if probe.WORKERS:
        probe.call(runner, "send_message", "good", object())
    runner.send_message("good", f"from {probe.role()}")


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/page")


@probe.beside_users
def talk(environment):
    send_all(environment.runner)


@probe.director
def direct(environment):
    if probe.WORKERS:
        send_all(environment.runner)
    probe.reach("still delivered", 2 * probe.WORKERS or 1)
    probe.until(lambda: environment.stats.total.num_requests >= 2)
