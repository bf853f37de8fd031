"""The file watches the statistics, resets them, writes to them, and reports requests without a time."""

import probe
from locust import HttpUser, events, task


def fire(name, time, exception=None):
    events.request.fire(request_type="FIXED", name=name, response_time=time, response_length=10, exception=exception)


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/bad/cold")
        probe.reach("reset")
        self.client.get("/page")
        for time in (20, 40, 400, None, None):
            fire("mixed", time)
        fire("untimed", None)
        self.environment.stats.get("entry only", "FIXED").log(70, 5)
        self.environment.stats.log_request("FIXED", "logged", 30, 7)


def figures(entry):
    times = [entry.min_response_time, entry.max_response_time, entry.avg_response_time, entry.median_response_time]
    counts = [entry.num_requests, entry.num_none_requests, entry.total_content_length]
    return [*counts, *times, entry.get_response_time_percentile(0.9), sorted(entry.response_times.items())]


@probe.director
def direct(environment):
    stats = environment.stats
    probe.reach("spawned")
    probe.until(lambda: stats.total.num_failures >= 2)
    probe.note("before reset", [probe.statistics(stats), stats.total.fail_ratio, len(stats.errors)])
    stats.reset_all()
    probe.note("after reset", [probe.statistics(stats), stats.total.num_requests, len(stats.errors)])
    probe.mark("reset")
    probe.until(lambda: stats.get("logged", "FIXED").num_requests >= 2)
    # On a master, too, this counts like any other request.
    fire("of the director", 50)
    probe.note("at the end", [probe.statistics(stats), stats.total.num_none_requests])
    probe.note("total", stats.total.num_requests)
    for name in ("mixed", "untimed", "entry only", "logged"):
        probe.note(f"figures of {name}", figures(stats.get(name, "FIXED")))
    probe.note("has rates", [stats.total.total_rps > 0, stats.total.last_request_timestamp > stats.total.start_time])
