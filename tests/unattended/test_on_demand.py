"""Workers that exist only while runs want them."""

import json
import urllib.parse

import pytest
from clusters import QUEUED, ROOT, is_ok, lost_workers, request, wait_for


class Scaler:
    """Does what KEDA and a Deployment do, with the shipped query and a real Prometheus."""

    def __init__(self, cluster):
        self.cluster, self.port, self.replicas, self.started = cluster, cluster.reserve_port(), [], []
        manifest = (ROOT / "k8s-overlays/on-demand-keda/scaled-object.yml").read_text()
        self.query = " ".join(manifest.split("query: >-")[1].split())
        masters = {"targets": cluster.web_addresses(), "labels": {"namespace": "locust"}}
        job = {"job_name": "masters", "scrape_interval": "1s", "static_configs": [masters]}
        cluster.write("prometheus.yml", json.dumps({"scrape_configs": [job]}))
        options = f"--web.listen-address=127.0.0.1:{self.port}", "--storage.tsdb.path=series"
        cluster.spawn("prometheus", "prometheus", "--config.file=prometheus.yml", *options)
        wait_for("Prometheus", lambda: is_ok(self.port, "/-/ready"))

    def reconcile(self):
        """Returns the number of workers that are wanted, or None if nobody knows."""
        status, text = request(self.port, "/api/v1/query?" + urllib.parse.urlencode({"query": self.query}))
        assert status == 200, text
        if not (series := json.loads(text)["data"]["result"]):
            return None
        [wanted] = [int(one["value"][1]) for one in series]
        while len(self.replicas) < wanted:
            self.started.append(self.cluster.launch_worker(len(self.started), drain_on_shutdown=True))
            self.replicas.append(self.started[-1])
        while len(self.replicas) > wanted:
            self.cluster.processes[self.replicas.pop()].terminate()
        return wanted

    def settle_at(self, wanted):
        wait_for(f"the query to give {wanted}", lambda: self.reconcile() == wanted)


def assert_leave(cluster, *workers):
    wait_for("the workers to exit", lambda: not any(map(cluster.is_alive, workers)))
    assert {cluster.processes[name].returncode for name in workers} == {0}


@pytest.mark.extended
def test_a_scaler_goes_from_zero_and_back(cluster):
    cluster.start(3)
    scaler = Scaler(cluster)
    scaler.settle_at(0)
    cluster.detach("/elsewhere", "--workers", "5", "--select-workers", "large", *QUEUED)
    assert cluster.metrics()['locust_workers_wanted{group="large"}'] == 5

    first = cluster.detach("/first", "-u", "2", "--workers", "2", *QUEUED)
    scaler.settle_at(2)
    cluster.wait_for_load("/first")
    second = cluster.detach("/second", "--workers", "1", *QUEUED)
    scaler.settle_at(3)
    cluster.wait_for_load("/second")

    # The scaler removes the newest workers, and so the one that is still busy.
    cluster.assert_exact(cluster.stop(first), "/first")
    scaler.settle_at(1)
    assert_leave(cluster, scaler.started[1])
    cluster.wait_for_load("/second", 20)
    assert cluster.workers_of(second) == {scaler.started[2]}
    cluster.assert_exact(cluster.stop(second), "/second")

    scaler.settle_at(0)
    assert len(scaler.started) == 3
    assert_leave(cluster, *scaler.started)

    cluster.kill(*list(cluster.nodes)[:2])
    scaler.settle_at(None)


@pytest.mark.parametrize("file", ["scenario.yml", pytest.param("locustfile.py", marks=pytest.mark.extended)])
def test_a_draining_worker_finishes_its_run_and_takes_no_other(cluster, target, file):
    cluster.start()
    run = cluster.detach("/drained", "--workers", "1", *QUEUED, file=file)
    assert "0 of 1" in cluster.command("runs", "queue")
    worker = cluster.add_worker("draining", "-f", "-", drain_on_shutdown=True)
    cluster.wait_for_load("/drained")
    following = cluster.detach("/following", "--workers", "1", *QUEUED)
    assert cluster.metrics()['locust_workers_wanted{group="default"}'] == 2

    cluster.processes[worker].terminate()
    wait_for("the leader to know", lambda: "shutting down" in cluster.waits_for(following))
    cluster.wait_for_load("/drained", 20)
    summary = cluster.stop(run)
    cluster.assert_exact(summary, "/drained")
    assert (summary["run"]["stop_reason"], lost_workers(summary)) == ("requested", [])
    assert_leave(cluster, worker)
    assert "0 of 1" in cluster.waits_for(following) and not target.counts["/following"]

    cluster.add_worker("next")
    cluster.wait_for_load("/following")
