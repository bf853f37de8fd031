"""Many short runs of three teams, while masters and workers are killed."""

from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor

import pytest
from clusters import GRACEFUL, QUEUED, WITH_LOCUST, lost_workers, wait_for

RUNS = 200
RUNS_PER_FAULT = 15
CLIENTS = 8
TEAMS = ["ann", "bob", "cy"]
# Starting Python costs most. Seven kinds and three teams give every pair.
KINDS = ["file", "named", "file", "locustfile", "named", "file", "named"]

Kill = namedtuple("Kill", ["victims", "run"])


def kind_of(number):
    return KINDS[number % len(KINDS)]


def submit(cluster, commands, number):
    """Returns the id when the run has ended. The path in its host tells its requests from all others."""
    workers = "2" if number % 10 == 0 else "1"
    options = "-H", f"{cluster.target.url}/{number}", "-t", "2s", "--workers", workers, "--detach", *QUEUED
    options += "--profile", str(number)
    run = cluster.command(*commands[kind_of(number)], *options, user=TEAMS[number % len(TEAMS)])
    cluster.event("run.ended", run)
    return run


def kill_workers_of_a_run(cluster):
    # A run cannot end while one of its requests is unanswered.
    with cluster.target.holding() as held:
        number = wait_for("a request", lambda: held)[0].split("/")[1]
        [run] = [run["id"] for run in cluster.api("cluster")["active_runs"] if run["profile"] == number]
        victims = cluster.workers_of(run)
        cluster.kill(*victims)
    return Kill(victims, run)


def kill_leader(cluster):
    leader = cluster.leader()
    cluster.kill(leader)
    return Kill({leader}, None)


def kill_follower(cluster):
    follower = max(cluster.nodes.keys() - {cluster.leader()})
    cluster.kill(follower)
    return Kill({follower}, None)


def prepare_commands(cluster):
    cluster.command("scenarios", "save", "open", *cluster.options_of("/page"), "--arrival-rate", "10/s", "-u", "10")
    cluster.options_of("/page", "visitor.py")
    closed = "run", "-u", "2", "-r", "100", *GRACEFUL, "-f"
    return {
        "file": (*closed, "scenario.yml"),
        "locustfile": (*closed, "visitor.py"),
        "named": ("scenarios", "start", "open"),
    }


def run_with_faults(cluster, commands):
    """Returns the ids of the runs, and the kills."""
    clients, kills = ThreadPoolExecutor(CLIENTS), []
    runs = [clients.submit(submit, cluster, commands, number) for number in range(RUNS)]

    def wait_for_runs(count):
        wait_for(f"{count} runs", lambda: len([run.result() for run in runs if run.done()]) >= count)

    try:
        for at, fault in enumerate([kill_leader, kill_workers_of_a_run, kill_follower] * 4, start=1):
            wait_for_runs(at * RUNS_PER_FAULT - RUNS_PER_FAULT // 2)
            kills.append(fault(cluster))
            wait_for_runs(at * RUNS_PER_FAULT)
            for name in kills[-1].victims:
                cluster.revive(name)
        return [run.result() for run in runs], kills
    finally:
        clients.shutdown(cancel_futures=True)


@pytest.mark.extended
def test_every_run_ends_with_a_verdict_a_webhook_and_the_targets_count(cluster, target):
    cluster.accounts = {"admin": "operator"} | dict.fromkeys(TEAMS, "tester")
    cluster.start(3, worker_timeout_s=10)
    for at in range(7):
        cluster.add_worker(at, *(WITH_LOCUST if at % 2 else ()))
    runs, kills = run_with_faults(cluster, prepare_commands(cluster))

    assert sorted(run["id"] for run in cluster.api("runs")) == sorted(runs)
    assert cluster.api("queue") == cluster.events("run.not_started") == []
    assert all(map(cluster.is_alive, cluster.processes))
    hit, wrong = {kill.run for kill in kills}, []
    for number, run in enumerate(runs):
        summary, event = cluster.api(f"runs/{run}"), cluster.event("run.ended", run)
        reported, received = summary["totals"]["requests"], target.counts[f"/{number}/page"]
        assert (event["verdict"], event["totals"]["requests"]) == (summary["verdict"], reported)
        assert summary["run"]["owner"] == TEAMS[number % len(TEAMS)]
        assert summary["run"]["model"] == ("open" if kind_of(number) == "named" else "closed")
        assert lost_workers(summary) or run not in hit
        assert all(any(name in kill.victims for kill in kills) for name in lost_workers(summary))
        # On a slow machine, a run's time may be over before its workers hear of the launch.
        assert received or summary["validity"]["verdict"] == "INVALID"
        is_exact = summary["verdict"]["passed"] and reported == received
        if not (reported <= received if lost_workers(summary) else is_exact):
            wrong.append(f"{number}, {run}: {reported} of {received} requests, {summary['verdict']}")
    assert not wrong, "\n".join(wrong)
    assert {kind_of(number) for number in range(RUNS) if target.counts[f"/{number}/page"]} == set(KINDS)
