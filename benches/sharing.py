"""What runs side by side cost the leader, and how soon a queued run starts.

Started by sharing.sh. See docs/explanation/performance.md.
"""

from __future__ import annotations

import argparse
import itertools
import json
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from measure import script, setup
from measure.cluster import SECRET, Cluster
from measure.generators import BENCHES
from measure.process import BenchError, Process
from measure.script import Goal

SAMPLES = 20
WARM_UP_S = 5.0
WAIT_S = 120.0
QUEUED_RUNS = 6

COST_RATIO_MAX = 1.3
DELAY_MAX_MS = 1000


class SharedCluster:
    """The command line of a cluster whose workers are stubs."""

    def __init__(self, akrida: Path, cluster: Cluster) -> None:
        """Uses this build as the client."""
        self._akrida, self._cluster = akrida, cluster

    def measure_leader(self, runs: int, workers: int, watch_s: float) -> tuple[float, float]:
        """The leader's cores with so many runs of so many workers: detached, and with a client that follows each."""
        ids = [self._start(workers) for _ in range(runs)]
        detached = self._measure_cores(watch_s)
        with ExitStack() as clients:
            for run in ids:
                command = self._command("follow", run, "--only-summary")
                clients.enter_context(Process(command, self._cluster.folder / f"{run}.log"))
            followed = self._measure_cores(watch_s)
        active = self._cluster.status().get("active_runs", [])
        if sum(run["requests"] > 0 for run in active) != runs:
            raise BenchError(f"not all of {runs} runs have load: {active}")
        for run in ids:
            call(self._command("stop", run))
        self._await_idle()
        return detached, followed

    def measure_delays_ms(self, workers: int) -> list[int]:
        """For each queued run, the time from the end of the run before to its own first user."""
        first = self._start(workers)
        queued = [self._start(workers, "-t", "1s", "--wait-for-turn", "10m") for _ in range(QUEUED_RUNS)]
        call(self._command("stop", first))
        self._await_idle()
        listed = {run["id"]: run for run in json.loads(call(self._command("list", "--json")))}
        pairs = itertools.pairwise(listed[run] for run in [first, *queued])
        return [after["started_unix_ms"] - before["ended_unix_ms"] for before, after in pairs]

    def _start(self, workers: int, *more: str) -> str:
        count = str(workers)
        options = ["-u", count, "-r", count, "--workers", count, "--detach", *more]
        return call(self._cluster.run_command("http://127.0.0.1:9", BENCHES / "one-get.yml", options)).strip()

    def _command(self, *arguments: str) -> list[str]:
        return [str(self._akrida), "runs", *arguments, "--masters", self._cluster.addresses()]

    def _measure_cores(self, watch_s: float) -> float:
        time.sleep(WARM_UP_S)
        leader = self._cluster.master(self._cluster.leader())
        began, cpu_s = time.monotonic(), leader.cpu_s()
        time.sleep(watch_s)
        return (leader.cpu_s() - cpu_s) / (time.monotonic() - began)

    def _await_idle(self) -> None:
        deadline = time.monotonic() + WAIT_S
        while not (status := self._cluster.status()) or status["active_runs"] or status["queue"]:
            if time.monotonic() > deadline:
                raise BenchError("the runs do not end")
            time.sleep(0.5)


def call(command: list[str]) -> str:
    """The standard output of a command that must succeed."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_S, check=False)
    if done.returncode != 0:
        raise BenchError(f"{' '.join(command)}: {done.stderr}")
    return done.stdout


def run(options: argparse.Namespace) -> int:
    """Measures and shows the table."""
    akrida, stubs = script.akrida_of(options), setup.example(options.stubs, "worker_stubs")
    workers = options.runs * options.workers
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="akrida-bench-")))
        cluster = stack.enter_context(Cluster(akrida, folder, None, options.nice))
        command = [str(stubs), str(workers), str(options.endpoints), str(SAMPLES), cluster.link_addresses(), SECRET]
        stack.enter_context(Process(command, folder / "stubs.log", None, options.nice))
        cluster.let_best_lead()
        cluster.await_workers(workers)
        shared = SharedCluster(akrida, cluster)
        single = shared.measure_leader(1, workers, options.seconds)
        several = shared.measure_leader(options.runs, options.workers, options.seconds)
        delays_ms = shared.measure_delays_ms(workers)
    goals = [
        Goal(
            f"leader's CPU, {options.runs} runs against one, {kind}",
            f"{many / one:.2f} ({many:.3f} and {one:.3f} cores)",
            f"at most {COST_RATIO_MAX}",
            many <= COST_RATIO_MAX * one,
        )
        for kind, one, many in zip(["detached", "each followed"], single, several, strict=True)
    ]
    delay = f"{min(delays_ms)} to {max(delays_ms)} ms"
    is_met = max(delays_ms) <= DELAY_MAX_MS
    goals.append(Goal("from free workers to a queued run's first user", delay, f"at most {DELAY_MAX_MS} ms", is_met))
    return script.show_goals(f"{workers} workers with {options.endpoints} endpoints", goals)


def arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(prog="sharing.sh", description="Measures concurrent and queued runs.")
    parser.add_argument("--runs", type=int, default=10, metavar="N")
    parser.add_argument("--workers", type=int, default=10, metavar="N", help="of each run")
    parser.add_argument("--endpoints", type=int, default=20, metavar="E")
    parser.add_argument("--seconds", type=float, default=30.0, metavar="S", help="how long each figure is measured")
    parser.add_argument("--stubs", type=Path, metavar="PATH", help="a build of worker_stubs (default: builds one)")
    script.with_akrida(parser)
    script.with_nice(parser)
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(script.main(run, arguments()))
