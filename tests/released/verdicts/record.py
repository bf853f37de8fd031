#!/usr/bin/env python3
"""Has a released build store a run of each case, and freezes the verdicts that JUDGE gives them.

DIRECTORY gets numbered parts, each with data.tar.xz, backup.tar.xz and verdicts.json. Needs Linux, k6 on the search
path, and a Python with Locust in AKRIDA_PYTHON. Takes about fifteen minutes.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from cases import CASES, WITH_EARLIER_WORKER
from cluster import Cluster, wait_for

TAR = ["tar", "--owner=0", "--group=0", "--numeric-owner"]
# The minor versions of the first releases with --strict and with accounts.
STRICT, ACCOUNTS = 3, 4
# A part ends before the first snapshot, at 1000 entries, so that whoever opens its data directory applies all commands.
PART_ENTRIES = 900


def read_minor(program):
    return int(subprocess.check_output([program, "--version"], text=True).split(".")[1])


def list_runs(arguments):
    """The name, the case and the further options of each run."""
    own = read_minor(arguments.program)
    common = read_minor(arguments.earlier_master) if arguments.earlier_master else own
    for case in CASES:
        lacks_worker = case in WITH_EARLIER_WORKER and not arguments.earlier_worker
        if case.since > common or lacks_worker or not case.name.startswith(tuple(arguments.only)):
            continue
        yield case.name, case, ""
        if not case.strict or common < STRICT:
            continue
        if not case.predicted or own < case.predicted:
            yield f"{case.name}.strict", case, "--strict"
        elif common >= ACCOUNTS:
            yield f"{case.name}.strict", case, "--strict --accept-gap {code}"


def run_case(cluster, name, case, options, targets):
    file, text = case.file
    (cluster.directory / file).write_text(text)
    options = f"{case.options} {options}"
    if "-H" not in options:
        options += " --env TARGET={target}" if file.endswith(".js") else " -H {target}"
    options = options.format(code=name.split(".")[0], **targets).split()
    command = [cluster.programs[0], "run", "-f", file, "--masters", cluster.addresses, "--profile", name]
    cluster.client = cluster.start(f"run-{name}", [*command, "--only-summary", *options])
    if case.fault:
        wait_for("requests", lambda: cluster.find_run(name).get("requests") or cluster.client.poll() is not None)
        if cluster.client.poll() is None:
            getattr(cluster, case.fault)(name)
    cluster.client.wait()
    if not cluster.find_run(name):
        print(f"{name}: no run", (cluster.directory / f"run-{name}.log").read_text(), file=sys.stderr)
        return False
    wait_for("the end of the run", lambda: cluster.find_run(name).get("status") == "stopped")
    print(f"{name}: exit code {cluster.client.returncode}", flush=True)
    return True


def record(arguments, runs, work):
    """Takes a part of the runs, leaves its archives in `work`, and returns the names of those that were not stored."""
    programs = [arguments.program]
    if arguments.earlier_master:
        programs += [arguments.program, arguments.earlier_master]
    missing = []
    with Cluster(programs, work / "release") as cluster:
        (cluster.directory / "rows.csv").write_text("id\n" + "".join(f"{row}\n" for row in range(1, 31)))
        targets = {
            "target": cluster.start_target(arguments.judge),
            "slow_target": cluster.start_target(arguments.judge, "--latency", "100ms"),
        }
        cluster.start_masters()
        while runs and cluster.ask("/api/v1/cluster/digest")["applied"] < PART_ENTRIES:
            name, case, options = runs.pop(0)
            cluster.start_workers()
            if case in WITH_EARLIER_WORKER:
                cluster.end_worker(name)
                cluster.start_workers(arguments.earlier_worker)
            if not run_case(cluster, name, case, options, targets):
                missing.append(name)
        backup = [arguments.program, "cluster", "snapshot", "cluster.backup", "--masters", cluster.addresses]
        subprocess.run(backup, cwd=cluster.directory, check=True)
        cluster.end_masters()
    subprocess.run([*TAR, "-cJf", work / "backup.tar.xz", "-C", cluster.directory, "cluster.backup"], check=True)
    # One of three masters cannot open its directory alone.
    if not arguments.earlier_master:
        subprocess.run([*TAR, "-cJf", work / "data.tar.xz", "-C", cluster.directory / "data/master-1", "."], check=True)
    return missing


def select(summary):
    """What must never change. `select` in ../verdicts.rs takes the same."""
    verdict, validity = summary["verdict"], summary["validity"]
    reasons = [[reason["verdict"], reason["reason"]] for reason in validity["reasons"]]
    return {
        **{key: verdict[key] for key in ("exit_code", "reasons", "warnings")},
        "validity": {"verdict": validity["verdict"], "reasons": reasons},
        "accounts": [[account["name"], account["status"]] for account in verdict["accounts"]],
        "checks": [[check[key] for key in ("code", "status", "subject", "message")] for check in verdict["checks"]],
    }


def judge(program, work):
    """The verdicts of the backup, by the names of the runs."""
    with Cluster([program], work / "judge") as cluster:
        restore = [program, "cluster", "restore", work / "release/cluster.backup", "--config", "master.yml"]
        variables = {**os.environ, "AKRIDA_NODE": "master-1", "AKRIDA_DATA_DIR": "data"}
        subprocess.run(restore, cwd=cluster.directory, env=variables, check=True)
        cluster.start_masters()
        runs = wait_for("the runs", lambda: cluster.ask("/api/v1/runs"))
        return {run["profile"]: select(cluster.ask(f"/api/v1/runs/{run['id']}")) for run in runs}


def to_text(verdicts):
    """JSON with a line for each key of a run, and for each check."""

    def write(key, value):
        if key == "checks" and value:
            return '  "checks": [\n' + ",\n".join(f"    {json.dumps(check)}" for check in value) + "]"
        return f'  "{key}": {json.dumps(value)}'

    runs = (
        f'"{name}": {{\n' + ",\n".join(map(write, one, one.values())) + "}" for name, one in sorted(verdicts.items())
    )
    return "{\n" + ",\n".join(runs) + "\n}\n"


def find_misnamed(verdicts):
    """The runs with accounts that did not get into the situation of their name."""
    for name, verdict in verdicts.items():
        code, codes = name.split(".")[0], [check[0] for check in verdict["checks"]]
        if verdict["accounts"] and not (verdict["exit_code"] == 0 if code == "passes" else code in codes):
            yield name


def main():
    def path(text):
        return Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=path, metavar="PROGRAM", help="the release that stores the runs")
    parser.add_argument("judge", type=path, metavar="JUDGE", help="the newest release")
    parser.add_argument("directory", type=path, metavar="DIRECTORY")
    parser.add_argument("--earlier-master", type=path, help="one of three masters is this, as during an upgrade")
    parser.add_argument("--earlier-worker", type=path, help="for the cases that need a worker of the release before")
    parser.add_argument("--only", nargs="+", default=[""], metavar="NAME", help="the cases whose names begin so")
    arguments = parser.parse_args()
    if arguments.directory.exists():
        sys.exit(f"{arguments.directory} is recorded already, and released samples never change")

    work = Path(tempfile.mkdtemp(prefix="akrida-verdicts-"))
    print(f"if this fails, the logs stay in {work}", flush=True)
    runs, parts, failed = list(list_runs(arguments)), [], []
    while runs:
        parts.append(work / str(len(parts) + 1))
        parts[-1].mkdir()
        failed += record(arguments, runs, parts[-1])
        verdicts = judge(arguments.judge, parts[-1])
        (parts[-1] / "verdicts.json").write_text(to_text(verdicts))
        failed += find_misnamed(verdicts)
    if failed:
        sys.exit(f"these cases did not get into their situation: {', '.join(failed)}")
    for part in parts:
        shutil.copytree(part, arguments.directory / part.name, ignore=shutil.ignore_patterns("release", "judge"))
    shutil.rmtree(work)


if __name__ == "__main__":
    main()
