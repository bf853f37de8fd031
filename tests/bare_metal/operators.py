"""What an operator types: the commands that `akrida cluster init` prints, runs and drills."""

import json
import re
import shlex
import time

from machines import WAIT_S, wait_for

SURVIVES = "Survives the loss of any one master"
SCENARIO = "users: {{ Visitor: {{ wait_time: 0.2, tasks: {{ visit: GET {path} }} }} }}"
DRILL_S_MAX = 90


class Instructions:
    """What `akrida cluster init` has printed. The commands lack `sudo`, since the tests are root."""

    def __init__(self, done):
        assert done.returncode == 0, done.stdout + done.stderr
        self.notes = done.stderr
        self.text = done.stdout + done.stderr
        self.site = re.search(r"^Web UI: +(\S+)", done.stdout, re.MULTILINE)[1]
        self.password = next(iter(re.findall(r"password (\S+)", done.stdout)), None)
        self.commands = re.findall(r"^  sudo (akrida .*)", done.stdout, re.MULTILINE)
        self.tokens = [find_token(command) for command in self.commands]


def find_token(text):
    return re.search(r"akrida-(master|worker|balancer)-\S+", text)[0]


class Cluster:
    """Three masters, workers and a balancer, whose machine is named after its program."""

    def __init__(self, network, masters, workers, balancer):
        self.network, self.masters, self.workers, self.balancer = network, masters, workers, balancer
        self.secrets = []

    @classmethod
    def create(cls, network, program, options=""):
        *nodes, balancer = network.add("m1", "m2", "m3", "w1", "w2", program)
        cluster, began = cls(network, nodes[:3], nodes[3:], balancer), time.monotonic()
        cluster.init(f"--balancer {balancer.host} --drills {options}")
        cluster.join()
        cluster.set_up_s = time.monotonic() - began
        return cluster

    def init(self, options):
        first = self.masters[0]
        self.instructions = Instructions(first.attempt(f"akrida cluster init --host {first.host} {options}"))
        self.password = self.instructions.password
        self.encryption_key = first.run("cat /etc/akrida/encryption.key").strip()
        self.secrets += filter(None, [self.password, self.encryption_key])
        self.secrets += [token.rpartition("-")[2] for token in self.instructions.tokens]

    def join(self):
        second, third, worker, balancer = self.instructions.commands
        self.masters[1].run(second)
        self.masters[2].run(third)
        for machine in self.workers:
            machine.run(worker)
        self.balancer.run(balancer.replace("balancer nginx", f"balancer {self.balancer.name}"))
        self.secrets += self.read_node_keys()

    def read_node_keys(self):
        """The end of each line of Base64, since all keys begin alike."""
        files = dict.fromkeys(self.nodes(), "/var/lib/akrida/tls/*/*.key") | {self.balancer: "/etc/akrida/*/*.key"}
        lines = [line for machine, file in files.items() for line in machine.run(f"cat {file}").splitlines()]
        return [line[-24:] for line in lines if len(line) >= 24 and "PRIVATE KEY" not in line]

    def nodes(self):
        return [*self.masters, *self.workers]

    def akrida(self, arguments):
        """On a master, a command needs no address and no login."""
        return self.masters[0].run(f"akrida {arguments}")

    def status(self):
        return json.loads(self.akrida("cluster status --json"))

    def admitted(self):
        return {node["name"] for node in json.loads(self.akrida("cluster nodes --json"))}

    def await_status(self, what, condition):
        last = {}

        def check():
            last.update(self.status())
            return condition(last)

        try:
            wait_for(what, check)
        except AssertionError:
            print(self.akrida("cluster status"))
            raise
        return last

    def await_ready(self):
        def is_ready(status):
            workers = {worker["name"] for worker in status["workers"] if worker["state"] in ("ready", "running")}
            is_complete = workers == {worker.name for worker in self.workers}
            return is_complete and status["readiness"] == {"survives": True, "summary": SURVIVES, "problems": []}

        return self.await_status("readiness", is_ready)

    def create_join_command(self, role):
        done = self.masters[0].attempt(f"akrida cluster token create {role}")
        assert done.returncode == 0, done.stderr
        token = find_token(done.stdout)
        self.secrets.append(token.rpartition("-")[2])
        return re.search(r"sudo (akrida .*)", done.stderr)[1].replace("TOKEN", token)

    def start_run(self, path):
        """Returns its id once the target has load. Requests in flight are answered at its end, so totals are exact."""
        self.masters[0].run(f"echo {shlex.quote(SCENARIO.format(path=path))} >load.yml")
        run = self.akrida(f"run -f load.yml -H {self.network.target_url} -u 10 -r 100 --stop-timeout 60s --detach")
        self.network.wait_for_load(path)
        return run.strip()

    def stop_run(self, run):
        """Returns its summary."""
        self.akrida(f"runs stop {run}")
        self.akrida(f"runs follow {run}")
        return json.loads(self.akrida(f"runs show {run} --json"))

    def assert_exact(self, summary, path):
        assert summary["totals"]["failures"] == 0
        assert summary["totals"]["requests"] == self.network.count(path) > 0

    def drill(self, *names):
        """Each must pass under load and through the balancer, with a browser's login."""
        command = f"akrida drill {' '.join(names)} --balancer {self.instructions.site} --json drills.json"
        timeout_s = WAIT_S + DRILL_S_MAX * len(names)
        output = self.masters[0].run(f"AKRIDA_WEB_AUTH=admin:{self.password} {command}", timeout_s=timeout_s)
        print(output)
        assert output.startswith(SURVIVES)
        drills = json.loads(self.masters[0].run("cat drills.json"))["drills"]
        assert [(drill["drill"], drill["passed"]) for drill in drills] == [(name, True) for name in names]
        for drill in (drill for drill in drills if drill["drill"] != "restore"):
            assert drill["load_measured"]
            assert drill["balancer"]["requests"] > 0
            assert drill["balancer"]["login"] == "survived"

    def assert_no_secret_is_logged(self):
        logs = {name: machine.logs() for name, machine in self.network.machines.items()}
        assert "a machine has joined with a token" in logs[self.masters[0].name] + logs["m1"]
        secrets = [*self.secrets, "PRIVATE KEY"]
        lines = [line for text in logs.values() for line in text.splitlines()]
        assert [line for line in lines if any(secret in line for secret in secrets)] == []


def find_complaints(machines):
    """Akrida's warnings and errors, and what systemd says of a service that fails."""
    lines = [line for machine in machines for line in machine.journal().splitlines()]
    return [line for line in lines if re.search(r"\b(WARN|ERROR|panicked|Failed with result)\b", line)]
