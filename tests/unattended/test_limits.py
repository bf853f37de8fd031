"""Silent connections, `max_connections` and `cpu_limit`."""

import http.client
import socket
import ssl
import subprocess

import pytest
from clusters import WAIT_S, WITH_LOCUST, wait_for

pytestmark = pytest.mark.extended

ANNOUNCING = """
import os
from locust import HttpUser, constant, task

class Visitor(HttpUser):
    wait_time = constant(1)

    def on_start(self):
        self.client.get(f"/{os.getpid()}")

    @task
    def rest(self):
        pass
"""
COMPUTING = """
from locust import User, constant, task

class Computer(User):
    wait_time = constant(0.02)

    @task
    def compute(self):
        sum(range(1_000_000))
"""


def launch_with_https(cluster):
    """Returns a context that trusts the master."""
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout web.key -out web.pem"
    names = "-subj", "/CN=master", "-addext", "subjectAltName=IP:127.0.0.1"
    subprocess.run([*command.split(), *names], cwd=cluster.directory, check=True)
    cluster.launch(web={"tls": {"certificate": "web.pem", "key": "web.key"}})
    return ssl.create_default_context(cafile=cluster.directory / "web.pem")


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_silent_connection_is_closed_without_a_byte(cluster, scheme):
    context = launch_with_https(cluster) if scheme == "https" else cluster.launch()
    wait_for("the master", lambda: "is the leader" in cluster.log("m0") and "is up" in cluster.log("m0"))

    def connect(context):
        plain = socket.create_connection(("127.0.0.1", cluster.nodes["m0"]["web_port"]), WAIT_S)
        return cluster.own(context.wrap_socket(plain, server_hostname="127.0.0.1") if context else plain)

    def assert_served(connection):
        connection.sendall(b"GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        reply = http.client.HTTPResponse(connection)
        reply.begin()
        reply.read()
        assert reply.status == 200

    used = connect(context)
    assert_served(used)
    # With HTTPS, silence after the handshake and before it.
    for silent in [connect(context), connect(None)]:
        assert silent.recv(1024) == b""
    assert_served(used)


def test_max_connections_admits_that_many_workers(cluster):
    cluster.start(3, resources={"max_connections": 16})
    admitted = sorted(cluster.launch_worker(at) for at in range(16))
    wait_for("16 workers", lambda: sorted(cluster.workers()) == admitted)
    wait_for("the warning", lambda: "max_connections" in cluster.warnings())
    extra = cluster.launch_worker("extra")
    wait_for("the refusal", lambda: "its limit of 16" in cluster.log(extra))
    assert sorted(cluster.workers()) == admitted

    cluster.processes[admitted[0]].terminate()
    wait_for("the free place to be taken", lambda: extra in cluster.workers())


@pytest.mark.parametrize(("limit", "processes"), [("500m", 1), ("1500m", 2)])
def test_cpu_limit_bounds_locust_processes(cluster, target, limit, processes):
    cluster.start()
    cluster.add_worker("limited", *WITH_LOCUST, processes=3, resources={"cpu_limit": limit})
    file = cluster.write("locustfile.py", ANNOUNCING)
    cluster.command("run", "-f", file, "-H", target.url, "-u", "6", "-r", "100", "--detach")
    wait_for("all users", lambda: sum(target.counts.copy().values()) == 6)
    assert len(target.counts) == processes


def test_use_above_cpu_limit_is_reported(cluster):
    cluster.start()
    small = cluster.add_worker("small", *WITH_LOCUST, resources={"cpu_limit": "20m"})
    large = cluster.add_worker("large", *WITH_LOCUST, resources={"cpu_limit": "2"})
    run = cluster.command("run", "-f", cluster.write("locustfile.py", COMPUTING), "-u", "2", "-r", "100", "--detach")

    def warnings():
        return [line for line in cluster.warnings().splitlines() if "cpu_limit" in line]

    wait_for("the users", lambda: all(worker["users"] for worker in cluster.workers().values()))
    [warning] = wait_for("the warning in the status", warnings)
    assert small in warning
    wait_for("the warning in the log", lambda: "m of CPU" in cluster.log(small))
    assert "m of CPU" not in cluster.log(large)
    cluster.stop(run)
    wait_for("the warning to end", lambda: not warnings())
