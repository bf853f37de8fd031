"""A master and a worker leave the cluster."""

import re

import pytest
from machines import wait_for
from operators import Cluster


@pytest.fixture(scope="module")
def cluster(network):
    cluster = Cluster.create(network, "nginx")
    cluster.await_ready()
    return cluster


def find_problem(cluster, code):
    def find(status):
        return next((problem for problem in status["readiness"]["problems"] if problem["code"] == code), None)

    return find(cluster.await_status(code, find))


def test_a_dead_master_is_replaced_at_another_address_during_a_run(network, cluster):
    [new] = network.add("m4")
    processes = [worker.service("MainPID") for worker in cluster.workers]
    run = cluster.start_run("/replaced")
    # The first master leads, and it is the only one that the others were told of.
    network.cut_off(cluster.masters.pop(0))
    cluster.await_status("the loss of m1", lambda status: "m1 does not answer" in str(status.get("readiness")))
    assert not cluster.status()["readiness"]["survives"]

    cluster.akrida("cluster remove m1")
    new.run(cluster.create_join_command("master"))
    cluster.masters.append(new)

    members = {member["name"]: member["host"] for member in cluster.status()["members"]}
    assert members == {master.name: master.address for master in cluster.masters}
    assert "m1" not in cluster.admitted()
    for worker in cluster.workers:
        wait_for(f"{worker.name} at m4", lambda worker=worker: "connected master=m4" in worker.journal())

    outdated = find_problem(cluster, "balancer_outdated")
    assert "nginx does not know m4" in outdated["cause"]
    cluster.balancer.run(re.search(r"'(?:sudo )?(akrida [^']*)'", outdated["remedy"])[1])
    cluster.await_ready()
    upstreams = re.findall(r"server (\S+):8089", cluster.balancer.run("nginx -T"))
    assert sorted(upstreams) == sorted(members.values())

    cluster.akrida("cluster transfer m4")
    cluster.await_status("m4 to lead", lambda status: (status["leader"] or {}).get("name") == "m4")
    cluster.drill("kill-leader")
    cluster.assert_exact(cluster.stop_run(run), "/replaced")
    assert [worker.service("MainPID") for worker in cluster.workers] == processes
    cluster.assert_no_secret_is_logged()


def test_a_removed_worker_is_locked_out_although_its_certificate_is_valid(network, cluster):
    removed = cluster.workers.pop()
    cluster.akrida("cluster remove w2")
    assert "w2" not in cluster.admitted()
    removed.run("openssl verify -CAfile /var/lib/akrida/tls/worker/{ca,node}.pem")

    def count_refusals():
        return removed.journal().count("w2 was removed from the cluster")

    wait_for("a refusal", count_refusals)
    removed.run("systemctl stop akrida-worker")
    before = count_refusals()
    removed.run("systemctl start --no-block akrida-worker")
    wait_for("a refusal after a restart", lambda: count_refusals() > before)
    cluster.await_ready()

    run = cluster.start_run("/removed")
    cluster.assert_exact(cluster.stop_run(run), "/removed")
    assert {sender for sender, _ in network.read_requests("/removed")} == {cluster.workers[0].address}
