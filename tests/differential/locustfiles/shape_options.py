"""A shape that takes its load from the common options, and ends by what the target has received."""

import probe
from locust import HttpUser, LoadTestShape, task


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/page")


class FromOptions(LoadTestShape):
    use_common_options = True

    def tick(self):
        options = self.runner.environment.parsed_options
        probe.seen("options in tick", [options.num_users, options.spawn_rate, options.run_time])
        is_done = probe.count("GET /page") >= 4 and self.runner.stats.total.num_requests >= 4
        return None if is_done else (options.num_users, options.spawn_rate)
