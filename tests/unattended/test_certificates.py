"""Certificates of one's own CA: changed files are reloaded, and unusable ones refused."""

import json
import shutil
import socket
import ssl
import subprocess

import pytest
from clusters import ROOT, wait_for

pytestmark = pytest.mark.extended


def issue(cluster, directory, *names):
    subprocess.run(["bash", ROOT / "scripts/make-certs.sh", cluster.directory / directory, *names], check=True)


def read_served(cluster):
    """The certificate that a new connection to the port for masters and workers gets."""
    context = ssl.create_default_context(cafile=cluster.directory / "ca/ca.pem")
    context.load_cert_chain(cluster.directory / "ca/client.pem", cluster.directory / "ca/client-key.pem")
    connection = socket.create_connection(("127.0.0.1", cluster.nodes["m0"]["port"]))
    with context.wrap_socket(connection, server_hostname="127.0.0.1") as secured:
        return secured.getpeercert(binary_form=True)


def test_only_usable_files_replace_the_certificate_in_use(cluster):
    def install(certificate, key):
        shutil.copy(cluster.directory / f"{certificate}.pem", cluster.directory / "node.pem")
        shutil.copy(cluster.directory / f"{key}-key.pem", cluster.directory / "node.key")

    def is_refused():
        problems = json.loads(cluster.command("cluster", "status", "--json"))["readiness"]["problems"]
        return any(problem["code"] == "cannot_restart" for problem in problems)

    issue(cluster, "ca", "old,127.0.0.1", "new,127.0.0.1", "elsewhere", "client")
    issue(cluster, "other", "foreign,127.0.0.1")
    install("ca/old", "ca/old")
    cluster.start(cluster={"tls": {"ca": "ca/ca.pem", "certificate": "node.pem", "key": "node.key"}})
    old = read_served(cluster)
    for certificate, key in (("ca/new", "ca/old"), ("ca/elsewhere",) * 2, ("other/foreign",) * 2):
        install(certificate, key)
        wait_for(f"the refusal of {certificate}", is_refused)
        assert read_served(cluster) == old
        install("ca/old", "ca/old")
        wait_for("the problem to end", lambda: not is_refused())
    install("ca/new", "ca/new")
    new = ssl.PEM_cert_to_DER_cert((cluster.directory / "ca/new.pem").read_text())
    wait_for("the new certificate", lambda: read_served(cluster) == new)
