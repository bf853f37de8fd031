"""A leader that has its quorum, but no workers."""

import pytest
from clusters import lost_workers, wait_for

pytestmark = pytest.mark.extended


def start_load(cluster, **options):
    cluster.start(3, **options)
    workers = [cluster.add_worker(name) for name in "ab"]
    run = cluster.detach("/page", "-u", "2")
    cluster.wait_for_load("/page")
    return workers, run, cluster.api("cluster")


@pytest.mark.parametrize("fault", ["close", "drop"])
def test_a_leader_that_workers_cannot_reach_hands_over(cluster, fault):
    # With the default lease, the handover must come before the workers count as lost.
    _, run, before = start_load(cluster, has_firewalls=True, worker_timeout_s=10)
    cluster.firewalls[before["name"]].block_workers(fault)
    wait_for("another leader", lambda: cluster.leader() != before["name"])
    assert cluster.api(f"runs/{run}")["run"]["status"] in ("spawning", "running")

    sent = cluster.target.counts["/page"]
    wait_for("new statistics", lambda: cluster.api(f"runs/{run}")["totals"]["requests"] > sent + 100)
    summary = cluster.stop(run)
    cluster.assert_exact(summary, "/page")
    assert lost_workers(summary) == []
    assert cluster.api("cluster")["term"] == before["term"] + 1


def test_a_leader_whose_workers_die_stays(cluster):
    workers, run, before = start_load(cluster, worker_timeout_s=10)
    cluster.kill(*workers)
    assert sorted(lost_workers(cluster.ended(run))) == workers
    assert cluster.api("cluster")["term"] == before["term"]
