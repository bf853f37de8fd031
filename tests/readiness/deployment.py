"""Three masters and two workers, set up by files or by joining, and the requests of their operator."""

import base64
import contextlib
import http.client
import json
import re
import secrets
import ssl
import time

from authorities import Authority
from machines import AKRIDA, DISKS, LINK_PORT, WEB_PORT, Machine, run

BY_FILES = "own CA", "intermediate CA"
SETUPS = *BY_FILES, "joined"
WAIT_S = 30
# A busy machine must not cause elections.
ELECTION_TIMEOUT = "1500ms"


class OutageError(Exception):
    """The cluster has not done what its users need."""


class Deployment:
    def __init__(self, setup, has_https, logs):
        self.setup, self.has_https = setup, has_https or setup == "joined"
        self.machines = [Machine(name, at, logs) for at, name in enumerate(("m1", "m2", "m3", "w1", "w2"), 1)]
        self.masters, self.workers = self.machines[:3], self.machines[3:]
        # Those that have been killed on purpose.
        self.lost = set()
        self.password, self.authority, self.tls = secrets.token_hex(12), None, None
        self.ca, self.last_answer = DISKS / "ca.pem", None
        if setup in BY_FILES:
            self.write_files()

    def write_files(self):
        root = Authority("root")
        self.authority = Authority("intermediate", root) if self.setup == "intermediate CA" else root
        self.trust(root.root)
        keys = {name: secrets.token_hex(32) for name in ("cluster.secret", "worker.secret", "encryption.key")}
        for machine in self.machines:
            self.authority.issue(machine)
            machine.write(machine.ca, root.root)
            describe = self.describe_master if machine.is_master else self.describe_worker
            machine.write(machine.config, json.dumps(describe(machine, keys), indent=2))

    def describe_master(self, master, keys):
        own = {"certificate": str(master.certificate), "key": str(master.key)}
        users = [{"name": "admin", "password": self.password}, {"name": "ann", "password": "a password for tests"}]
        nodes = [{"name": one.name, "host": one.host, "port": LINK_PORT, "web_port": WEB_PORT} for one in self.masters]
        files = {name: master.write(name, key) for name, key in keys.items()}
        return {
            "master_cluster": {"nodes": nodes, "election": {"timeout": ELECTION_TIMEOUT}},
            "master": {
                "bind": {"host": master.host},
                "web": {"host": master.host, "auth_users": users} | ({"tls": own} if self.has_https else {}),
                "data_dir": str(master.state),
                "fault_tolerance": {"worker_timeout": "10s"},
                "monitoring": {"metrics_enabled": False},
                "cluster": {
                    "secret_file": files["cluster.secret"],
                    "worker_secret_file": files["worker.secret"],
                    "encryption_key_file": files["encryption.key"],
                    "tls": {"ca": str(master.ca), **own},
                },
            },
        }

    def describe_worker(self, worker, keys):
        tls = {"ca": str(worker.ca), "certificate": str(worker.certificate), "key": str(worker.key)}
        return {
            "worker": {
                "master": {"host": ",".join(master.host for master in self.masters)},
                "identity": {"node_id": worker.name},
                "data_dir": str(worker.state),
                "cluster": {"secret_file": worker.write("worker.secret", keys["worker.secret"]), "tls": tls},
            }
        }

    def trust(self, ca):
        self.ca.write_text(ca)
        self.tls = ssl.create_default_context(cadata=ca)

    def start(self):
        if self.setup in BY_FILES:
            for machine in self.machines:
                machine.start()
        else:
            self.join()
        self.wait_for_masters()
        self.wait_for("both workers", lambda: len(self.read_status().get("workers", [])) == len(self.workers))

    def join(self):
        first = self.masters[0]

        def place(machine):
            host = ["--host", machine.host] if machine.is_master else []
            return "--dir", machine.directory, "--name", machine.name, *host

        printed = first.command("cluster", "init", *place(first), "--drills")
        self.password = re.search(r"admin, password (\w+)", printed)[1]
        self.trust(first.ca.read_text())
        tokens = re.findall(r"--token (\S+)", printed)
        for machine, token in zip(self.machines, [None, *tokens, tokens[-1]], strict=True):
            if token:
                machine.command("join", first.host, "--token", token, *place(machine))
            machine.place_certificate(machine.state / "tls" / machine.config.stem)
            if machine.is_master:
                machine.edit("master_cluster:\n", f"master_cluster:\n  election: {{ timeout: {ELECTION_TIMEOUT} }}\n")
            machine.start()
            self.wait_for("a first leader", lambda: self.request(first, "/leader") is not None)

    def wait_for(self, what, condition):
        deadline = time.monotonic() + WAIT_S
        while not (value := condition()):
            for machine in self.machines:
                if machine.process and machine not in self.lost and not machine.is_running():
                    raise OutageError(f"{machine.name} has exited: {machine.last_words()}")
            if time.monotonic() > deadline:
                raise OutageError(f"waited in vain for {what}; the last refusal was {self.last_answer}")
            time.sleep(0.2)
        return value

    def request(self, master, path, body=None):
        """Returns the JSON of a successful answer, or else `None`."""
        login = base64.b64encode(f"admin:{self.password}".encode()).decode()
        headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
        method, content = ("GET", None) if body is None else ("POST", json.dumps(body))
        if self.has_https:
            connection = http.client.HTTPSConnection(master.host, WEB_PORT, timeout=WAIT_S, context=self.tls)
        else:
            connection = http.client.HTTPConnection(master.host, WEB_PORT, timeout=WAIT_S)
        try:
            with contextlib.closing(connection):
                connection.request(method, path, content, headers)
                reply = connection.getresponse()
                status, text = reply.status, reply.read().decode()
        except (OSError, http.client.HTTPException) as error:
            status, text = None, repr(error)
        if status in range(200, 300):
            return json.loads(text or "{}")
        if path != "/leader":
            self.last_answer = f"{master.name} {path}: {status} {text[:300]}"
        return None

    def command(self, masters, *arguments, **variables):
        urls = ",".join(f"{'https' if self.has_https else 'http'}://{one.host}:{WEB_PORT}" for one in masters)
        access = {"AKRIDA_MASTERS": urls, "AKRIDA_MASTERS_CA": self.ca, "AKRIDA_WEB_AUTH": f"admin:{self.password}"}
        return run(AKRIDA, *arguments, env=access | variables, cwd=DISKS, timeout=4 * WAIT_S)

    def running_masters(self):
        return [master for master in self.masters if master not in self.lost]

    def find_leader(self):
        return next((master for master in self.running_masters() if self.request(master, "/leader") is not None), None)

    def leader(self):
        return self.wait_for("a leader", self.find_leader)

    def followers(self):
        leader = self.leader()
        return [master for master in self.masters if master is not leader]

    def read_status(self):
        leader = self.find_leader()
        return (leader and self.request(leader, "/api/v1/cluster")) or {}

    def wait_for_masters(self):
        """What the manual asks for between two restarts."""

        def are_all_back():
            members = self.read_status().get("members", [])
            voters = [one for one in members if one["role"] in ("leader", "follower") and one["is_reachable"]]
            return len(voters) == len(self.masters) and all(self.request(one, "/ready") for one in self.masters)

        self.wait_for("three masters that are ready", are_all_back)

    def let_lead(self, master):
        if self.leader() is not master:
            self.request(self.leader(), "/api/v1/cluster/transfer", {"to": master.name})
            self.wait_for(f"{master.name} to lead", lambda: self.find_leader() is master)

    def restart(self, machine):
        """Waits until it is back if it is a master."""
        machine.restart()
        self.wait_for_masters()
