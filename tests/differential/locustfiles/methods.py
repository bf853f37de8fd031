"""The methods of the environment and the runners that restart.py and messages.py do not call."""

import locust.runners
import probe
from locust import HttpUser, task
from locust.rpc import Message
from probe import call

locust.runners.CPU_MONITOR_INTERVAL = 3600
probe.workers_leave_together()


class Reader(HttpUser):
    wait_time = probe.ONCE
    greeting = "hello"

    @task(3)
    def read(self):
        self.client.get(f"/{self.greeting}")
        probe.mark("task done")

    def on_stop(self):
        probe.tally("on_stop")


def in_every_role(environment):
    runner = environment.runner
    call(environment, "create_local_runner")
    call(environment, "create_master_runner", "127.0.0.1", 0)
    call(environment, "create_worker_runner", "127.0.0.1", 0)
    call(environment, "assign_equal_weights")
    probe.note("tasks", [function.__name__ for function in Reader.tasks])
    call(environment, "update_worker_logs", {"worker_id": "made-up", "logs": ["a line"]})
    probe.note("worker_logs", getattr(environment, "worker_logs", {}).get("made-up"))
    call(runner, "cpu_log_warning")
    call(runner, "update_state", runner.state)
    call(runner, "log_exception", "made-up", f"logged by {probe.role()}", "a traceback")
    probe.note("exceptions", [[row["msg"], row["count"], list(row["nodes"])] for row in runner.exceptions.values()])
    runner.register_message("direct", lambda msg, **_: probe.note("handled", msg.data))
    if probe.role() == "master":
        call(runner, "handle_message", next(iter(runner.clients)), Message("direct", 1, next(iter(runner.clients))))
    else:
        call(runner, "handle_message", Message("direct", 1, None))

    previous = environment.web_ui
    try:
        web_ui = environment.create_web_ui("127.0.0.1", 0, delayed_start=True)
        probe.note("environment.create_web_ui()", [environment.web_ui is web_ui, type(web_ui.app).__name__])
    finally:
        environment.web_ui = previous


@probe.beside_users
def on_users(environment):
    runner = environment.runner
    probe.reach("settled")
    in_every_role(environment)
    before = runner.user_count
    call(runner, "spawn_users", {"Reader": 2})
    probe.note("users added", runner.user_count - before)
    probe.reach("task done", 2 + 2 * probe.PROCESSES_WITH_USERS)
    call(runner, "stop_users", user_classes_stop_count={"Reader": 2})
    probe.note("users added", runner.user_count - before)
    if probe.is_worker():
        call(environment, "update_user_class", {"user_class_name": "Reader", "greeting": "hello"})
        call(runner, "start", 1, 1)
        call(runner, "start_worker", runner.user_classes_count)
        call(runner, "spawning_complete", runner.user_count)
    probe.mark("called")
    if probe.is_worker():
        probe.reach("ramp done")
        call(runner, "stop")
        probe.note("after stop", [runner.state, runner.user_count])
        probe.note("runner.quit()")
        runner.quit()


@probe.watcher
def direct(environment):
    runner = environment.runner
    probe.reach("spawned")
    probe.reach("task done", 2)
    probe.mark("settled")
    probe.reach("called", probe.PROCESSES_WITH_USERS)
    probe.until(lambda: runner.user_count == 2)
    if probe.WORKERS:
        in_every_role(environment)
        call(runner, "rebalancing_enabled")
        call(runner, "check_stopped")
        for client_id in sorted(runner.clients, key=runner.get_worker_index):
            call(runner, "get_worker_index", client_id)
        call(runner, "spawn_users", {})
        call(runner, "stop_users", {})
    call(environment, "update_user_class", {"user_class_name": "Reader", "greeting": "changed"})
    runner.start(4, 100)
    probe.reach("spawned", 2)
    probe.reach("task done", 4 + 2 * probe.PROCESSES_WITH_USERS)
    probe.until(lambda: runner.user_count == 4)
    # With workers, the run ends when the last one has quit.
    probe.mark("ramp done")
    if not probe.WORKERS:
        runner.quit()
