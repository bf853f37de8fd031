"""One generated cluster: sets it up, changes it, reads its readiness, asks the oracle, and writes result.json.

It runs as the first process of new namespaces, so its processes, mounts and firewall end with it.
"""

import json
import random
import re
import sys
import time
from pathlib import Path

from deployment import SETUPS, Deployment, OutageError
from faults import FAULTS
from machines import prepare_namespaces
from oracle import Oracle
from untidiness import draw_untidiness

NOTICE_S = 60
# Longer than the slowest of the nodes' periodic checks.
QUIET_S = 15


def read_readiness(cluster):
    """Without a leader, a follower says what is wrong."""
    for master in filter(None, [cluster.find_leader(), *cluster.masters]):
        if readiness := (cluster.request(master, "/api/v1/cluster") or {}).get("readiness"):
            return readiness
    raise OutageError(f"no master shows its readiness: {cluster.last_answer}")


def watch(cluster, seconds):
    """Yields the time so far, and the readiness."""
    began = time.monotonic()
    while time.monotonic() - began < seconds:
        readiness = read_readiness(cluster)
        yield round(time.monotonic() - began, 1), readiness
        time.sleep(0.5)


def settle(cluster):
    """Returns the problems that do not go away."""
    for _, readiness in watch(cluster, NOTICE_S):
        if readiness["survives"] and not readiness["problems"]:
            return []
    return readiness["problems"] or [readiness]


def find_mentions(readiness, culprit):
    def names(problem, machine):
        # A master that has exited can report nothing.
        pattern = culprit.pattern if machine.is_running() else f"{culprit.pattern}|not answer"
        return re.search(rf"\b{machine.name}\b", problem["cause"]) and re.search(pattern, problem["cause"])

    return [one for one in readiness["problems"] if any(names(one, machine) for machine in culprit.machines)]


def observe_fault(cluster, culprit):
    noticed_s = None
    for elapsed_s, readiness in watch(cluster, NOTICE_S):
        mentions = find_mentions(readiness, culprit)
        is_blocking = any(problem["is_blocking"] for problem in mentions)
        if mentions and noticed_s is None:
            noticed_s = elapsed_s
        # A warning may yet become a blocking problem.
        if is_blocking or (mentions and elapsed_s > noticed_s + QUIET_S):
            break
    named = "blocking" if is_blocking else "warning" if mentions else None
    culprits = [machine.name for machine in culprit.machines]
    return {"culprits": culprits, "readiness": readiness, "named": named, "noticed_s": noticed_s}


def observe_health(cluster, draw):
    disruptive, quiet = draw_untidiness(cluster.setup, draw)
    for change in disruptive:
        change(cluster, draw.choice(cluster.masters))
    alarms = settle(cluster)
    for change in quiet:
        change(cluster, draw.choice(cluster.masters))
    for _, readiness in watch(cluster, QUIET_S):
        alarms += [problem for problem in readiness["problems"] if problem not in alarms]
    # The polls ask the API, which is cheaper.
    readiness = json.loads(cluster.command(cluster.masters, "cluster", "status", "--json"))["readiness"]
    alarms += readiness["problems"]
    return {"untidiness": [change.__name__ for change in disruptive + quiet], "readiness": readiness, "alarms": alarms}


def ask_oracle(oracle, order):
    """Returns which nodes have failed it, and how."""
    part = "masters"
    try:
        oracle.lose_each_master(order)
        oracle.restart_masters()
        part = "workers"
        oracle.restart_workers()
    except OutageError as outage:
        return {"failed": part, "outage": f"{oracle.step}: {outage}"}
    return {"failed": None}


def try_cluster(kind, turn, seed, logs):
    """`turn` counts the clusters of this kind, so that its variants take turns."""
    draw, fault = random.Random(f"{seed} {kind} {turn}"), FAULTS.get(kind)
    setup = draw.choice(fault.setups) if fault else SETUPS[turn % len(SETUPS)]
    variant = fault and fault.variants[(seed + turn) % len(fault.variants)]
    cluster = Deployment(setup, draw.random() < 0.5, logs)
    result = {"kind": kind, "variant": variant, "setup": setup, "has_https": cluster.has_https, "alarms": []}
    culprit = fault(cluster, draw, variant) if fault and fault.is_before_start else None
    cluster.start()
    oracle = Oracle(cluster)
    if culprit:
        cluster.let_lead(cluster.masters[0])
    else:
        # Every cluster is a healthy one at first.
        result["alarms"] = settle(cluster)
    if fault:
        result |= observe_fault(cluster, culprit or fault(cluster, draw, variant))
    else:
        health = observe_health(cluster, draw)
        result |= health | {"alarms": result["alarms"] + health["alarms"]}
    result |= ask_oracle(oracle, draw.sample(cluster.masters, len(cluster.masters)))
    if not fault and not result["failed"]:
        result["alarms"] += settle(cluster)
    return result


if __name__ == "__main__":
    kind, turn, seed, logs = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), Path(sys.argv[4])
    prepare_namespaces()
    (logs / "result.json").write_text(json.dumps(try_cluster(kind, turn, seed, logs), indent=2))
