"""From installed packages to passed drills through nginx, with one command on each machine."""

import time

import pytest
from operators import SURVIVES, Cluster, find_complaints


@pytest.fixture(scope="module")
def cluster(network):
    cluster = Cluster.create(network, "nginx")
    began = time.monotonic()
    cluster.await_ready()
    cluster.first_status = cluster.akrida("cluster status")
    run = cluster.start_run("/first")
    cluster.first_complaints = find_complaints(cluster.nodes())
    cluster.drill("kill-leader")
    print(f"The six commands took {cluster.set_up_s:.0f} s.")
    print(f"From installed packages to a passed drill: {cluster.set_up_s + time.monotonic() - began:.0f} s.")
    cluster.assert_exact(cluster.stop_run(run), "/first")
    return cluster


def test_a_new_cluster_survives_and_warns_of_nothing(cluster):
    assert cluster.first_status.startswith(f"{SURVIVES}\n")
    assert "warning" not in cluster.first_status.lower()
    assert cluster.first_complaints == []
    assert cluster.admitted() == {"m1", "m2", "m3", "w1", "w2", "nginx"}


def test_the_services_are_enabled_and_confined(cluster):
    for node in cluster.nodes():
        assert node.service("UnitFileState") == "enabled"
        assert node.run(f"stat --format=%U /proc/{node.service('MainPID')}/fd").strip() != "root"
    for worker in cluster.workers:
        assert worker.attempt(f"grep -r {cluster.encryption_key} /etc/akrida /var/lib/akrida").returncode == 1


def test_the_balancer_has_https_and_needs_a_login(cluster):
    curl = f"curl --cacert /etc/akrida/ca.pem -o /dev/null -w %{{http_code}} {cluster.instructions.site}/api/v1/runs"
    assert cluster.masters[0].run(curl) == "401"
    assert cluster.masters[0].run(f"{curl} --user admin:{cluster.password}") == "200"


def test_the_drills_of_masters_pass_and_every_request_is_counted(cluster):
    run = cluster.start_run("/masters")
    cluster.drill("transfer", "pause-leader", "partition-leader", "kill-follower", "rolling-restart", "quorum-loss")
    cluster.assert_exact(cluster.stop_run(run), "/masters")
    cluster.assert_no_secret_is_logged()


def test_the_drills_of_a_worker_and_of_a_backup_pass(cluster):
    run = cluster.start_run("/worker")
    cluster.drill("kill-worker", "restore")
    assert 0 < cluster.stop_run(run)["totals"]["requests"] <= cluster.network.count("/worker")
    cluster.await_ready()
    cluster.assert_no_secret_is_logged()
