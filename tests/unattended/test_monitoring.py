"""Metrics, OTLP and webhooks of runs that nobody follows."""

import re
import struct
import subprocess

import pytest
from clusters import wait_for
from servers import Recorder

pytestmark = pytest.mark.extended


class Scraper:
    """Checks at every scrape that no counter has fallen, or has the requests of another run."""

    def __init__(self, cluster):
        self.cluster, self.counters = cluster, {}

    def scrape(self):
        metrics = self.cluster.metrics()
        for series, value in metrics.items():
            if re.match(r"\w+_(total|bucket|seconds_count|seconds_sum)\b", series):
                assert value >= self.counters.get(series, 0), series
                self.counters[series] = value
        return metrics

    def requests(self, path):
        metrics = self.scrape()
        pattern = rf'locust_requests_total\{{.*name="{path}"'
        ever = [series for series in self.counters if re.match(pattern, series) and 'result="ok"' in series]
        assert len(ever) <= 1, "the count has moved to another series"
        return sum(metrics.get(series, 0) for series in ever)

    def wait_for_more(self, path):
        sent = self.cluster.target.counts[path]
        wait_for(f"metrics of {path}", lambda: self.requests(path) > sent + 10)

    def users(self):
        return {series: value for series, value in self.scrape().items() if re.match(r"locust_users\b", series)}

    def lint(self):
        text = self.cluster.request("/metrics")[1]
        done = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr


def test_concurrent_runs_have_counters_of_their_own(cluster, target):
    cluster.start()
    cluster.add_worker("a")
    cluster.add_worker("b")
    scraper = Scraper(cluster)
    older = cluster.detach("/older", "-u", "3", "--workers", "1")
    scraper.wait_for_more("/older")
    assert scraper.users() == {"locust_users": 3}
    scraper.lint()

    newer = cluster.detach("/newer", "--workers", "1")
    scraper.wait_for_more("/newer")
    assert scraper.users() == {"locust_users": 3, f'locust_users{{run="{newer}",scenario="scenario.yml"}}': 1}
    scraper.lint()

    cluster.stop(older)
    scraper.wait_for_more("/newer")
    assert scraper.users() == {"locust_users": 1}
    scraper.lint()

    cluster.stop(newer)
    wait_for("the final count", lambda: scraper.requests("/newer") == target.counts["/newer"])
    scraper.lint()


def read_varint(data):
    length = next(at for at, byte in enumerate(data, start=1) if byte < 0x80)
    return sum((byte & 0x7F) << 7 * at for at, byte in enumerate(data[:length])), data[length:]


def fields(message, number, *deeper):
    """The bytes of a protobuf message's fields, by a path of field numbers."""
    while message:
        key, message = read_varint(message)
        if key & 7 == 0:
            message = read_varint(message)[1]
            continue
        length, message = read_varint(message) if key & 7 == 2 else ({1: 8, 5: 4}[key & 7], message)
        value, message = message[:length], message[length:]
        if key >> 3 == number:
            yield from fields(value, *deeper) if deeper else [value]


def exported_counts(collector, run):
    metrics, name, doubles_of_sum = (1, 2, 2), 1, (7, 1, 4)
    return [
        struct.unpack("<d", value)[0]
        for _, body in list(collector.posts)
        if run.encode() in body
        for metric in fields(body, *metrics)
        if b"akrida.request.count" in fields(metric, name)
        for value in fields(metric, *doubles_of_sum)
    ]


def test_the_leader_exports_a_detached_run_across_a_failover(cluster, target):
    collector = cluster.own(Recorder())
    cluster.environment |= {"OTEL_EXPORTER_OTLP_ENDPOINT": collector.url, "OTEL_METRIC_EXPORT_INTERVAL": "1000"}
    cluster.start(3, arguments=["--otlp"])
    cluster.add_worker("only")
    run = cluster.detach("/page")
    wait_for("an export in mid-run", lambda: exported_counts(collector, run))
    cluster.kill(cluster.leader())
    sent = target.counts["/page"]
    wait_for("an export of the new leader", lambda: exported_counts(collector, run)[-1] > sent)
    cluster.assert_exact(cluster.stop(run), "/page")
    wait_for("the final export", lambda: exported_counts(collector, run)[-1] == target.counts["/page"])


def test_an_expired_entry_sends_a_webhook_and_a_cancelled_one_does_not(cluster):
    cluster.start()
    cluster.command("runs", "cancel", cluster.detach("/page", "--wait-for-turn", "1h"))
    run = cluster.detach("/page", "--workers", "2", "--wait-for-turn", "2s")
    event, entry = cluster.event("run.not_started", run), cluster.api(f"queue/{run}")
    assert (entry["status"], event["passed"], event["reason"]) == ("expired", False, entry["reason"])
    assert event["reason"] in cluster.refusal("runs", "follow", run)
    assert cluster.events("run.not_started") == [event]
