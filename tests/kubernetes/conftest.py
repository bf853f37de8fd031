"""A control plane on loopback: etcd, the API server and the workload controllers. Without a node, no container runs."""

import contextlib
import json
import secrets
import subprocess

import pytest
from tools import BIN, CHART, KUBECTL, CommandError, find_free_ports, index, run, wait_for

# Registered without a schema, so that what contains them can be applied. Their fields are not validated.
CUSTOM_KINDS = [
    ("keda.sh", "v1alpha1", "ScaledObject"),
    ("gateway.networking.k8s.io", "v1", "HTTPRoute"),
    ("monitoring.coreos.com", "v1", "PodMonitor"),
    ("monitoring.coreos.com", "v1", "PrometheusRule"),
]


class Client:
    """kubectl and Helm in one namespace. They inherit no variable, so they cannot reach the user's own cluster."""

    def __init__(self, directory, namespace):
        self.directory = directory
        self.namespace = namespace
        self.env = {"HOME": str(directory), "KUBECONFIG": str(directory / "kubeconfig")}

    def kubectl(self, *arguments, stdin=""):
        return run(KUBECTL, "-n", self.namespace, *arguments, stdin=stdin, env=self.env)

    def apply(self, item):
        self.kubectl("apply", "--validate=strict", "--warnings-as-errors", "-f", "-", stdin=json.dumps(item))

    def get(self, *arguments):
        return index(json.loads(self.kubectl("get", *arguments, "-o", "json"))["items"])

    def upgrade(self, values, reuse="--reuse-values"):
        command = ["upgrade", "--install", reuse, "akrida", CHART, "-n", self.namespace, "-f", "-"]
        run(BIN / "helm", *command, stdin=json.dumps(values), env=self.env)


def write_credentials(directory, port):
    request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
    run(*request.split(), "-keyout", directory / "key.pem", "-out", directory / "cert.pem")
    token = secrets.token_hex()
    (directory / "tokens.csv").write_text(f"{token},test,test,system:masters\n")
    server = {"server": f"https://127.0.0.1:{port}", "certificate-authority": "cert.pem"}
    config = {
        "clusters": [{"name": "test", "cluster": server}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    (directory / "kubeconfig").write_text(json.dumps(config))


@contextlib.contextmanager
def serve(directory, command):
    name, *arguments = command.split()
    with (directory / f"{name}.log").open("w") as log:
        process = subprocess.Popen([BIN / name, *arguments], cwd=directory, env={}, stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def is_ready(client, processes):
    assert all(process.poll() is None for process in processes), f"a server exited: see {client.directory}/*.log"
    with contextlib.suppress(CommandError):
        return client.kubectl("get", "--raw", "/readyz") == "ok"
    return False


def register_kind(client, group, version, kind):
    plural = f"{kind.lower()}s"
    metadata = {"name": f"{plural}.{group}", "annotations": {"api-approved.kubernetes.io": "unapproved, a test"}}
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": version, "served": True, "storage": True, "schema": schema}]
    spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions}
    header = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    client.apply({**header, "metadata": metadata, "spec": spec})
    wait_for(lambda: plural in client.kubectl("api-resources", f"--api-group={group}"))


@pytest.fixture(scope="session")
def cluster(tmp_path_factory):
    directory = tmp_path_factory.mktemp("control-plane")
    port, *etcd_ports = find_free_ports(3)
    store, peer = (f"http://127.0.0.1:{number}" for number in etcd_ports)
    write_credentials(directory, port)
    etcd = f"""etcd --listen-client-urls={store} --advertise-client-urls={store} --listen-peer-urls={peer}
        --initial-advertise-peer-urls={peer} --initial-cluster=default={peer}"""
    api = f"""kube-apiserver --etcd-servers={store} --bind-address=127.0.0.1 --secure-port={port}
        --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/16
        --tls-cert-file=cert.pem --tls-private-key-file=key.pem --token-auth-file=tokens.csv --authorization-mode=RBAC
        --service-account-issuer=https://kubernetes.test
        --service-account-key-file=key.pem --service-account-signing-key-file=key.pem"""
    controllers = """kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false
        --controllers=deployment,replicaset,statefulset,serviceaccount,job,garbagecollector"""
    client = Client(directory, "locust")
    with serve(directory, etcd) as etcd_process, serve(directory, api) as api_process:
        wait_for(lambda: is_ready(client, [etcd_process, api_process]))
        for kind in CUSTOM_KINDS:
            register_kind(client, *kind)
        client.kubectl("apply", "-f", "k8s/namespace.yml")
        with serve(directory, controllers):
            yield client


@pytest.fixture
def release(cluster):
    """A new namespace that, like the shipped one, admits only restricted pods."""
    name = f"test-{secrets.token_hex(4)}"
    labels = {"pod-security.kubernetes.io/enforce": "restricted"}
    cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}})
    return Client(cluster.directory, name)
