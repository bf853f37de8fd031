"""What everyday locustfiles cost beside stock Locust, also when the target fails. Called by locust_clients.py."""

from __future__ import annotations

import random
import socket
import statistics
import struct
import sys
import time
from typing import NamedTuple

from measure import canned, setup
from measure.figures import Spread
from measure.generators import BENCHES
from measure.nginx import Nginx
from measure.process import BenchError, Process
from measure.script import Goal
from measure.steady import Place

USERS, WARM_UP_REQUESTS, WATCH_S, START_WAIT_S = 64, 500, 2.0, 30.0
HTTP, BOTH = ("HttpUser",), ("HttpUser", "FastHttpUser")
EVERYDAY_RATIO_MIN, MEDIAN_MIN = 3, 6
# Of the rate against a healthy target.
FAILING_SHARES_MIN = {"500": 0.8, "refused": 0.33}


class Shape(NamedTuple):
    title: str
    clients: tuple[str, ...] = HTTP
    # Others need only cost no more than in Locust, and do not count for the median.
    is_everyday: bool = True


SHAPES = {
    "files": Shape("`files=`", BOTH),
    "open-file": Shape("an open file of 3 KB as the body"),
    "cookies": Shape("`cookies=`"),
    "auth": Shape("an auth object"),
    "hook": Shape("a response hook"),
    "headers": Shape("`headers = {...}`"),
    "adapter": Shape("`HTTPAdapter` with `Retry`"),
    "chain": Shape("two redirects", BOTH),
    "upload": Shape("the same 1.1 MB body", BOTH),
    "new-upload": Shape("a new 1.1 MB body each time", BOTH),
    "lines": Shape("`iter_lines`, 20 events"),
    "pieces": Shape("`iter_content`, 100 KB", BOTH),
    "pytest": Shape("pytest style"),
    "http10": Shape("HTTP/1.0", BOTH),
    "500": Shape("status 500", BOTH),
    "refused": Shape("refused connections", BOTH),
    "instrumented": Shape("an instrumented client", BOTH, is_everyday=False),
    "urllib3": Shape("instrumented urllib3", is_everyday=False),
}


def compare(programs: dict[str, list[str]], cases: list[str], nginx: Nginx, place: Place, rounds: int) -> list[Goal]:
    goals, everyday = [], []
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        urls = dict.fromkeys(("lines", "http10"), canned.start(setup.TARGET_CPU))
        urls["refused"] = f"http://127.0.0.1:{closed.getsockname()[1]}"
        for case, client in [(name, kind) for name in cases if name in SHAPES for kind in SHAPES[name].clients]:
            title, share_min = f"{client}, {SHAPES[case].title}", FAILING_SHARES_MIN.get(case)
            print(title, file=sys.stderr)
            runs = [("akrida", case), ("stock", case), *([("akrida", "healthy")] if share_min else [])]
            rates = [
                {
                    run: measure_rate(programs[run[0]], client, run[1], urls.get(run[1], nginx.url("small")), place)
                    for run in random.sample(runs, len(runs))
                }
                for _ in range(rounds)
            ]
            ratio, share = (Spread.of([one[runs[0]] / one[other] for one in rates]) for other in (runs[1], runs[-1]))
            least = EVERYDAY_RATIO_MIN if client == "HttpUser" and SHAPES[case].is_everyday else 1
            everyday += [ratio.median] if least > 1 else []
            ours_us = 1e6 / statistics.median(one[runs[0]] for one in rates)
            goals.append(Goal(title, f"{ratio.text(2)}; {ours_us:.0f} µs", f"≥ {least}", ratio.median >= least))
            if share_min:
                goals.append(
                    Goal(f"{title}, of the healthy rate", share.text(2), f"≥ {share_min}", share.median >= share_min)
                )
    if set(cases) >= set(SHAPES):
        median = statistics.median(everyday)
        goals.append(Goal("HttpUser, median of the shapes", f"{median:.1f}", f"≥ {MEDIAN_MIN}", median >= MEDIAN_MIN))
    return goals


def measure_rate(program: list[str], client: str, case: str, url: str, place: Place) -> float:
    """Requests for each CPU-second of the process tree. The file counts them, because a target that is down cannot."""
    counts = place.log.with_name("counts")
    counts.write_bytes(bytes(16))
    load = ["-u", str(USERS), "-r", str(USERS), "-t", "60s", "--headless", "--only-summary"]
    command = [*program, "-f", str(BENCHES / "peers/shapes.py"), "-H", url, *load]
    variables = {"CLIENT": client, "CASE": case, "COUNTS": str(counts), "PYTHONDONTWRITEBYTECODE": "1"}
    with Process(command, place.log, place.cpu, place.nice, variables) as generator:
        deadline = time.monotonic() + START_WAIT_S

        def await_more_than(requests: int) -> tuple[int, int, float]:
            while (found := struct.unpack("QQ", counts.read_bytes()))[0] <= requests:
                if generator.has_ended() or time.monotonic() > deadline:
                    raise BenchError(f"{program[0]} does not send: {generator.last_words()}")
                time.sleep(0.002)
            return found[0], found[1], generator.cpu_s()

        before, _, cpu_before_s = await_more_than(WARM_UP_REQUESTS)
        time.sleep(WATCH_S)
        # Counts that have just been written belong to the CPU time of this moment.
        after, failures, cpu_after_s = await_more_than(await_more_than(0)[0])
    if failures != (after if case in FAILING_SHARES_MIN else 0) or "Traceback" in generator.last_words():
        raise BenchError(f"{case}: {failures} of {after} requests have failed: {generator.last_words()}")
    return (after - before) / (cpu_after_s - cpu_before_s)
