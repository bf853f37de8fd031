"""What happens to a cluster during a run. Each returns when the installation is healthy again."""

import json

from cluster import NODES, wait_for
from installation import MASTERS, WORKERS, is_ready
from manual import Block


def list_uids(installation, selector):
    return {pod["metadata"]["uid"] for pod in installation.list_pods(selector).values()}


def delete_leader(installation):
    before = installation.ask("cluster status")
    installation.run(f"kubectl -n locust delete pod {before['leader']['name']}")
    assert installation.wait_until_healthy()["term"] > before["term"]


def replace_pods(installation, script, selector):
    before = list_uids(installation, selector)
    installation.run(script)
    installation.wait_until_healthy()
    assert before
    assert not before & list_uids(installation, selector)


def roll_masters(installation):
    replace_pods(installation, "kubectl -n locust rollout restart statefulset", "app=locust-master")


def roll_workers(installation):
    replace_pods(installation, "kubectl -n locust rollout restart deployment", "app!=locust-master,app!=akrida-client")


def drain_nodes(installation):
    """One after the other, as in an upgrade. The jobs stay: they stand for pipelines outside the cluster."""
    before = list_uids(installation, "app!=akrida-client")
    for node in NODES:
        installation.run(f"kubectl drain {node} --delete-emptydir-data --pod-selector app!=akrida-client --timeout=5m")
        installation.run(f"kubectl uncordon {node}")
        installation.wait_until_healthy()
    assert not before & list_uids(installation, "app!=akrida-client")


def wait_until_running(installation, master):
    # Not ready: a master without data is not, until it is admitted.
    def has_started():
        pod = installation.cluster.get(f"pod {master}")
        return any(one.get("started") for one in pod["status"].get("containerStatuses", [])) and not is_ready(pod)

    wait_for(has_started, f"the new {master}")


def lose_volume(installation):
    def find_id(status):
        return next(one["raft_id"] for one in status["members"] if one["name"] == MASTERS[1])

    before = find_id(installation.ask("cluster status"))
    delete, replace = Block.LOST_VOLUME.split("cluster replace")
    installation.run(delete)
    wait_until_running(installation, MASTERS[1])
    installation.run(replace)
    assert find_id(installation.wait_until_healthy()) != before


def autoscale(installation):
    """Adds a worker and removes one, by changing the target for memory instead of using more."""

    def patch(spec):
        changes = json.dumps([{"op": "replace", "path": "/spec", "value": spec}])
        installation.run(f"kubectl -n locust patch hpa locust-worker-hpa --type=json -p '{changes}'")

    def count_busy_workers():
        pods = installation.list_pods("app=locust-worker")
        return sum(one["name"] in pods and one["users"] > 0 for one in installation.wait_until_healthy()["workers"])

    shipped = installation.cluster.get("hpa locust-worker-hpa")["spec"]
    at_once = {"stabilizationWindowSeconds": 0}
    behavior = {direction: {**rules, **at_once} for direction, rules in shipped["behavior"].items()}
    quick = {**shipped, "maxReplicas": WORKERS + 1, "behavior": behavior}
    memory = {"name": "memory", "target": {"type": "Utilization", "averageUtilization": 1}}

    patch({**quick, "metrics": [{"type": "Resource", "resource": memory}]})
    wait_for(lambda: count_busy_workers() == WORKERS + 1, "a further worker with users")
    patch(quick)
    wait_for(lambda: len(installation.list_pods("app=locust-worker")) == WORKERS, "the autoscaler to remove a worker")
    patch(shipped)
    assert count_busy_workers() == WORKERS
