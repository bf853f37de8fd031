"""A shape that follows the statistics, a flag, the number of users and the clock, and chooses user classes."""

import probe
from locust import HttpUser, LoadTestShape, events, task

flags = []


@events.init.add_listener
def register(environment, **_):
    environment.runner.register_message("flag", lambda msg, **_: flags.append(msg.data))


@events.test_stop.add_listener
def on_test_stop(**_):
    probe.tally("test_stop")


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/read")


class Writer(HttpUser):
    wait_time = probe.ONCE

    @task
    def write(self):
        self.client.post("/write")
        self.environment.runner.send_message("flag", "written")


class Stages(LoadTestShape):
    stage = 0

    def tick(self):
        requests = self.runner.stats.total.num_requests
        is_over = [
            requests >= 2 and self.get_current_user_count() == 2,
            len(flags) >= 2 and requests >= 4 and self.get_current_user_count() == 4,
            self.get_current_user_count() == 2 and self.get_run_time() > 2,
        ]
        if is_over[self.stage]:
            probe.note("stages", [self.stage, self.runner.target_user_count, probe.statistics(self.runner.stats)])
            self.stage += 1
        if self.get_run_time() > probe.TIMEOUT_S:
            probe.note("script failed", f"stage {self.stage} never ended")
            return None
        return [(2, 100, [Reader]), (4, 100, [Writer]), (2, 100), None][self.stage]
