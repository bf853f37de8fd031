"""Masters and workers of released builds on loopback, and the faults that the corpus needs."""

import json
import os
import resource
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request
from pathlib import Path

# That of tests/support/cluster.
SECRET = "a-secret-of-the-tests"
WORKERS = 2
PATIENCE_S = 120
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def wait_for(what, look):
    deadline = time.monotonic() + PATIENCE_S
    while not (found := look()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited in vain for {what}")
        time.sleep(0.1)
    return found


class Cluster:
    """Has a master for each program. The first one leads, and is also the program of workers and clients."""

    def __init__(self, programs, directory):
        self.programs, self.directory = programs, directory
        self.ports = [(free_port(), free_port()) for _ in programs]
        self.addresses = ",".join(f"127.0.0.1:{web_port}" for _, web_port in self.ports)
        self.processes, self.targets, self.masters, self.workers, self.client = [], [], {}, {}, None
        nodes = [
            {"name": f"master-{at + 1}", "host": "127.0.0.1", "port": port, "web_port": web_port, "priority": 9 - at}
            for at, (port, web_port) in enumerate(self.ports)
        ]
        loopback, secret = {"host": "127.0.0.1"}, {"secret": SECRET}
        # A paused leader must stay the leader.
        members = {"nodes": nodes, "election": {"timeout": "3s"}}
        master = {"master_cluster": members, "master": {"bind": loopback, "web": loopback, "cluster": secret}}
        hosts = [f"127.0.0.1:{port}" for port, _ in self.ports]
        worker = {"worker": {"cluster": secret, "master": {"hosts": hosts}, "resources": {"max_users": 50}}}
        directory.mkdir()
        (directory / "master.yml").write_text(json.dumps(master))
        (directory / "worker.yml").write_text(json.dumps(worker))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()

    def start(self, name, command, directory=None):
        with (self.directory / f"{name}.log").open("a") as log:
            options = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            self.processes.append(subprocess.Popen(command, cwd=directory or self.directory, **options))
        return self.processes[-1]

    def start_target(self, program, *options):
        port = free_port()
        command = [program, "target", "--host", "127.0.0.1", "--port", str(port), *options]
        self.targets.append(self.start("target", command))
        return f"http://127.0.0.1:{port}"

    def start_masters(self):
        for at, program in enumerate(self.programs):
            if at not in self.masters:
                name = f"master-{at + 1}"
                options = ["--config", "master.yml", "--node", name, "--data-dir", "data"]
                self.masters[at] = self.start(name, [program, "master", *options])
        wait_for("the first master to lead", lambda: self.ask("/leader"))

    def end_masters(self):
        while self.masters:
            _, master = self.masters.popitem()
            master.terminate()
            master.wait()

    def start_workers(self, program=None):
        """Replaces those that have ended. Each gets a new name, since masters distrust one that they have lost."""
        self.workers = {name: worker for name, worker in self.workers.items() if worker.poll() is None}
        while len(self.workers) < WORKERS:
            name = f"worker-{len(list(self.directory.glob('worker-*.log'))) + 1}"
            (self.directory / name).mkdir()
            options = ["-f", "-", "--config", "../worker.yml", "--node-id", name, "--data-dir", "data"]
            command = [program or self.programs[0], "worker", *options]
            self.workers[name] = self.start(name, command, self.directory / name)
        wait_for("the workers", lambda: self.list_workers() == set(self.workers))

    def list_workers(self):
        workers = (self.ask("/api/v1/cluster") or {}).get("workers", [])
        return {worker["name"] for worker in workers if worker["state"] != "missing"}

    def ask(self, path, body=None):
        """The JSON of the first master's answer; None if it has none yet."""
        data = None if body is None else json.dumps(body).encode()
        url = f"http://127.0.0.1:{self.ports[0][1]}{path}"
        try:
            with OPENER.open(urllib.request.Request(url, data, {"Content-Type": "application/json"})) as answer:
                return json.loads(answer.read() or "{}")
        except (urllib.error.URLError, ConnectionError):
            if body is not None:
                raise
            return None

    def find_run(self, name):
        return next((run for run in self.ask("/api/v1/runs") or [] if run["profile"] == name), {})

    # The faults. Each gets the name of the active run; a sleep is how long the fault lasts.

    @property
    def worker(self):
        return self.workers[max(self.workers)]

    def stop_run(self, name):
        self.ask(f"/api/v1/runs/{self.find_run(name)['id']}/stop", {})

    def edit_run(self, name):
        self.ask(f"/api/v1/runs/{self.find_run(name)['id']}/edit", {"users": 6, "spawn_rate_per_s": 100})

    def interrupt_client(self, _):
        self.client.send_signal(signal.SIGINT)

    def kill_client(self, _):
        self.client.kill()

    def end_worker(self, _):
        self.worker.terminate()
        self.worker.wait()

    def kill_worker(self, _):
        self.worker.kill()
        self.worker.wait()

    def kill_workers(self, _):
        for worker in self.workers.values():
            worker.kill()
            worker.wait()

    def delay_worker(self, _):
        pause(self.worker.pid, lambda: time.sleep(1))

    def delay_target(self, _):
        pause(self.targets[0].pid, lambda: time.sleep(1))

    def time_worker_out(self, _):
        pause(self.worker.pid, lambda: wait_for("a timeout", lambda: len(self.list_workers()) < WORKERS))

    def freeze_worker(self, name):
        pause(self.worker.pid, self.client.wait)
        self.kill_worker(name)

    def take_descriptors(self, name):
        resource.prlimit(self.worker.pid, resource.RLIMIT_NOFILE, (3, 3))
        self.client.wait()
        self.kill_worker(name)

    def pause_script(self, _):
        threads = Path(f"/proc/{self.worker.pid}/task").glob("*/children")
        children = [child for children in threads for child in children.read_text().split()]
        (script,) = [int(child) for child in children if Path(f"/proc/{child}/comm").read_text() == "k6\n"]
        pause(script, lambda: time.sleep(4))

    def pause_leader(self, _):
        def announce():
            (self.directory / "leader-is-paused").touch()
            time.sleep(2)
            (self.directory / "leader-is-paused").unlink()

        pause(self.masters[0].pid, announce)

    def restart_leader(self, _):
        leader = self.masters.pop(0)
        leader.kill()
        leader.wait()
        self.start_masters()


def pause(pid, meanwhile):
    os.kill(pid, signal.SIGSTOP)
    try:
        meanwhile()
    finally:
        os.kill(pid, signal.SIGCONT)
