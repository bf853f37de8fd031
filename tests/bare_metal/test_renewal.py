"""Certificates that last seconds, behind HAProxy."""

import ssl
import time

from machines import wait_for
from operators import Cluster, find_complaints

LIFETIME_S = 20
LIFETIMES = 3


def read_expiry(machine, source):
    end = machine.run(f"{source} | openssl x509 -noout -enddate")
    return ssl.cert_time_to_seconds(end.strip().removeprefix("notAfter="))


def read_expiries(cluster):
    """Of the certificates in the nodes' files, and of those that the masters' web ports present."""
    stored = [read_expiry(node, "cat /var/lib/akrida/tls/*/node.pem") for node in cluster.nodes()]
    connect = "openssl s_client -CAfile /etc/akrida/ca.pem -verify_return_error -connect localhost:8089"
    return stored + [read_expiry(master, connect) for master in cluster.masters]


def outlive_certificates(cluster):
    expiries = read_expiries(cluster)
    assert max(expiries) <= time.time() + LIFETIME_S + 1

    def have_expired():
        assert cluster.status()["readiness"]["problems"] == []
        return time.time() > max(expiries)

    wait_for("the end of the certificates", have_expired)
    assert min(read_expiries(cluster)) > max(expiries)


def test_certificates_are_renewed_under_load_without_a_restart(network):
    cluster = Cluster.create(network, "haproxy", f"--certificate-lifetime {LIFETIME_S}s")
    cluster.await_ready()
    processes = [node.service("MainPID") for node in cluster.nodes()]
    run = cluster.start_run("/renewed")

    for _ in range(LIFETIMES):
        outlive_certificates(cluster)

    assert [node.service("MainPID") for node in cluster.nodes()] == processes
    assert find_complaints(cluster.nodes()) == []
    # Only new connections show which certificates the nodes use among themselves.
    cluster.drill("kill-leader", "rolling-restart")
    cluster.assert_exact(cluster.stop_run(run), "/renewed")
    assert [worker.service("MainPID") for worker in cluster.workers] == processes[3:]
    cluster.secrets += cluster.read_node_keys()
    cluster.assert_no_secret_is_logged()
