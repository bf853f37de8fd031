"""Akrida in the namespace `locust`, installed from a copy of the files that a user edits."""

import functools
import json
import shutil

import yaml
from cluster import ROOT, wait_for
from manual import Block

MASTERS = ("locust-master-0", "locust-master-1", "locust-master-2")
VOTERS = ("leader", "follower")
IMAGE = "registry.example/akrida"
IMAGE_WITH_RUNTIMES = "registry.example/akrida-locust-k6"
TARGET = "http://target.default"
WORKERS = 2
# Each node reports the cores of the whole machine, which may be two.
REQUESTS = {"cpu": "100m", "memory": "1Gi"}


def is_ready(pod):
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


def merge(values, more):
    for key, value in more.items():
        if isinstance(value, dict) and isinstance(values.get(key), dict):
            merge(values[key], value)
        else:
            values[key] = value


class Installation:
    def __init__(self, cluster, directory):
        self.cluster = cluster
        self.directory = directory
        self.image = IMAGE
        for name in ("helm", "k8s", "k8s-overlays", "monitoring", "scripts"):
            shutil.copytree(ROOT / name, directory / name)
        cluster.add_volumes()

    def run(self, script, **options):
        """Runs a script in the copy, with the manual's function `in_pod`."""
        definition, _ = Block.IN_POD.split("in_pod akrida")
        return self.cluster.run(definition + script, cwd=self.directory, **options)

    def edit(self, name, change):
        path = self.directory / name
        content = yaml.safe_load(path.read_text())
        change(content)
        path.write_text(yaml.safe_dump(content))

    def deploy_with_script(self):
        patch = [{"op": "replace", "path": "/spec/template/spec/containers/0/resources/requests", "value": REQUESTS}]
        patches = [{"target": {"kind": kind}, "patch": json.dumps(patch)} for kind in ("StatefulSet", "Deployment")]
        self.edit("k8s-overlays/production/kustomization.yml", lambda overlay: overlay["patches"].extend(patches))
        self.run_script()

    def run_script(self):
        # The oldest kubectl is older than the script allows.
        workers = dict.fromkeys(("WORKER_REPLICAS", "WORKER_REPLICAS_MAX"), str(WORKERS))
        self.run("scripts/deploy-distributed.sh", kubectl="newest", **workers)

    def deploy_with_helm(self, *values, image=IMAGE):
        """The values go into the copy of the chart, since the manual's command takes none."""
        resources = {"resources": {"requests": REQUESTS}}
        small = {"masters": resources, "workers": {**resources, "min": WORKERS, "max": WORKERS, "usersPerWorker": 0}}
        for more in (small, *values):
            self.edit("helm/akrida/values.yaml", functools.partial(merge, more=more))
        self.image = image
        self.run(Block.HELM_INSTALL.text.replace(IMAGE, image))

    def remove(self):
        # Nothing is left that needs a graceful end.
        self.run("""kubectl delete namespace locust --ignore-not-found --wait=false
            kubectl -n locust delete pod --all --grace-period=1 --ignore-not-found
            kubectl delete namespace locust --ignore-not-found
            kubectl uncordon -l kubernetes.io/hostname""")

    def list_pods(self, selector="app!=akrida-client"):
        return {pod["metadata"]["name"]: pod for pod in self.cluster.get(f"pods -l {selector}")["items"]}

    def ask(self, arguments):
        return json.loads(self.run(f"in_pod akrida {arguments} --json"))

    def wait_until_healthy(self):
        """Until all rollouts are complete, and the pods are exactly the voters and the connected workers."""

        def is_healthy():
            self.run("kubectl -n locust rollout status --timeout=1s statefulset,deployment")
            pods = self.list_pods()
            status = self.ask("cluster status")
            members = {one["name"] for one in status["members"] if one["is_reachable"] and one["role"] in VOTERS}
            workers = {one["name"] for one in status["workers"] if one["state"] != "missing"}
            is_complete = members | workers == set(pods) and len(workers) >= status["expected_workers"]
            return status["ready"] and is_complete and all(map(is_ready, pods.values())) and status

        return wait_for(is_healthy, "healthy masters and workers")

    def describe(self):
        """What explains a failure."""
        return self.run("""exec 2>&1; set +e
            kubectl -n locust get pods,pvc,hpa -o wide
            kubectl -n locust get events --field-selector type=Warning
            for pod in $(kubectl -n locust get pods -o name); do kubectl -n locust logs --prefix --tail=10 "$pod"; done
            true""")
