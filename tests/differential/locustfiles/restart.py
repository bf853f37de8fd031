"""The file stops the test, starts a second one and a third one with a shape, and quits."""

import gevent
import probe
from locust import HttpUser, LoadTestShape, events, task
from probe import call

for name in ("test_start", "test_stopping", "test_stop"):
    getattr(events, name).add_listener(lambda name=name, **_: probe.tally("events", name))


class Reader(HttpUser):
    wait_time = probe.ONCE

    def on_start(self):
        probe.tally("on_start")

    @task
    def read(self):
        self.client.get(["/first", "/second", "/third"][probe.count("restarting")])

    def on_stop(self):
        probe.tally("on_stop")


def await_stopped(runner):
    probe.until(lambda: runner.state == "stopped" and (not probe.WORKERS or len(runner.clients.ready) == 2))


@probe.watcher
def direct(environment):
    runner = environment.runner
    probe.reach("spawned")
    probe.until(lambda: runner.stats.total.num_requests >= 2)
    call(runner, "stop")
    probe.note("users when stop() returns", [runner.user_count, probe.count("on_stop")])
    await_stopped(runner)
    # Time for users that are wrongly started again to show themselves.
    gevent.sleep(1.5)
    probe.note("stopped", [runner.state, runner.user_count, probe.count("on_start"), probe.statistics(runner.stats)])
    probe.note("final_user_classes_count", runner.final_user_classes_count)

    probe.mark("restarting")
    call(runner, "start", 4, 100)
    probe.reach("spawned", 2)
    probe.until(lambda: runner.stats.get("/second", "GET").num_requests >= 4)
    probe.note("restarted", [runner.user_count, runner.target_user_count, probe.statistics(runner.stats)])
    runner.stop()
    await_stopped(runner)

    # Not at the top of the file, where it would run from the start.
    class Two(LoadTestShape):
        def tick(self):
            return 2, 100

    probe.mark("restarting")
    environment.shape_class = Two()
    environment.shape_class.runner = runner
    call(runner, "start_shape")
    probe.until(lambda: runner.stats.get("/third", "GET").num_requests >= 2 and runner.shape_last_tick)
    probe.note("with a shape", [runner.user_count, runner.shape_last_tick, probe.statistics(runner.stats)])
    # The process may exit before the call returns.
    probe.note("runner.quit()")
    runner.quit()
