"""Each kind of finding in a target that is built to have it."""

import json
import ssl
import subprocess
import threading
import time

import pytest
from broken_target import Target, answer
from outputs import akrida, assert_exported, finding
from shops import FAILING, HEALTHY, LATENCY_S, SLOW, Shop, after, arrivals, run, single

extended = pytest.mark.extended
USER_RAMP = {"users": [{"users": 28, "spawn_rate": 2, "for": "14s"}]}
RATE_RAMP = {"arrival_rate": [{"rate": "5/s..75/s", "for": "14s"}]}


def kinds(summary):
    return [one["kind"] for one in summary["findings"]]


@extended
@pytest.mark.parametrize("load", [arrivals(40, 14), USER_RAMP, RATE_RAMP], ids=["constant", "users", "rate"])
def test_a_healthy_run_has_none(target, tmp_path, load):
    assert run(tmp_path, target, single(load=load))["findings"] == []


def test_errors_that_begin_in_mid_run_follow_the_verdict(tmp_path):
    (tmp_path / "shop.yml").write_text(single({"get": "/home"}, {"get": "/pay"}, load=arrivals(20, 6)))
    with Target(lambda name, age_s: FAILING if name == "pay" and age_s > 3 else HEALTHY) as target:
        done = akrida("-f", "shop.yml", "-H", target.url, "--headless", "--summary-json", "out.json", cwd=tmp_path)
    text = finding(json.loads((tmp_path / "out.json").read_text()), "errors")
    assert "to the end" in text and "500" in text and "/pay" in text and "/home" not in text
    assert text in (done.stdout + done.stderr).partition("FAILED")[2]


def test_errors_from_the_start(recorded):
    text = finding(json.loads(recorded("failing").read_text()), "errors")
    assert "/pay" in text and "throughout the run" in text


@extended
@pytest.mark.parametrize("load", [USER_RAMP, RATE_RAMP], ids=["users", "rate"])
def test_saturation(target, tmp_path, load):
    lock, free_at = threading.Lock(), 0

    def serve_30_a_second(reply):
        nonlocal free_at
        with lock:
            now = time.monotonic()
            turn = free_at = max(free_at + 1 / 30, now)
        time.sleep(turn - now + LATENCY_S)
        answer(reply)

    target.routes["pay"] = serve_30_a_second
    summary = run(tmp_path, target, single(load=load))
    assert kinds(summary) == ["saturation"] and summary["verdict"]["passed"]


@extended
@pytest.mark.parametrize("lag", ["60s", "1us"], ids=["valid", "invalid"])
def test_drift(tmp_path, lag):
    text = single(load=arrivals(40, 14), validity={"degraded_lag": lag, "invalid_lag": lag})
    with Target(lambda name, age_s: after(LATENCY_S * (1 + age_s / 7))) as target:
        summary = run(tmp_path, target, text)
    assert kinds(summary) == ["drift"] and "steadily" in finding(summary, "drift")
    assert ("the run is INVALID" in finding(summary, "drift")) == (lag == "1us")


def test_a_failed_run_opens_with_a_slow_period_that_has_passed(tmp_path):
    text = single({"get": "/home"}, {"get": "/pay"}, load=arrivals(20, 14), thresholds=["p95 < 300ms"])
    (tmp_path / "shop.yml").write_text(text)
    with Target(lambda name, age_s: after(0.5 if name == "pay" and 5 < age_s < 10 else 0.05)) as target:
        options = ["--headless", "--only-summary", "--summary-json", "out.json"]
        done = akrida("-f", "shop.yml", "-H", target.url, *options, cwd=tmp_path)
    first = json.loads((tmp_path / "out.json").read_text())["findings"][0]
    assert first["endpoints"][0] == {"method": "GET", "name": "/pay"} and 0 < first["from_s"] < first["to_s"]
    assert f"FAILED: {first['headline']}" in done.stderr.partition("# reqs")[0]


def slow_body(reply):
    reply.begin()
    time.sleep(3 * LATENCY_S)
    reply.write(reply.body)
    reply.end()


@extended
@pytest.mark.parametrize(("route", "phase"), [(SLOW, "first byte"), (after(LATENCY_S, slow_body), "receiving")])
def test_the_phase_of_the_added_time(target, tmp_path, route, phase):
    run(tmp_path / "base", target, single())
    target.routes["pay"] = route
    assert phase in finding(run(tmp_path, target, single(), "--baseline", "base"), "phase")


class SlowHandshake(Shop):
    def __init__(self, directory):
        command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop -keyout key.pem -out cert.pem"
        subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(directory / "cert.pem", directory / "key.pem")
        super().__init__()
        self.url = self.url.replace("http", "https")

    def serve(self, connection):
        time.sleep(3 * LATENCY_S)
        with self.context.wrap_socket(connection, server_side=True) as secured:
            self.serve_http1(secured)

    def handle(self, path, reply):
        # A TLS socket must stay in one thread.
        answer(reply)


@extended
def test_a_slow_handshake_needs_no_baseline(tmp_path):
    with SlowHandshake(tmp_path) as target:
        summary = run(tmp_path, target, single(connection={"max_requests": 1}), "--cacert", "cert.pem")
    assert "TLS" in finding(summary, "phase")


@extended
@pytest.mark.parametrize("is_slow", [True, False])
def test_a_worker_that_sees_more_latency(cluster, target, tmp_path, is_slow):
    cluster.start()
    cluster.add_worker("a")
    cluster.add_worker("b")
    # Each worker gets one user, and the slow one needs 50 requests.
    target.routes = {"0": after(0.05), "1": after(0.2 if is_slow else 0.05)}
    text = single({"get": "/{{ user.index }}"}, load={"users": 2, "for": "16s"})
    summary = run(tmp_path / "client", target, text, cluster=cluster)
    assert kinds(summary) == (["worker"] if is_slow else [])
    if is_slow:
        slowest = cluster.api(f"runs/{summary['run']['id']}/workers?sort=latency")["workers"][0]
        assert slowest["name"] in finding(summary, "worker")
    assert_exported(cluster, summary)
