"""Runs a draw in its place, and lets its event happen."""

import collections
import contextlib
import dataclasses
import json
import os
import signal
import time
import traceback
import urllib.error
from pathlib import Path

from generated_files import write_test
from generated_oracle import Outcome
from generated_target import Target
from runs import REPORTS, WAIT_S, Cluster, OneProcess, assert_exit, assert_reports, start, wait_for

MASTERS, WORKERS = (0, 1, 2), (3, 4)


def with_descendants(pids):
    """Locust and k6 are in process groups of their own."""
    children = collections.defaultdict(list)
    for entry in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            parent = (entry / "stat").read_bytes().rpartition(b")")[2].split()[1]
            children[int(parent)].append(int(entry.name))
    found = list(pids)
    for pid in found:
        found += children[pid]
    return found


def signal_machines(processes, number):
    """What hits a machine hits all its processes."""
    for pid in with_descendants(process.pid for process in processes if process.poll() is None):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def answers(cluster, path, master):
    try:
        cluster.get(path, master)
    except (urllib.error.URLError, ConnectionError):
        return False
    return True


def victims(draw, cluster):
    if draw.victim in ("worker", "all"):
        return WORKERS[1:] if draw.victim == "worker" else MASTERS + WORKERS
    leaders = wait_for("a leader", lambda: [at for at in MASTERS if answers(cluster, "/leader", at)])
    return [at for at in MASTERS if (at in leaders) == (draw.victim == "leader")][:1]


def pause(processes, seconds):
    signal_machines(processes, signal.SIGSTOP)
    time.sleep(seconds)
    signal_machines(processes, signal.SIGCONT)


def disturb(draw, client, cluster):
    """On a cluster, the client is on a machine that nothing hits."""
    outage_s = draw.outage_share * draw.run_s
    if draw.process_event == "SIGTERM":
        return client.terminate()
    if draw.process_event == "pause":
        return pause([client], outage_s)
    if draw.event == "late worker":
        return cluster.processes.append(cluster.start_node(WORKERS[1]))
    nodes = victims(draw, cluster)
    processes = [cluster.processes[at] for at in nodes]
    if draw.event == "pause":
        return pause(processes, outage_s)
    if draw.event == "SIGKILL":
        signal_machines(processes, signal.SIGKILL)
    else:
        for process in processes:
            process.terminate()
    if draw.has_outage:
        time.sleep(outage_s)
        # As a supervisor does after its grace period.
        signal_machines(processes, signal.SIGKILL)
        for at in nodes:
            cluster.processes[at].wait()
            cluster.processes[at] = cluster.start_node(at)


def disagreement(outcome, directory, cluster):
    """The first check of the outputs that fails."""
    try:
        assert_exit(outcome.summary["verdict"], outcome.exit_code, outcome.output)
        assert_reports(outcome.summary["verdict"], directory)
        if cluster:
            alive = [at for at in MASTERS if cluster.processes[at].poll() is None]
            wait_for("the masters", lambda: all(answers(cluster, "/ready", at) for at in alive))
            cluster.assert_agrees(directory, outcome.summary, alive)
    except AssertionError as error:
        checks = [frame.line for frame in traceback.extract_tb(error.__traceback__)]
        return " > ".join(checks[1:])
    return None


def run_draw(draw, directory):
    """Leaves the test, its reports and all logs in the directory."""
    with contextlib.ExitStack() as stack:
        target, cluster, place = stack.enter_context(Target(draw)), None, OneProcess().command()
        if draw.place == "cluster":
            workers = 1 if draw.event == "late worker" else 2
            # By default, a late worker would not join so short a run.
            cluster = Cluster(directory, len(MASTERS) + workers, load_distribution={"rebalance_interval": "2s"})
            stack.callback(cluster.close)
            stack.callback(signal_machines, cluster.processes, signal.SIGKILL)
            wait_for("the masters", lambda: all(answers(cluster, "/ready", at) for at in MASTERS))
            place = ["run", "--masters", cluster.masters, "--expect-workers", str(workers)]
        elif draw.kind == "k6":
            place = ["--headless"]
        with open(directory / "client.log", "w") as log:
            test = write_test(draw, directory, target.url)
            client = start(directory, *place, *test, "--strict", "--only-summary", *REPORTS, output=log)
        stack.callback(client.wait)
        stack.callback(signal_machines, [client], signal.SIGKILL)

        event_at = None
        if draw.has_event:
            due_s = draw.event_at_share * draw.run_s
            wait_for("the load", lambda: target.now() >= due_s or client.poll() is not None)
            if client.poll() is None:
                event_at = target.now()
                disturb(draw, client, cluster)
        client.wait(WAIT_S)

        report = directory / "summary.json"
        outcome = Outcome(
            log=[
                dataclasses.replace(request, ended=target.now()) if request.ended is None else request
                for request in target.log
            ],
            exit_code=client.returncode,
            output=(directory / "client.log").read_text(),
            summary=json.loads(report.read_text() or "null") if report.exists() else None,
            event_at=event_at,
            longest_stall_s=target.longest_stall_s,
        )
        (directory / "target.jsonl").write_text("".join(f"{json.dumps(vars(request))}\n" for request in outcome.log))
        if outcome.summary:
            outcome.disagreement = disagreement(outcome, directory, cluster)
        return outcome
