"""The cluster of cluster.sh, and commands in its network."""

import contextlib
import json
import os
import secrets
import signal
import subprocess
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TOOLS = ROOT / "target/tools"
KUBECTLS = {"oldest": TOOLS / "kubectl-oldest/bin", "newest": TOOLS / "deployment/bin"}
NODES = ("node1", "node2", "node3")
CONTROLLERS = ("blkio", "cpu", "cpuacct", "cpuset", "devices", "freezer", "memory", "pids", "systemd")
TIMEOUT_S = 300


class CommandError(Exception):
    """A command failed; the message has its output."""


def find_obstacle():
    """Returns why this machine cannot run pods, if it cannot."""
    if os.geteuid() != 0:
        return "it takes root"
    if not (TOOLS / "containers/installed").exists():
        return "containerd is missing, which `scripts/install-test-tools.sh --full` takes from Debian"
    paths = [Path("/sys/fs/cgroup", name) for name in CONTROLLERS]
    if not all(path.is_mount() and os.access(path, os.W_OK) for path in paths):
        return f"it takes cgroup v1, with a writable hierarchy for each of {', '.join(CONTROLLERS)}"
    probe = "ip link add probe type bridge && ip link add type veth && nft add table probe"
    probe += " && grep -q overlay /proc/filesystems"
    unshare = ["unshare", "--net", "--mount", "--pid", "--fork", "--cgroup", "--mount-proc", "sh", "-c", probe]
    result = subprocess.run(unshare, capture_output=True, text=True)
    if result.returncode:
        return f"it takes namespaces, bridges, veth, nftables and overlayfs: {result.stderr.strip()}"
    return None


def wait_for(condition, what):
    """Polls until the condition holds. A command in it may fail until then."""
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        try:
            if result := condition():
                return result
        except CommandError as error:
            result = error
        assert time.monotonic() < deadline, f"timeout waiting for {what}: {result}"
        time.sleep(1)


class Cluster:
    def __init__(self, directory, kubectl):
        self.directory = directory
        self.kubectl = kubectl

    @contextlib.contextmanager
    def spawn(self, script, cwd=ROOT, kubectl=None, **variables):
        """The script stops at its first error. It inherits no variable, so it cannot reach another cluster."""
        path = f"{KUBECTLS[kubectl or self.kubectl]}:{TOOLS / 'kubernetes/bin'}:/usr/bin:/bin"
        env = {"PATH": path, "HOME": str(self.directory), "KUBECONFIG": str(self.directory / "kubeconfig"), **variables}
        pid = (self.directory / "pid").read_text().strip()
        command = ["nsenter", "--target", pid, "--net", "bash", "-e", "-o", "pipefail", "-c", script]
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(command, cwd=cwd, env=env, text=True, start_new_session=True, **pipes) as process:
            try:
                yield process
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)

    def run(self, script, stdin="", **options):
        with self.spawn(script, **options) as process:
            output, errors = process.communicate(stdin, timeout=2 * TIMEOUT_S)
        if process.returncode:
            raise CommandError(f"exit code {process.returncode} of:\n{script}\n{output}{errors}")
        return output

    def get(self, arguments):
        return json.loads(self.run(f"kubectl -n locust get -o json {arguments}"))

    def ask_target(self, path):
        return self.run(f"curl --fail --silent --show-error http://10.200.0.1:8000/{path}")

    def count_requests(self, name):
        return int(self.ask_target(f"count/{name}"))

    def add_volumes(self):
        """Three unused volumes on each node. Nothing provisions them on demand, and a released one is not reused."""
        items = []
        for node in NODES * 3:
            name = f"{node}-{secrets.token_hex(4)}"
            (self.directory / node / "opt" / name).mkdir()
            term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
            spec = {
                "capacity": {"storage": "20Gi"},
                "accessModes": ["ReadWriteOnce"],
                "storageClassName": "local",
                "local": {"path": f"/opt/{name}"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
            }
            items.append({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec})
        self.run("kubectl create -f -", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))


@contextlib.contextmanager
def start_cluster(directory, kubectl):
    cluster = Cluster(directory, kubectl)
    log = directory / "cluster.log"

    def has_nodes():
        assert process.poll() is None, log.read_text()
        ready = f"kubectl wait --for=condition=Ready --timeout=0 node {' '.join(NODES)}"
        return (directory / "serving").exists() and cluster.run(ready)

    with log.open("w") as output:
        # Ctrl-C does not reach its session. It ends when the pipe closes, which happens also if pytest is killed.
        process = subprocess.Popen(
            [HERE / "cluster.sh", directory],
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    try:
        wait_for(has_nodes, f"the nodes, whose logs are in {directory}")
        cluster.run(f"kubectl apply -f {HERE / 'cluster.yml'}")
        cluster.run("kubectl wait --for=condition=Available --timeout=2m apiservice v1beta1.metrics.k8s.io")
        yield cluster
    finally:
        process.stdin.close()
        assert process.wait() == 0, log.read_text()
