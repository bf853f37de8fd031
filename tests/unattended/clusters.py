"""Masters and workers as processes, and the commands and requests of their users."""

import base64
import contextlib
import functools
import http.client
import json
import os
import socket
import subprocess
import time
from pathlib import Path

from servers import WORKER_PREFIX, Firewall, Recorder

AKRIDA = Path(os.environ["AKRIDA"]).resolve()
ROOT = Path(__file__).resolve().parents[2]
PASSWORD = "a password for tests"
WAIT_S = 120
WITH_LOCUST = ("-f", "-")
QUEUED = ("--wait-for-turn", "30m")
# Requests in flight are answered, so that totals are exact.
GRACEFUL = ("--stop-timeout", "60s")

SCENARIO = "users: {{ Visitor: {{ wait_time: 0.1, tasks: {{ visit: GET {path} }} }} }}"
LOCUSTFILE = """
from locust import HttpUser, constant, task

class Visitor(HttpUser):
    wait_time = constant(0.1)

    @task
    def visit(self):
        self.client.get("{path}")
"""

parse_event = functools.cache(json.loads)


def wait_for(what, condition):
    deadline = time.monotonic() + WAIT_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.1)
    return value


def request(port, path, body=None, headers=None):
    """Returns the status and the text."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_S)) as connection:
        method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection.request(method, path, text, {"Content-Type": "application/json", **(headers or {})})
        reply = connection.getresponse()
        return reply.status, reply.read().decode(errors="replace")


def lost_workers(summary):
    return [worker["name"] for worker in summary["incidents"]["lost_workers"]]


def is_ok(port, path):
    try:
        return request(port, path)[0] == 200
    except ConnectionError:
        return False


class Cluster:
    def __init__(self, directory, target):
        self.directory, self.target = directory, target
        self.environment = {"PATH": f"{ROOT}/target/tools/locust/bin:{os.environ['PATH']}"}
        self.resources = contextlib.ExitStack()
        self.receiver = self.own(Recorder())
        self.nodes, self.firewalls, self.processes = {}, {}, {}
        # Roles by name. Commands and requests are those of `admin`, unless they name another.
        self.accounts = {}

    def own(self, resource):
        return self.resources.enter_context(contextlib.closing(resource))

    def close(self):
        self.kill(*self.processes)
        self.resources.close()

    def reserve_port(self):
        """A server can still listen on it, but the kernel gives it to nobody who asks for a free port."""
        reserved = self.own(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        return reserved.getsockname()[1]

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return name

    def spawn(self, name, *command):
        options = {"cwd": self.directory, "env": self.environment, "stdin": subprocess.DEVNULL}
        with open(self.directory / f"{name}.log", "a") as log:
            self.processes[name] = subprocess.Popen(command, stdout=log, stderr=log, **options)

    def log(self, name):
        return (self.directory / f"{name}.log").read_text()

    def is_alive(self, name):
        return self.processes[name].poll() is None

    def kill(self, *names):
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes[name].wait()

    def revive(self, name):
        self.spawn(name, *self.processes[name].args)

    def launch(self, masters=1, *, arguments=(), has_firewalls=False, worker_timeout_s=30, **settings):
        """Starts the masters, with further keys of `master`."""
        for name in (f"m{at}" for at in range(masters)):
            port, host = self.reserve_port(), Firewall.HOST if has_firewalls else "127.0.0.1"
            self.nodes[name] = {"name": name, "host": host, "port": port, "web_port": self.reserve_port()}
            if has_firewalls:
                self.firewalls[name] = self.own(Firewall(port))
                # Followers forward requests to the leader's advertised address.
                self.own(Firewall(self.nodes[name]["web_port"]))
        self.settings = {
            "bind": {"host": "127.0.0.1"},
            "web": {"host": "127.0.0.1", **settings.pop("web", {})},
            "data_dir": "data",
            "workers": {"heartbeat_liveness": 3},
            "fault_tolerance": {"worker_timeout": f"{worker_timeout_s}s", "max_retries": 100},
            "webhooks": [{"name": "ci", "url": self.receiver.url, "secret": "whsec_" + "abcd" * 8}],
            **settings,
        }
        self.environment["AKRIDA_MASTERS"] = ",".join(self.web_addresses())
        self.write_configuration()
        for name in self.nodes:
            self.spawn(name, AKRIDA, "--config", "masters.yml", "--node", name, *arguments)

    def start(self, *arguments, **options):
        """Launches, and waits for a leader."""
        self.launch(*arguments, **options)
        self.leader()

    def write_configuration(self):
        users = [{"name": name, "password": PASSWORD, "role": role} for name, role in self.accounts.items()]
        self.settings["web"]["auth_users"] = users
        # A busy machine must not cause elections.
        election = {"timeout": "2500ms" if len(self.nodes) > 1 else "500ms"}
        group = {"nodes": list(self.nodes.values()), "election": election}
        self.write("masters.yml", json.dumps({"master_cluster": group, "master": self.settings}))

    def restart_masters(self):
        self.kill(*self.nodes)
        self.write_configuration()
        for name in self.nodes:
            self.revive(name)
        self.leader()

    def web_addresses(self):
        return [f"127.0.0.1:{node['web_port']}" for node in self.nodes.values()]

    def leader(self):
        def find():
            assert any(map(self.is_alive, self.nodes)), self.log("m0")
            return next((name for name, node in self.nodes.items() if is_ok(node["web_port"], "/leader")), None)

        return wait_for("a leader", find)

    def launch_worker(self, suffix, *arguments, processes=1, **settings):
        """Starts a worker, with further keys of `worker`, and returns its name."""
        name = f"{WORKER_PREFIX}{suffix}"
        hosts = ",".join(f"{node['host']}:{node['port']}" for node in self.nodes.values())
        worker = {"master": {"host": hosts}, "identity": {"node_id": name}, "data_dir": name, **settings}
        file = self.write(f"{name}.yml", json.dumps({"worker": worker}))
        self.spawn(name, AKRIDA, "--config", file, "--processes", str(processes), *arguments)
        return name

    def add_worker(self, *arguments, **options):
        """Launches, and waits until the leader has it."""
        name = self.launch_worker(*arguments, **options)
        wait_for(name, lambda: name in self.workers() or not self.is_alive(name))
        assert self.is_alive(name), self.log(name)
        return name

    def request(self, path, body=None, user="admin", token=None):
        basic = base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()
        headers = {"Authorization": f"Bearer {token}" if token else f"Basic {basic}"} if self.accounts else {}
        return request(self.nodes[self.leader()]["web_port"], path, body, headers)

    def api(self, path, *arguments, **options):
        status, text = self.request(f"/api/v1/{path}", *arguments, **options)
        assert status < 300, text
        return json.loads(text or "null")

    def attempt(self, *arguments, user="admin"):
        environment = self.environment | ({"AKRIDA_WEB_AUTH": f"{user}:{PASSWORD}"} if self.accounts else {})
        options = {"cwd": self.directory, "env": environment, "stdin": subprocess.DEVNULL, "timeout": WAIT_S}
        return subprocess.run([AKRIDA, *arguments], capture_output=True, text=True, **options)

    def command(self, *arguments, **options):
        """Returns the output of a command that must succeed."""
        done = self.attempt(*arguments, **options)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout.strip()

    def refusal(self, *arguments, **options):
        """Returns the error of a command that must fail."""
        done = self.attempt(*arguments, **options)
        assert done.returncode in (1, 2), done.stdout + done.stderr
        return done.stderr

    def options_of(self, path, file="scenario.yml"):
        """Writes a test that requests `path` of the target, and returns the options that run it."""
        text = (LOCUSTFILE if file.endswith(".py") else SCENARIO).format(path=path)
        return "-f", self.write(file, text), "-H", self.target.url, *GRACEFUL

    def detach(self, path, *arguments, file="scenario.yml", **options):
        """Returns the id of the run. Without `-t` it lasts until the test stops it."""
        return self.command("run", *self.options_of(path, file), "-r", "100", "--detach", *arguments, **options)

    def wait_for_load(self, path, requests=5):
        enough = self.target.counts[path] + requests
        wait_for(f"requests to {path}", lambda: self.target.counts[path] >= enough)

    def events(self, kind):
        """The data of webhooks, deduplicated as the manual asks."""
        events = {headers["webhook-id"]: parse_event(body) for headers, body in list(self.receiver.posts)}
        return [event["data"] for event in events.values() if event["type"] == kind]

    def event(self, kind, run):
        [event] = wait_for(f"{kind} of {run}", lambda: [one for one in self.events(kind) if one["run"]["id"] == run])
        return event

    def ended(self, run):
        """Waits for the run's webhook, and returns its summary."""
        self.event("run.ended", run)
        return self.api(f"runs/{run}")

    def stop(self, run):
        self.api(f"runs/{run}/stop?own=true", {})
        return self.ended(run)

    def assert_exact(self, summary, path):
        assert summary["verdict"]["passed"], summary["verdict"]
        assert summary["totals"]["requests"] == self.target.counts[path] > 0

    def workers(self):
        return {worker["name"]: worker for worker in self.api("cluster")["workers"]}

    def workers_of(self, run):
        return {name for name, worker in self.workers().items() if worker["run"] == run}

    def waits_for(self, run):
        [reason] = [entry["reason"] for entry in self.api("queue") if entry["id"] == run]
        return reason or ""

    def warnings(self):
        return "\n".join(self.api("cluster")["warnings"])

    def metrics(self):
        """The leader's values by series."""
        lines = (line.rpartition(" ") for line in self.request("/metrics")[1].splitlines() if line[0] != "#")
        samples = [(series, float(value)) for series, _, value in lines]
        assert len(dict(samples)) == len(samples), "a series is repeated"
        return dict(samples)
