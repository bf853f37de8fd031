"""What the web port of a master costs and how soon it tells what has happened.

Started by web.sh. See docs/explanation/performance.md.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import math
import re
import sys
import tempfile
import time
import urllib.request
from bisect import bisect_left
from collections.abc import Awaitable, Callable
from pathlib import Path

from measure import feed, script, setup
from measure.cluster import Cluster
from measure.figures import Spread
from measure.process import BenchError, Process
from measure.script import Goal, show_goals
from measure.target import Target

# What is measured at a leader, given its process and its web port.
Measure = Callable[[Process, int, argparse.Namespace], Awaitable[list[Goal]]]

ENDPOINTS = 20
MANY_ENDPOINTS = 500
STATS_PER_S = 100
# How often it is looked what a master has applied.
LOOK_S = 0.005
SETTLE_S = 60.0

PAGES_CORE_MAX = 0.1
FEED_P99_MAX_MS = 300.0
PAGE_BYTES_MAX = 500_000
STATS_P99_MAX_MS = 20.0
# After a killed leader and after one that stands still.
BACK_MAX_MS = {"kill-leader": 3_000, "pause-leader": 8_000}


def run(options: argparse.Namespace) -> int:
    """Measures in the course of two runs, with few and with many endpoints, then takes the leader away."""
    akrida = script.akrida_of(options)
    goals = in_a_run(akrida, ENDPOINTS, open_pages, options) + in_a_run(akrida, MANY_ENDPOINTS, statistics, options)
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        goals += when_the_leader_is_lost(akrida, Path(name), options)
    return show_goals("The web port of a master", goals)


def in_a_run(akrida: Path, endpoints: int, measure: Measure, options: argparse.Namespace) -> list[Goal]:
    """Measures at the leader of a cluster, in the course of a run with so many endpoints."""
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        folder = Path(name)
        scenario = folder / "endpoints.yml"
        scenario.write_text(scenario_of(endpoints))
        with Target(akrida, folder, [], options.nice) as target, Cluster(akrida, folder, None, options.nice) as cluster:
            cluster.start_worker("worker-1", None)
            command = cluster.run_command(target.url, scenario, ["-u", "50", "-r", "50"])
            with Process(command, folder / "run.log", None, options.nice) as client:
                await_requests(cluster, client, 4 * endpoints)
                leader = cluster.leader()
                port = int(cluster.addresses().split(",")[leader].rpartition(":")[2])
                return asyncio.run(measure(cluster.master(leader), port, options))


def scenario_of(endpoints: int) -> str:
    """Users that ask for as many pages, each about once in 2 s."""
    tasks = "".join(f"      page{page}: [ GET /status/200?page={page} ]\n" for page in range(endpoints))
    return f"users:\n  Visitor:\n    wait_time: 200ms\n    tasks:\n{tasks}"


def await_requests(cluster: Cluster, client: Process, least: int) -> None:
    """Waits until the run has made so many requests."""
    deadline = time.monotonic() + SETTLE_S
    while (cluster.status().get("run") or {}).get("requests", 0) < least:
        if client.has_ended() or time.monotonic() > deadline:
            raise BenchError(f"the run does not begin: {client.last_words()}")
        time.sleep(0.2)


async def open_pages(leader: Process, port: int, options: argparse.Namespace) -> list[Goal]:
    """What open pages cost the leader, how soon they hear of what is new, and how large the page is."""
    alone = await cores(leader, options.seconds)
    heard: list[list[feed.Heard]] = [[] for _ in range(options.pages)]
    pages = [asyncio.create_task(feed.listen(port, of_page)) for of_page in heard]
    await asyncio.sleep(2)
    with_pages = await cores(leader, options.seconds)
    seen: list[feed.Heard] = []
    looking = asyncio.create_task(feed.applied(port, seen, LOOK_S))
    await asyncio.sleep(options.seconds)
    looking.cancel()
    late_ms = sorted(lateness_ms(seen, heard))
    for page in pages:
        page.cancel()
    if any(not of_page for of_page in heard) or not late_ms:
        silent = sum(not of_page for of_page in heard)
        raise BenchError(f"{silent} pages heard nothing, {len(seen)} entries were seen")
    page_bytes = bytes_of_page(port)
    cost = with_pages - alone
    return [
        Goal(f"{options.pages} open pages, cores of the leader", f"{cost:.3f} (without any {alone:.3f})",
             f"≤ {PAGES_CORE_MAX}", cost <= PAGES_CORE_MAX),
        Goal("from a commit to the page, ms", quantiles(late_ms), f"p99 ≤ {FEED_P99_MAX_MS:.0f}",
             quantile(late_ms, 0.99) <= FEED_P99_MAX_MS),
        Goal("the page, compressed, bytes", str(page_bytes), f"≤ {PAGE_BYTES_MAX}", page_bytes <= PAGE_BYTES_MAX)]


async def statistics(_leader: Process, port: int, options: argparse.Namespace) -> list[Goal]:
    """How long Locust's statistics take."""
    took_ms = sorted(await statistics_ms(port, options.seconds))
    return [Goal(f"/stats/requests with {MANY_ENDPOINTS} endpoints, {STATS_PER_S} a second, ms", quantiles(took_ms),
                 f"p99 ≤ {STATS_P99_MAX_MS:.0f}", quantile(took_ms, 0.99) <= STATS_P99_MAX_MS)]


async def cores(process: Process, seconds: float) -> float:
    """The cores that a process keeps busy."""
    began, cpu_s = time.monotonic(), process.cpu_s()
    await asyncio.sleep(seconds)
    return (process.cpu_s() - cpu_s) / (time.monotonic() - began)


def lateness_ms(seen: list[feed.Heard], heard: list[list[feed.Heard]]) -> list[float]:
    """How long after the newest entry that an event takes in each page had the event."""
    indexes = [applied.index for applied in seen]
    late = []
    for event in (event for of_page in heard for event in of_page if seen and event.at_s > seen[0].at_s):
        at = bisect_left(indexes, event.index)
        # The first look shows what had been applied before.
        if 0 < at < len(seen):
            late.append(max(0.0, event.at_s - seen[at].at_s) * 1000)
    return late


async def statistics_ms(port: int, seconds: float) -> list[float]:
    """How long after it was due each answer was there, at an even rate; for ever if it was none."""
    idle: asyncio.Queue[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = asyncio.Queue()
    request = f"GET /stats/requests HTTP/1.1\r\nhost: 127.0.0.1:{port}\r\n\r\n".encode()
    took = []

    async def ask(due: float) -> None:
        connection = idle.get_nowait() if not idle.empty() else await asyncio.open_connection("127.0.0.1", port)
        connection[1].write(request)
        # A master that has too much to do says so in a few words.
        is_whole = len(await feed.body(connection[0])) > 50 * MANY_ENDPOINTS
        took.append((time.monotonic() - due) * 1000 if is_whole else math.inf)
        idle.put_nowait(connection)

    began, asked = time.monotonic(), []
    for number in range(int(seconds * STATS_PER_S)):
        due = began + number / STATS_PER_S
        await asyncio.sleep(max(0.0, due - time.monotonic()))
        asked.append(asyncio.create_task(ask(due)))
    await asyncio.gather(*asked)
    return took


def bytes_of_page(port: int) -> int:
    """What a browser loads to show the page, as it comes over the wire."""
    def load(path: str) -> bytes:
        request = urllib.request.Request(f"http://127.0.0.1:{port}/{path}", headers={"accept-encoding": "br, gzip"})
        with urllib.request.urlopen(request, timeout=10) as answer:
            return answer.read()

    with urllib.request.urlopen(f"http://127.0.0.1:{port}/", timeout=10) as answer:
        page = answer.read().decode()
    parts = set(re.findall(r'(?:src|href)="\./([^"#]+)"', page))
    return len(load("")) + sum(len(load(part)) for part in parts)


def when_the_leader_is_lost(akrida: Path, folder: Path, options: argparse.Namespace) -> list[Goal]:
    """How long a page that is connected to the leader hears nothing when that one is killed, and when it stands still."""
    report = folder / "drills.json"
    command = [str(akrida), "drill", *BACK_MAX_MS, "--local", "--rounds", str(options.rounds), "--json", str(report)]
    with Process(command, folder / "drill.log", None, options.nice) as drill:
        # Whether the drills met their own goals does not matter here.
        drill.wait(120.0 * options.rounds)
    if not report.exists():
        raise BenchError(f"no drill was done: {drill.last_words()}")
    done = json.loads(report.read_text())["drills"]
    goals = []
    for name, most_ms in BACK_MAX_MS.items():
        gap = Spread.of([one["feed_gap_ms"]["during"] for one in done if one["drill"] == name])
        goals.append(Goal(f"the page without news after {name}, ms", gap.text(0), f"≤ {most_ms}", gap.most <= most_ms))
    return goals


def quantile(figures: list[float], share: float) -> float:
    """Of sorted figures."""
    return figures[min(len(figures) - 1, int(len(figures) * share))]


def quantiles(figures: list[float]) -> str:
    """The median, the 99th percentile and the worst of sorted figures."""
    return f"median {quantile(figures, 0.5):.1f}, p99 {quantile(figures, 0.99):.1f}, worst {figures[-1]:.1f}"


def arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(prog="web.sh", description="Measures the web port of a master.")
    parser.add_argument("--seconds", type=float, default=20.0, metavar="S", help="how long each figure is watched")
    parser.add_argument("--pages", type=int, default=200, metavar="N", help="open pages (default 200)")
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="losses of the leader of each kind (default 3)")
    script.with_akrida(parser)
    script.with_nice(parser)
    return parser.parse_args()


if __name__ == "__main__":
    setup.check_cpus()
    sys.exit(script.main(run, arguments()))
