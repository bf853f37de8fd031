"""What many workers that report many endpoints cost the masters of a cluster.

Started by scale.sh. See docs/explanation/performance.md.
"""

from __future__ import annotations

import argparse
import json
import sys
import tempfile
import time
import urllib.request
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from measure import script, setup
from measure.cluster import MASTERS, SECRET, Cluster
from measure.figures import markdown_table
from measure.generators import BENCHES
from measure.process import BenchError, Process

SAMPLES = 20
WARM_UP_S = 10.0
SETTLE_S = 90.0
DEFAULT_NAMES = 1000
# Each has a connection to every master, and a process may be limited to some thousand descriptors.
STUBS_PER_PROCESS = 2500
# The lag is steady if the median of the last fifth of the time exceeds that of the first by no more.
STEADY_MS = 250

# By workers and endpoints: the acknowledgements' p99 in milliseconds, and the leader's cores.
GOALS = {(100, 500): (120, 0.35), (1000, 100): (500, 0.35), (1000, 500): (2000, 0.8)}
LONG_CELL = (1000, 500)


class Result(NamedTuple):
    """What was measured in a cell."""

    watched_s: float
    p99_ms: int
    most_ms: int
    growth_ms: int
    leader_cores: float
    follower_cores: float
    stub_cores: float
    delta_us: float
    leader_bytes: int
    disk_bytes_per_s: float
    elections: int
    detail: str

    def meets(self, p99_max_ms: int, cores_max: float, may_widen: bool) -> bool:
        """Whether it is within a goal, steadily, without an election and with the intervals that it may have."""
        is_within = self.p99_ms <= p99_max_ms and self.leader_cores <= cores_max
        has_detail = may_widen or "wider" not in self.detail
        return is_within and has_detail and self.growth_ms <= STEADY_MS and self.elections == 0

    def columns(self) -> list[str]:
        """Its part of a row."""
        change = f"{'grows' if self.growth_ms > 0 else 'shrinks'} by {abs(self.growth_ms) / 1000:.1f} s"
        lag = "steady" if abs(self.growth_ms) <= STEADY_MS else change
        return [f"{self.watched_s:.0f}", str(self.p99_ms), str(self.most_ms), lag, f"{self.leader_cores:.2f}",
                f"{self.follower_cores:.2f}", f"{self.stub_cores:.2f}", f"{self.delta_us:.0f}",
                f"{self.leader_bytes / 1e6:.0f}", f"{self.disk_bytes_per_s / 1e6:.1f}", str(self.elections), self.detail]


HEAD = ["workers × endpoints", "build", "watched, s", "acknowledged p99, ms", "worst, ms", "lag", "leader, cores",
        "follower, cores", "stubs, cores", "leader, µs per delta", "leader, MB", "disk, MB/s", "elections", "detail"]


def run(options: argparse.Namespace) -> int:
    """Measures each cell and shows the table."""
    builds = {"this": script.akrida_of(options)}
    if options.baseline:
        builds["baseline"] = setup.check_program(options.baseline)
    stubs = setup.example(options.stubs, "worker_stubs")
    rows, goals = [], []
    for cell in cells_of(options):
        name = f"{cell[0]} × {cell[1]}"
        for build, akrida in builds.items():
            watch_s = options.minutes * 60 if (cell, build) == (LONG_CELL, "this") else options.seconds
            print(f"{name}, {build}, {watch_s:.0f} s", file=sys.stderr)
            try:
                result = measure(akrida, stubs, *cell, watch_s, options.nice)
            except BenchError as problem:
                if build == "this":
                    raise
                rows.append([name, build, *["–"] * (len(HEAD) - 3), str(problem).splitlines()[0]])
                continue
            rows.append([name, build, *result.columns()])
            if build == "this" and cell in GOALS:
                p99_ms, cores = GOALS[cell]
                is_met = result.meets(p99_ms, cores, may_widen=cell == LONG_CELL)
                goals.append(script.Goal(name, f"{result.p99_ms} ms, {result.leader_cores:.2f} cores",
                                         f"{p99_ms} ms, {cores} cores, steady, no election", is_met))
    print(markdown_table(HEAD, rows), end="\n\n")
    return script.show_goals("Many workers", goals) if goals else 0


def cells_of(options: argparse.Namespace) -> list[tuple[int, int]]:
    """The cells that were asked for."""
    if options.workers or options.endpoints:
        return [(workers, endpoints) for workers in options.workers or [10, 100, 1000]
                for endpoints in options.endpoints or [10, 20, 100, 500]]
    return options.cells


def measure(akrida: Path, stubs: Path, workers: int, endpoints: int, watch_s: float, nice: int) -> Result:
    """One run with so many workers."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="akrida-bench-")))
        cluster = stack.enter_context(Cluster(akrida, directory, None, nice))
        cluster.let_best_lead()
        crowds = [stack.enter_context(Process(
            [str(stubs), str(min(STUBS_PER_PROCESS, workers - first)), str(endpoints), str(SAMPLES),
             cluster.link_addresses(), SECRET, str(first)], directory / f"stubs-{first}.log", None, nice))
            for first in range(0, workers, STUBS_PER_PROCESS)]
        await_status(cluster, lambda status: len(status.get("workers", [])) >= workers, "not all workers register")
        names = ["--max-names", str(endpoints)] if endpoints > DEFAULT_NAMES else []
        command = cluster.run_command("http://127.0.0.1:9", BENCHES / "one-get.yml", [
            "-u", str(workers), "-r", str(workers), *names])
        client = stack.enter_context(Process(command, directory / "run.log", None, nice))
        await_status(cluster, lambda status: requests_in(status) > 0, "the run does not begin", client)
        time.sleep(WARM_UP_S)

        leader = cluster.master(cluster.leader())
        followers = [cluster.master(master) for master in range(MASTERS) if cluster.master(master) is not leader]

        def counters() -> list[float]:
            status = await_status(cluster, requests_in, "no master answers")
            return [time.time(), leader.own_cpu_s(), max(follower.own_cpu_s() for follower in followers),
                    sum(crowd.own_cpu_s() for crowd in crowds), written_bytes(leader), status["term"],
                    requests_in(status)]

        before = counters()
        time.sleep(watch_s)
        took_s, leader_s, follower_s, stubs_s, written, elections, requests = (
            after - first for first, after in zip(before, counters()))
        leader_bytes, detail = leader.peak_rss_bytes(), detail_of(cluster)
        waits = waits_of(crowds, before[0])
    fifth = max(1, len(waits) // 5)
    growth_ms = percentile(waits[-fifth:], 0.5) - percentile(waits[:fifth], 0.5)
    deltas = max(1, requests / (endpoints * SAMPLES))
    return Result(took_s, percentile(waits, 0.99), percentile(waits, 1), growth_ms, leader_s / took_s,
                  follower_s / took_s, stubs_s / took_s, leader_s / deltas * 1e6, leader_bytes, written / took_s,
                  int(elections), detail)


def requests_in(status: dict) -> int:
    """The requests of the run that are merged."""
    return (status.get("run") or {}).get("requests", 0)


def await_status(cluster: Cluster, is_ready: Callable[[dict], object], problem: str,
                 client: Process | None = None) -> dict:
    """Waits for a status of the cluster. It lists all workers, so it is not asked for often."""
    deadline = time.monotonic() + SETTLE_S
    while not is_ready(status := cluster.status()):
        if time.monotonic() > deadline or (client and client.has_ended()):
            raise BenchError(f"{problem}\n{(client or cluster.master(0)).last_words()}")
        time.sleep(0.5)
    return status


def detail_of(cluster: Cluster) -> str:
    """What the run's notes say about the detail of its statistics."""
    run_id = await_status(cluster, requests_in, "no master answers")["run"]["id"]
    url = f"http://{cluster.addresses().split(',')[0]}/api/v1/runs/{run_id}"
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=SETTLE_S) as answer:
            notes = " ".join(reason["reason"] for reason in json.load(answer)["validity"]["reasons"])
    except OSError as error:
        return f"wider or not is unknown: {error}"
    signs = {"the leader rounded": "rounded", "intervals of up to": "wider intervals", "(other)": "names folded"}
    return ", ".join(word for sign, word in signs.items() if sign in notes) or "full"


def waits_of(crowds: list[Process], from_unix_s: float) -> list[Counter[int]]:
    """Ends the stubs. For each second: how many deltas were acknowledged after how many milliseconds.

    Those that are still on their way count in the last second, with what they have waited.
    """
    for crowd in crowds:
        crowd.interrupt()
    seconds: dict[int, Counter[int]] = {}
    for crowd in crowds:
        if crowd.wait(SETTLE_S) != 0:
            raise BenchError(f"the stubs failed\n{crowd.last_words()}")
        for second, waits in json.loads(crowd.log.read_text().splitlines()[-1]).items():
            if int(second) >= from_unix_s:
                seconds.setdefault(int(second), Counter()).update({int(ms): count for ms, count in waits.items()})
    if not seconds:
        raise BenchError("the stubs sealed no deltas")
    return [seconds[second] for second in sorted(seconds)]


def percentile(seconds: list[Counter[int]], share: float) -> int:
    """The wait that this share of the deltas of some seconds did not exceed."""
    waits: Counter[int] = Counter()
    for second in seconds:
        waits.update(second)
    left = share * waits.total()
    for ms in sorted(waits):
        left -= waits[ms]
        if left <= 0:
            return ms
    return max(waits)


def written_bytes(process: Process) -> int:
    """Bytes that a process has had written to disk."""
    # What was started is tied to this program by others (setpriv, nice), which replace themselves by it.
    for line in Path(f"/proc/{process.pid}/io").read_text().splitlines():
        if line.startswith("write_bytes:"):
            return int(line.split()[1])
    raise BenchError("the kernel does not count what processes write")


def numbers(text: str) -> list[int]:
    """Numbers apart by commas."""
    return [int(number) for number in text.split(",")]


def cells(text: str) -> list[tuple[int, int]]:
    """Cells such as 100x500, apart by commas."""
    return [(int(workers), int(endpoints)) for workers, endpoints in (cell.split("x") for cell in text.split(","))]


def arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(prog="scale.sh", description="Measures masters with many workers.")
    parser.add_argument("--cells", type=cells, default=list(GOALS), metavar="WxE,...", help="workers and endpoints")
    parser.add_argument("--workers", type=numbers, metavar="N,...", help="with --endpoints: every combination")
    parser.add_argument("--endpoints", type=numbers, metavar="E,...")
    parser.add_argument("--seconds", type=float, default=30.0, metavar="S", help="how long each cell is watched")
    parser.add_argument("--minutes", type=float, default=5.0, metavar="M",
                        help=f"how long {LONG_CELL[0]} workers with {LONG_CELL[1]} endpoints are watched")
    parser.add_argument("--baseline", type=Path, metavar="PATH", help="another build of Akrida, measured beside it")
    parser.add_argument("--stubs", type=Path, metavar="PATH", help="a build of worker_stubs (default: builds one)")
    script.with_akrida(parser)
    script.with_nice(parser)
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(script.main(run, arguments()))
