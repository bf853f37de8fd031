"""The shipped monitoring with real servers and its own intervals, compared with the target's count."""

import collections
import json
import os
import shutil
import tempfile
import time
import urllib.parse
import urllib.request
from pathlib import Path

import pytest
from clusters import ROOT, is_ok, request, wait_for
from servers import Recorder

pytestmark = pytest.mark.extended

MONITORING = ROOT / "monitoring"
PANELS = json.loads((MONITORING / "grafana/dashboards/akrida.json").read_text())["panels"]
RATE_PANELS = [("stat", "Requests per second")] + [
    ("timeseries", title) for title in ("Requests", "Requests by endpoint", "Requests by run")
]
# Ten users request twice a second, however busy the machine is.
PACED = "users: {{ U: {{ wait_time: pacing 500ms, tasks: {{ get: GET {path} }} }} }}"
SCRAPE_INTERVAL_S = 15


class Monitoring:
    def __init__(self, cluster):
        self.cluster, self.port, self.receiver = cluster, cluster.reserve_port(), cluster.own(Recorder())
        self.ports = {name: cluster.reserve_port() for name in ("worker-1", "worker-2", "alertmanager")}

    def start(self):
        """Only the addresses of the shipped files change."""
        directory = shutil.copytree(MONITORING, self.cluster.directory / "monitoring")
        addresses = {f"master-{at}:9090": one for at, one in enumerate(self.cluster.web_addresses(), start=1)}
        addresses |= {f"{name}:9090": f"127.0.0.1:{port}" for name, port in self.ports.items()}
        alertmanager = f"127.0.0.1:{self.ports['alertmanager']}"
        addresses |= {"alertmanager:9093": alertmanager, "127.0.0.1:9099": self.receiver.address}
        addresses |= {f"node{at}:9100": f"127.0.0.1:{self.port}" for at in (1, 2, 3)}
        (directory / "targets/balancers.yml").unlink()
        for file in (directory / name for name in ("prometheus.yml", "targets/workers.yml", "alertmanager.yml")):
            text = file.read_text()
            for shipped, own in addresses.items():
                text = text.replace(shipped, own)
            file.write_text(text)
        prometheus = ("--config.file=monitoring/prometheus.yml", "--storage.tsdb.path=tsdb")
        self.cluster.spawn("prometheus", "prometheus", *prometheus, f"--web.listen-address=127.0.0.1:{self.port}")
        options = ("--config.file=monitoring/alertmanager.yml", "--storage.path=alerts", "--cluster.listen-address=")
        self.cluster.spawn("alertmanager", "prometheus-alertmanager", *options, f"--web.listen-address={alertmanager}")
        wait_for("Prometheus", lambda: is_ok(self.port, "/-/ready"))

    def show(self, kind, title):
        """The sum of a panel's series now, or None."""
        [panel] = [one for one in PANELS if (one["type"], one["title"]) == (kind, title)]
        query = urllib.parse.quote(panel["targets"][0]["expr"].replace("$namespace", ".*"))
        series = json.loads(request(self.port, f"/api/v1/query?query={query}")[1])["data"]["result"]
        return sum(float(one["value"][1]) for one in series) if series else None

    def watch(self, seconds, path):
        """What the rate panels show every second, as shares of the target's rate over that time."""
        shown, sent, began = collections.defaultdict(list), self.cluster.target.counts[path], time.monotonic()
        while time.monotonic() < began + seconds:
            for panel in RATE_PANELS:
                shown[panel[1]].append(self.show(*panel))
            time.sleep(1)
        rate = (self.cluster.target.counts[path] - sent) / (time.monotonic() - began)
        return {title: [value and value / rate for value in values] for title, values in shown.items()}

    def alerts(self):
        return {alert["labels"]["alertname"] for _, body in self.receiver.posts for alert in json.loads(body)["alerts"]}


def assert_rates(shown, complete):
    for title, shares in shown.items():
        present = [share for share in shares if share is not None]
        print(f"{title}: {min(present, default=0):.3f} to {max(present, default=0):.3f} in {len(present)} samples")
        assert all(0.9 <= share <= 1.1 for share in present), (title, shares)
        assert title not in complete or len(present) == len(shares), (title, shares)


def test_the_dashboard_agrees_with_the_target_through_failovers(cluster):
    monitoring = Monitoring(cluster)
    cluster.start(3, worker_timeout_s=300)
    for name in ("worker-1", "worker-2"):
        cluster.add_worker(name, monitoring={"metrics_enabled": True, "metrics_port": monitoring.ports[name]})
    monitoring.start()
    wait_for("two scrapes of the workers", lambda: monitoring.show(*RATE_PANELS[0]) == 0)

    def start(path, *arguments):
        file = cluster.write("paced.yml", PACED.format(path=path))
        return cluster.command("run", "-f", file, "-H", cluster.target.url, "-u10", "-r100", "--detach", *arguments)

    start("/short", "-t", "20s")
    for title, shares in monitoring.watch(20, "/short").items():
        assert 0.9 <= max(share or 0 for share in shares) <= 1.15, (title, shares)

    wait_for("its end", lambda: not cluster.api("cluster")["active_runs"])
    start("/long")
    cluster.wait_for_load("/long", 20 * 2 * SCRAPE_INTERVAL_S)
    totals, first = ("Requests per second", "Requests"), cluster.leader()
    cluster.kill(first)
    assert_rates(monitoring.watch(25, "/long"), totals)
    cluster.revive(first)
    second = cluster.leader()
    for name in (first, second):
        cluster.command("cluster", "transfer", name)
        assert_rates(monitoring.watch(15, "/long"), totals)
    assert_rates(monitoring.watch(5, "/long"), [title for _, title in RATE_PANELS])

    cluster.kill(first, second)
    assert_rates(monitoring.watch(2 * SCRAPE_INTERVAL_S, "/long"), totals)
    tiles = [monitoring.show("stat", title) for title in ("State", "Users", "Failures, last 10 s", "Workers")]
    assert tiles == [-1, 10, 0, 2]
    wait_for("the alerts", lambda: {"LocustNoLeader", "LocustMasterDown"} <= monitoring.alerts())


@pytest.fixture
def opensearch(cluster):
    """Its URL. It refuses to run as root, and `nobody` may not be able to read the checkout."""
    prefix, port = ROOT / "target/tools/opensearch", cluster.reserve_port()
    with tempfile.TemporaryDirectory() as directory:
        home = shutil.copytree(prefix / "libexec/opensearch", Path(directory) / "opensearch")
        java = shutil.copytree(prefix / "lib/jvm", Path(directory) / "lib/jvm", ignore_dangling_symlinks=True)
        (home / "logs").mkdir(exist_ok=True)
        as_user = []
        if os.getuid() == 0:
            for path in (Path(directory), *Path(directory).rglob("*")):
                shutil.chown(path, "nobody")
            as_user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
        variables = (f"OPENSEARCH_JAVA_HOME={java}", "OPENSEARCH_JAVA_OPTS=-Xms512m -Xmx512m")
        settings = ("discovery.type=single-node", f"http.port={port}", f"transport.port={cluster.reserve_port()}")
        settings += ("cluster.routing.allocation.disk.threshold_enabled=false",)
        program = (home / "bin/opensearch", *(f"-E{setting}" for setting in settings))
        cluster.spawn("opensearch", *as_user, "env", "-C", directory, *variables, *program)
        wait_for("OpenSearch", lambda: is_ok(port, "/_cluster/health") or not cluster.is_alive("opensearch"))
        assert cluster.is_alive("opensearch"), cluster.log("opensearch")
        yield f"http://127.0.0.1:{port}"
        cluster.kill("opensearch")


def send(method, url, body):
    message = urllib.request.Request(url, body.encode(), {"Content-Type": "application/json"}, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(message) as response:
        return json.load(response)


def test_the_index_template_takes_every_log_line(cluster, opensearch):
    cluster.start(3, logging={"format": "json"})
    worker = cluster.add_worker("only", logging={"format": "json"})
    run = cluster.detach("/broken")
    cluster.wait_for_load("/broken")
    cluster.kill(cluster.leader())
    cluster.stop(run)
    lines = [line for name in (*cluster.nodes, worker) for line in cluster.log(name).splitlines()]

    send("PUT", f"{opensearch}/_index_template/akrida", (MONITORING / "filebeat/index-template.json").read_text())
    stream = f"{opensearch}/logs-akrida-default"
    loaded = send("POST", f"{stream}/_bulk?refresh=true", "".join(f'{{"create":{{}}}}\n{line}\n' for line in lines))
    assert not loaded["errors"], loaded
    assert send("POST", f"{stream}/_count", "{}")["count"] == len(lines)
    of_run = send("POST", f"{stream}/_count", json.dumps({"query": {"term": {"labels.run": run}}}))["count"]
    assert of_run == sum(json.loads(line).get("labels", {}).get("run") == run for line in lines) > 0
