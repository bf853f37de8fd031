"""The ways in which a run ends, and their exit codes."""

import sys

import probe
from locust import HttpUser, events, exception, task
from probe import VARIANT

if VARIANT == "quit_in_task":
    probe.workers_leave_together()


def listen(name):
    def listener(exit_code=None, **_):
        probe.note(f"event {name}", exit_code)
        probe.note("order", name)
        if f"exit_in_{name}" == VARIANT and not probe.is_worker():
            sys.exit(6)
        if (VARIANT, name) == ("stop_test", "test_start"):
            raise exception.StopTest("enough")

    getattr(events, name).add_listener(listener)


for event in ("init", "test_start", "test_stopping", "test_stop", "quitting", "quit"):
    listen(event)


@events.quitting.add_listener
def judge(environment, **_):
    if VARIANT.startswith("own_") and not probe.is_worker():
        environment.process_exit_code = 7 if VARIANT == "own_code" else 0


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        if VARIANT == "run_time":
            return
        self.client.get("/bad" if VARIANT in ("failure", "failure_code", "own_zero") else "/page")
        if VARIANT == "user_error":
            raise RuntimeError("task failed on purpose")
        if VARIANT in ("quit_in_task", "exit_in_task", "stop_user"):
            probe.reach("ready")
            if VARIANT == "stop_user":
                raise exception.StopUser
            if VARIANT == "exit_in_task":
                sys.exit(6)
            self.environment.runner.quit()

    def on_stop(self):
        # A user that quits the runner is killed in the background, which the exit of the process may overtake.
        if VARIANT not in ("quit_in_task", "run_time"):
            probe.tally("on_stop")


@probe.watcher
def direct(environment):
    runner = environment.runner
    if VARIANT in ("run_time", "stop_test"):
        return
    probe.reach("spawned")
    probe.until(lambda: runner.stats.total.num_requests >= runner.target_user_count)
    probe.mark("ready")
    if VARIANT == "user_error":
        probe.until(lambda: sum(row["count"] for row in runner.exceptions.values()) >= runner.target_user_count)
    if VARIANT == "greenlet_error":
        runner.start(4, 100, user_classes=["no class"])
        probe.until(runner.spawning_greenlet.ready)
    if VARIANT == "stop_user":
        probe.until(lambda: runner.user_count == 0)
        probe.note("state without users", runner.state)
    if VARIANT not in ("sigint", "sigterm", "quit_in_task", "exit_in_task"):
        runner.quit()
