"""Observed queries, against a real Prometheus."""

import time

import pytest
from clusters import wait_for
from outputs import Page, assert_exported, compare, figures
from prometheus import BASIC, PASSWORD, Prometheus
from runs import REPORTS
from servers import Recorder, RecorderHandler
from shops import LOCUSTFILE, TOLERANT, arrivals, run, single

extended = pytest.mark.extended
RATE_PER_S = 10
ENDLESS_S = 600


@pytest.fixture
def prometheus(cluster):
    return Prometheus(cluster)


def observing(url, query="vector(7)", *thresholds, seconds=3, **keys):
    observe = {"prometheus": url, "queries": {"queue": query}, **keys}
    return single(load=arrivals(RATE_PER_S, seconds), observe=observe, thresholds=thresholds)


def options(cluster, text):
    return "-f", cluster.write("shop.yml", text), "-H", cluster.target.url


def values(summary):
    """Those of the only query."""
    return [value for one in summary["observed"][0]["series"] for _, value in one["points"] if value is not None]


def verdicts(summary):
    return [one["verdict"] for one in summary["thresholds"]]


def warnings(summary):
    return "\n".join(summary["verdict"]["warnings"])


def test_values_are_those_of_prometheus(prometheus, target, tmp_path):
    prometheus.publish({"a": -1.5, "<b>": 8_000_000_001})
    query = 'sum by (pod) (shop_queue{pod!="&"}) + 0.25'
    summary = run(tmp_path, target, observing(prometheus.url, query, "min(queue) == -1.25", "max(queue) < 100"))
    [observed] = summary["observed"]
    assert (observed["name"], observed["query"], observed["error"]) == ("queue", query, None)
    seen = {one["labels"]: {value for _, value in one["points"]} - {None} for one in observed["series"]}
    assert seen == {f'{{pod="{pod}"}}': {value} for pod, value in prometheus.query(query).items()}
    assert verdicts(summary) == ["passed", "failed"]
    assert summary["totals"]["requests"] == target.received.count("/pay")
    assert "<b>" in Page((tmp_path / "report.html").read_text()).text


@extended
def test_a_locustfile_observes_on_the_time_axis_of_its_run(prometheus, target, tmp_path):
    arguments = "--observe-url", prometheus.url, "--observe", "clock=time()", "--threshold", "min(clock) > 0"
    summary = run(tmp_path, target, LOCUSTFILE, "-t", "5s", *arguments)
    first_ms, last_ms = summary["run"]["started_unix_ms"], summary["run"]["ended_unix_ms"]
    [series], clock = summary["observed"][0]["series"], values(summary)
    assert all(first_ms <= at_ms <= last_ms + 1000 for at_ms, _ in series["points"])
    assert clock == sorted(set(clock)) and first_ms // 1000 <= clock[0] < clock[-1] <= last_ms / 1000
    assert verdicts(summary) == ["passed"]


@extended
def test_a_threshold_aborts_the_run(prometheus, target, tmp_path):
    def overload(_):
        prometheus.wait_for_queries(4)
        prometheus.publish({"a": 500})

    prometheus.publish({"a": 5})
    text = observing(
        prometheus.url, "shop_queue", {"expr": "max(queue) < 100 for 2s", "abort": True}, seconds=ENDLESS_S
    )
    summary = run(tmp_path, target, text, meanwhile=overload)
    assert (verdicts(summary), values(summary)[0], values(summary)[-1]) == (["aborted"], 5, 500)


@extended
def test_a_query_is_compared_by_its_mean(prometheus, target, tmp_path):
    for name, length in (("base", 5), ("new", 50)):
        prometheus.publish({"a": length})
        run(tmp_path / name, target, observing(prometheus.url, "shop_queue", seconds=8))
    regressed = figures(compare("base", "new/summary.json", *TOLERANT, cwd=tmp_path, code=1), "regressed")
    assert {key: (one["base"], one["new"]) for key, one in regressed.items()} == {("queue", "mean"): (5, 50)}


@extended
@pytest.mark.parametrize("query", ["vector(0) / 0", "no_such_metric"])
def test_a_query_without_values_has_no_data(prometheus, target, tmp_path, query):
    summary = run(tmp_path, target, observing(prometheus.url, query, "max(queue) < 1"))
    assert (verdicts(summary), values(summary)) == (["no_data"], []) and "queue" in warnings(summary)


@pytest.mark.parametrize(
    ("thresholds", "expected"), [(["max(queue) < 9"], ["no_data"]), pytest.param([], [], marks=extended)]
)
def test_the_load_goes_on_if_the_server_is_down(cluster, target, tmp_path, thresholds, expected):
    summary = run(tmp_path, target, observing(f"http://127.0.0.1:{cluster.reserve_port()}", "up", *thresholds))
    assert (verdicts(summary), summary["verdict"]["passed"]) == (expected, not thresholds)
    assert summary["totals"]["requests"] == len(target.received) > 0
    assert "refused" in summary["observed"][0]["error"] and "refused" in warnings(summary)


@extended
@pytest.mark.parametrize("status", [None, 200, 303], ids=["hangs", "is-no-prometheus", "redirects"])
def test_the_load_goes_on_if_the_server(cluster, target, tmp_path, status):
    class Handler(RecorderHandler):
        def answer(self, _):
            if status:
                self.wfile.write(f"HTTP/1.1 {status} X\r\nLocation: {target.url}\r\nContent-Length: 0\r\n\r\n".encode())

    server = cluster.own(Recorder())
    server.RequestHandlerClass = Handler
    summary = run(tmp_path, target, observing(server.url, "up", "max(queue) < 9", seconds=3 if status else 8))
    assert server.posts and set(target.received) == {"/pay"}
    assert verdicts(summary) == ["no_data"] and summary["observed"][0]["error"]


@extended
def test_a_server_that_dies_leaves_a_gap(cluster, prometheus, target, tmp_path):
    def kill(_):
        prometheus.wait_for_queries(3)
        cluster.kill("prometheus")

    text = observing(prometheus.url, "vector(7)", "max(queue) < 9", seconds=12)
    summary = run(tmp_path, target, text, "--strict", meanwhile=kill)
    assert (verdicts(summary), set(values(summary))) == (["passed"], {7})
    [reason] = summary["verdict"]["reasons"]
    assert "queue" in reason and summary["run"]["stop_reason"] == "run_time"


def test_bad_input_is_refused_before_the_load(cluster, prometheus, target):
    for text, arguments, word in [
        (observing(prometheus.url, "sum(("), (), "parse error"),
        (observing(prometheus.url, every="11s"), (), "every"),
        (observing(prometheus.url, queries={f"q{at}": "up" for at in range(11)}), (), "10"),
        (single(), ("--observe", "queue=up"), "--observe-url"),
        (single(), ("--observe-url", prometheus.url, "--observe", "up"), "NAME=QUERY"),
    ]:
        done = cluster.attempt("--headless", *options(cluster, text), *arguments)
        assert done.returncode == 2 and word in done.stderr, done.stderr
    assert "/pay" not in target.received


@extended
def test_thousands_of_series_are_refused(cluster, prometheus, target, tmp_path):
    prometheus.publish({f"pod-{at}": at for at in range(3000)})
    text = observing(prometheus.url, "shop_queue", "max(queue) < 5000")
    assert " 20" in cluster.refusal("--headless", *options(cluster, text))
    assert "/pay" not in target.received
    cluster.start()
    cluster.add_worker("only")
    summary = run(tmp_path, target, text, cluster=cluster)
    assert verdicts(summary) == ["no_data"] and " 20" in summary["observed"][0]["error"]
    summary = run(tmp_path, target, observing(prometheus.url, "shop_queue < 20"), cluster=cluster)
    assert set(values(summary)) == set(range(20))


@extended
def test_queries_obey_allow_host(cluster, prometheus, target, tmp_path):
    shop, server = (("--allow-host", one.url.removeprefix("http://")) for one in (target, prometheus))
    text = observing(prometheus.url, "vector(7)", "max(queue) < 9")
    assert "allow" in cluster.refusal("--headless", *options(cluster, text), *shop)
    cluster.start()
    cluster.add_worker("only", *shop)
    assert "allow" in cluster.refusal("run", *options(cluster, text))
    assert prometheus.queries_answered() == 0
    assert verdicts(run(tmp_path, target, text, *shop, *server)) == ["passed"]
    assert prometheus.queries_answered() > 0


@pytest.mark.parametrize("place", ["process", pytest.param("cluster", marks=extended)])
@pytest.mark.parametrize(
    "login", ["url", pytest.param("header", marks=extended), pytest.param("wrong", marks=extended)]
)
def test_a_login_is_in_no_output(cluster, tmp_path, place, login):
    prometheus = Prometheus(cluster, has_login=True)
    url = prometheus.url_with_login.replace("ann", "bob" if login == "wrong" else "ann")
    own, keys = ((), {"headers": {"Authorization": "${LOGIN}"}}) if login == "header" else (("--observe-url", url), {})
    if place == "cluster":
        cluster.start()
        cluster.add_worker("only", *own)
    cluster.environment["LOGIN"] = f"Basic {BASIC}"
    text = observing(prometheus.url, "vector(7)", "max(queue) < 9", **keys)
    reports = *REPORTS, "--markdown", "report.md", "--csv", "out"
    done = cluster.attempt("run" if place == "cluster" else "--headless", *options(cluster, text), *own, *reports)
    outputs = {"console": done.stdout + done.stderr}
    assert done.returncode == (login == "wrong"), outputs
    # A header is a secret of the scenario, which the data directories have.
    files = tmp_path.glob("*" if login == "header" else "**/*")
    outputs |= {file: file.read_text(errors="replace") for file in files if file.is_file()}
    if place == "cluster":
        [listed] = cluster.api("runs")
        outputs["webhook"] = str(cluster.event("run.ended", listed["id"]))
        outputs |= {path: str(cluster.api(path)) for path in ("runs", "cluster", f"runs/{listed['id']}/observed")}
    assert [name for name, output in outputs.items() if PASSWORD in output or BASIC in output] == []


@extended
# One of the two workers is the one that queries.
@pytest.mark.parametrize("victim", ["a", "b", "leader"])
def test_queries_go_on_after_a_kill(cluster, prometheus, victim):
    def wait_for_new_values():
        now = time.time()
        return wait_for("values", lambda: sum(value > now for value in clock()) >= 3 and clock())

    def clock():
        summary = cluster.api(f"runs/{started}")
        return values(summary) if summary.get("observed") else []

    cluster.start(3 if victim == "leader" else 1, worker_timeout_s=5)
    names = {"a": cluster.add_worker("a"), "b": cluster.add_worker("b"), "leader": cluster.leader()}
    text = observing(prometheus.url, "time()", "min(queue) > 0", seconds=ENDLESS_S)
    started = cluster.command("run", *options(cluster, text), "--detach")
    before = wait_for_new_values()
    cluster.kill(names[victim])
    wait_for_new_values()
    summary = cluster.stop(started)
    assert values(summary)[0] == before[0] and verdicts(summary) == ["passed"]
    assert cluster.api(f"runs/{started}/observed") == summary["observed"]
    # One query a second, whatever the number of workers.
    assert (
        prometheus.queries_answered()
        <= (summary["run"]["ended_unix_ms"] - summary["run"]["started_unix_ms"]) / 1000 + 3
    )
    assert_exported(cluster, summary)
