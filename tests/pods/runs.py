"""Runs that a job like the gate's starts and follows, and what the target saw of them."""

import json
import re
import secrets

import yaml
from cluster import HERE, wait_for
from installation import TARGET, WORKERS

FILES = {"scenario": "scenario.yml", "locustfile": "locustfile.py", "k6": "script.js"}
USERS = 10


class Run:
    """It lasts until `finish`, so that no disturbance can come too late."""

    def __init__(self, installation, kind="scenario", *options):
        self.installation = installation
        self.cluster = installation.cluster
        self.kind = kind
        self.name = f"{kind}-{secrets.token_hex(4)}"
        self.id = None
        installation.run(f"kubectl -n locust create configmap {self.name} --from-file={HERE / 'loads' / FILES[kind]}")
        installation.run("kubectl create -f -", stdin=json.dumps(self.make_job(options)))

    def make_job(self, options):
        url = f"{TARGET}/{self.name}"
        load = [f"--host={url}", f"--users={USERS}", f"--spawn-rate={USERS}", "--stop-timeout=30s"]
        job = yaml.safe_load(self.installation.run("kubectl kustomize k8s-overlays/gate"))
        job["metadata"]["name"] = self.name
        pod = job["spec"]["template"]["spec"]
        (container,) = pod["containers"]
        container["image"] = f"{self.installation.image}:{container['image'].split(':')[1]}"
        container["args"] = [
            "run",
            "--masters=locust-master-service",
            f"--locustfile=/app/locustfiles/{FILES[self.kind]}",
            f"--expect-workers={WORKERS}",
            "--only-summary",
            *([f"--env=TARGET={url}"] if self.kind == "k6" else load),
            *options,
        ]
        (volume,) = [volume for volume in pod["volumes"] if "configMap" in volume]
        volume["configMap"]["name"] = self.name
        return job

    def read_log(self):
        return self.installation.run(f"kubectl -n locust logs job/{self.name}")

    def find_exit(self):
        pods = self.installation.list_pods(f"job-name={self.name}").values()
        states = [one["state"] for pod in pods for one in pod["status"].get("containerStatuses", [])]
        return next((state["terminated"] for state in states if "terminated" in state), None)

    def count_requests(self):
        return self.cluster.count_requests(self.name)

    def wait_for_load(self):
        """Until the masters report all users, and the target gets further requests."""
        enough = self.count_requests() + 2 * USERS

        def has_load():
            assert not self.find_exit(), self.read_log()
            if started := re.search(r"started on the cluster run=(\w+)", self.read_log()):
                self.id = started[1]
            users = {run["id"]: run["users"] for run in self.installation.ask("cluster status")["active_runs"]}
            return users.get(self.id) == USERS and self.count_requests() >= enough

        wait_for(has_load, f"the load of {self.name}")

    def finish(self):
        """Ends the run, and returns the job's exit code and the summary."""
        if self.kind == "k6":
            self.cluster.ask_target(f"finish/{self.name}")
        else:
            self.installation.run(f"in_pod akrida runs stop {self.id}")
        code = wait_for(self.find_exit, f"the end of {self.name}")["exitCode"]
        return code, self.installation.ask(f"runs show {self.id}")

    def assert_exact(self):
        """The run still has all its load, passes, and has counted what the target has."""
        self.wait_for_load()
        code, summary = self.finish()
        totals = summary["totals"]
        assert (code, totals["requests"], totals["failures"]) == (0, self.count_requests(), 0), self.read_log()
        return summary
