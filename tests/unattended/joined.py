"""A cluster that `akrida cluster init` and `akrida join` set up, with a directory for each machine."""

import base64
import contextlib
import http.client
import json
import re
import ssl

from clusters import AKRIDA, WAIT_S, Cluster, wait_for

SURVIVES = "Survives the loss of any one master"


class JoinedCluster(Cluster):
    """Commands are those of root on m1, which need no login."""

    def place(self, name):
        """The options that give a master its directory, its name and its ports."""
        if name not in self.nodes:
            self.nodes[name] = {"port": self.reserve_port(), "web_port": self.reserve_port()}
        ports = ("--port", str(self.nodes[name]["port"]), "--web-port", str(self.nodes[name]["web_port"]))
        return ("--dir", name, "--name", name, "--host", "127.0.0.1", *ports)

    def init(self, *arguments, name="m1"):
        output = self.command("cluster", "init", *self.place(name), *arguments)
        self.password = re.search(r"password (\w+)|accounts of the backup", output)[1] or self.password
        self.run(name, "master")
        self.operate_on(name)
        wait_for("a leader", lambda: (self.status() or {}).get("ready"))
        return output

    def operate_on(self, name):
        self.environment["AKRIDA_MASTER_CONFIG"] = f"{self.directory}/{name}/master.yml"
        self.address = f"127.0.0.1:{self.nodes[name]['web_port']}"

    def create_token(self, role, *arguments):
        return re.search(r"akrida-\S+", self.command("cluster", "token", "create", role, *arguments))[0]

    def join_arguments(self, name, token):
        place = self.place(name) if name.startswith("m") else ("--dir", name, "--name", name)
        return ("join", self.address, "--token", token, *place)

    def join(self, *names):
        for name in names:
            role = "master" if name.startswith("m") else "worker"
            self.command(*self.join_arguments(name, self.create_token(role)))
            self.run(name, role)

    def run(self, name, role):
        self.spawn(name, AKRIDA, "--config", f"{name}/{role}.yml")

    def status(self):
        return json.loads(self.attempt("cluster", "status", "--json").stdout or "null")

    def await_ready(self, workers=()):
        def is_ready():
            status = self.status() or {}
            present = {worker["name"] for worker in status.get("workers", ())}
            return status.get("readiness") == {"survives": True, "summary": SURVIVES, "problems": []} and present >= {
                *workers
            }

        wait_for("a cluster that survives", is_ready)

    def sign_in(self, master, user, password):
        """Returns the status of a request with these credentials."""
        context = ssl.create_default_context(cafile=self.directory / master / "ca.pem")
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.nodes[master]["web_port"], timeout=WAIT_S, context=context
        )
        with contextlib.closing(connection):
            credentials = base64.b64encode(f"{user}:{password}".encode()).decode()
            connection.request("GET", "/api/v1/session", headers={"Authorization": f"Basic {credentials}"})
            return connection.getresponse().status
