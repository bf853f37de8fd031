"""A cluster under load for hours, with faults at random: nothing lost, and neither memory nor disk grow without end.

Started by soak.sh. See docs/explanation/performance.md.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from measure import script
from measure.cluster import MASTERS, Cluster
from measure.generators import BENCHES
from measure.process import BenchError, Process
from measure.script import Goal, show_goals
from measure.target import Target

USERS = 50
# Those that stay, so that their memory may grow, and one that is started again and again.
STEADY_WORKERS = ("worker-1", "worker-2")
RESTARTED_WORKER = "worker-3"
# It is frozen and deposed, but never killed: in the few minutes that the others live, a leak would not show. As the
# second best it leads whenever the best one is gone.
STEADY_MASTER = 1
SETTLE_S = 60.0
BETWEEN_FAULTS_S = (5.0, 30.0)
FROZEN_S = (0.5, 5.0)

# The last quarter of the time beside the second: the first is one of growing up.
GROWTH_MAX = 1.25

# The file of a log grows by doubling, so that data of no more than this size may grow by any factor.
SMALL_DATA_BYTES = MASTERS * 10_000_000


class Sizes:
    """Memory of masters and workers, and the masters' disk, in the course of time."""

    def __init__(self) -> None:
        self.masters: list[int] = []
        self.steady_master: list[int] = []
        self.workers: list[int] = []
        self.disk: list[int] = []

    def look(self, cluster: Cluster) -> None:
        """Notes what they use now: the largest process of each kind, the master that stays, and all data."""
        masters = [cluster.master(master).rss_bytes() for master in range(MASTERS)]
        self.masters.append(max(masters))
        self.steady_master.append(masters[STEADY_MASTER])
        steady = (worker for worker in cluster.workers if worker.log.stem in STEADY_WORKERS)
        self.workers.append(max(worker.rss_bytes() for worker in steady))
        data = (cluster.folder / "data").rglob("*")
        self.disk.append(sum(size_of(file) for file in data))

    def goals(self) -> list[Goal]:
        """Whether each has stayed flat."""
        return [flatness("largest master", self.masters), flatness("master that is never killed", self.steady_master),
                flatness("largest worker", self.workers), flatness("data of all masters", self.disk, SMALL_DATA_BYTES)]


def size_of(file: Path) -> int:
    """The size of a file; 0 if it is gone meanwhile."""
    try:
        return file.stat().st_size if file.is_file() else 0
    except OSError:
        return 0


def flatness(name: str, sizes: list[int], small_bytes: int = 0) -> Goal:
    """The median of each quarter of the time, and that of the last divided by that of the second.

    What is never larger than `small_bytes` may grow as it likes.
    """
    if len(sizes) < 4:
        return Goal(name, "too short to tell", "", None)
    medians = [statistics.median(sizes[len(sizes) * nth // 4:len(sizes) * (nth + 1) // 4]) for nth in range(4)]
    growth = medians[3] / medians[1]
    figure = f"{', '.join(f'{median / 1e6:.0f}' for median in medians)}; at most {max(sizes) / 1e6:.0f}; {growth:.2f}"
    goal = f"≤ {GROWTH_MAX}" + (f", or at most {small_bytes / 1e6:.0f} MB" if small_bytes else "")
    is_met = growth <= GROWTH_MAX or max(sizes) <= small_bytes
    return Goal(f"{name}: MB by quarter; last / second", figure, goal, is_met)


def run(options: argparse.Namespace) -> int:
    """Runs, and keeps all files unless everything is as it should be."""
    print(f"seed {options.seed}", file=sys.stderr)
    akrida = script.akrida_of(options)
    folder, missed = Path(tempfile.mkdtemp(prefix="akrida-soak-")), 1
    try:
        missed = soak(akrida, folder, options)
    finally:
        if missed:
            print(f"logs and data are in {folder}", file=sys.stderr)
        else:
            shutil.rmtree(folder)
    return missed


def soak(akrida: Path, folder: Path, options: argparse.Namespace) -> int:
    """Runs for so many hours, and judges what came of it."""
    seconds = options.hours * 3600
    chance = random.Random(options.seed)
    sizes, faults = Sizes(), {"kill": 0, "freeze": 0, "depose": 0, "restart": 0}
    with Target(akrida, folder, [], options.nice) as target, Cluster(akrida, folder, None, options.nice) as cluster:
        for worker in (*STEADY_WORKERS, RESTARTED_WORKER):
            cluster.start_worker(worker, None)
        command = cluster.run_command(target.url, BENCHES / "paced.yml", [
            "-u", str(USERS), "-r", str(USERS), "--summary-json", str(folder / "out.json")])
        with Process(command, folder / "run.log", None, options.nice) as client:
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                time.sleep(min(chance.uniform(*BETWEEN_FAULTS_S), max(0.0, end - time.monotonic())))
                sizes.look(cluster)
                fault = chance.choice(list(faults))
                do(fault, akrida, cluster, chance)
                faults[fault] += 1
                if client.has_ended():
                    raise BenchError(f"the run has ended: {client.last_words()}")
            cluster.await_caught_up()
            client.interrupt()
            client.wait(SETTLE_S)
        received = target.received()
    totals = json.loads((folder / "out.json").read_text())["totals"]
    reported, interrupted = totals["http_exchanges"], totals["interrupted"]
    done = ", ".join(f"{count} × {fault}" for fault, count in faults.items())
    return show_goals(f"{options.hours} hours, seed {options.seed}: {done}", [
        Goal("requests reported / received", f"{reported} / {received}", "equal",
             reported <= received <= reported + interrupted),
        *sizes.goals()])


def do(fault: str, akrida: Path, cluster: Cluster, chance: random.Random) -> None:
    """Does a fault to a master, or has a worker start again, and waits until all masters have caught up."""
    master = chance.choice([master for master in range(MASTERS) if fault != "kill" or master != STEADY_MASTER])
    node = RESTARTED_WORKER if fault == "restart" else f"master-{master + 1}"
    print(f"{time.strftime('%H:%M:%S')} {fault} {node}", file=sys.stderr)
    if fault == "restart":
        cluster.restart_worker(node)
    elif fault == "kill":
        cluster.kill_master(master)
        time.sleep(chance.uniform(0.0, 3.0))
        cluster.start_master(master)
    elif fault == "freeze":
        process = cluster.master(master)
        os.killpg(process.pid, signal.SIGSTOP)
        time.sleep(chance.uniform(*FROZEN_S))
        os.killpg(process.pid, signal.SIGCONT)
    else:
        # One that leads already, or is about to, is no matter.
        subprocess.run([str(akrida), "cluster", "transfer", node, "--masters", cluster.addresses()],
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
    cluster.leader()
    cluster.await_caught_up()


def arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(prog="soak.sh", description="Runs a cluster for hours, with faults.")
    parser.add_argument("hours", type=float, nargs="?", default=1.0, metavar="HOURS", help="how long (default 1)")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30), metavar="N", help="decides the faults")
    script.with_akrida(parser)
    script.with_nice(parser)
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(script.main(run, arguments()))
