#!/usr/bin/env python3
"""What locustfiles in the shapes of large projects cost in Akrida and in Locust. See benches/README.md."""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

from measure import script, setup, shop
from measure.figures import Spread
from measure.generators import BENCHES, TOOLS, Invocation
from measure.nginx import Nginx
from measure.ports import free_ports
from measure.script import Goal, show_goals
from measure.steady import Place, Window, measure

FILES = BENCHES / "peers/projects"
PROJECTS = {
    "wrapper": "a wrapper around `HttpUser`, with request ids and params",
    "signed": "an auth object and a response hook",
    "listeners": "`request` listeners, contexts and own events, `FastHttpUser`",
    "json_rpc": "JSON in both directions, `FastHttpUser`",
    "client_certificate": "HTTPS with a client certificate, `FastHttpUser`",
    "streamed": "a streamed chat with own metrics",
    "many_names": "800 names and varying headers, `FastHttpUser`",
    "sessions": "a new session in each task",
    "forms": "forms, redirects and cookies",
    "traced": "instrumented requests and urllib3",
}
USERS = 64
RATIO_MIN, MEDIAN_MIN = 1, 4
FULL, QUICK = Window(warm_up_s=2.0, watch_s=3.0), Window(warm_up_s=1.0, watch_s=1.5)
FULL_ROUNDS, QUICK_ROUNDS = 5, 2


def run(options: argparse.Namespace) -> int:
    setup.check_cpus()
    setup.install(["nginx"] if options.python else ["nginx", "locust"])
    python = options.python or TOOLS / "locust"
    programs = [[str(script.akrida_of(options)), "--python", str(python)], [str(python / "bin/locust")]]
    window, rounds = (QUICK, QUICK_ROUNDS) if options.quick else (FULL, FULL_ROUNDS)
    goals, ratios = [], []
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        folder, ports = Path(name), free_ports(2)
        place = Place(setup.GENERATOR_CPU, options.nice, folder / "generator.log")
        with Nginx(folder, setup.TARGET_CPU, options.nice, shop.prepare(folder, *ports)) as nginx:
            for project in options.projects or PROJECTS:
                print(PROJECTS[project], file=sys.stderr)
                pair = [invocation(program, project, ports, folder, window) for program in programs]
                ratio, figure = compare(pair, options.rounds or rounds, nginx, window, place)
                goals.append(Goal(PROJECTS[project], figure, f"≥ {RATIO_MIN}", ratio >= RATIO_MIN))
                ratios.append(ratio)
    spread = Spread.of(ratios)
    is_met = None if options.projects else spread.median >= MEDIAN_MIN
    goals.append(Goal("median and range", spread.text(2), f"≥ {MEDIAN_MIN}", is_met))
    return show_goals("Requests per CPU-second, Akrida divided by Locust", goals)


def invocation(program: list[str], project: str, ports: list[int], folder: Path, window: Window) -> Invocation:
    url = f"https://127.0.0.1:{ports[1]}" if project == "client_certificate" else f"http://127.0.0.1:{ports[0]}"
    load = ["-u", str(USERS), "-r", str(USERS), "-t", f"{window.run_s}s", "--headless", "--only-summary"]
    command = [*program, "-f", f"{FILES / project}.py,{FILES / 'guard.py'}", "-H", url, *load]
    return Invocation(command, {"CERTIFICATES": str(folder), "PYTHONDONTWRITEBYTECODE": "1"})


def compare(pair: list[Invocation], rounds: int, nginx: Nginx, window: Window, place: Place) -> tuple[float, str]:
    """The median ratio of the first's rate to the second's, and its text. They take turns to begin a round."""
    rates: tuple[list[float], list[float]] = ([], [])
    for number in range(rounds):
        for side in (1, 0) if number % 2 else (0, 1):
            # Users that open a session for each task are never all connected.
            rates[side].append(measure(pair[side], USERS // 4, nginx, window, place).per_cpu_s)
    ratio = Spread.of([ours / stock for ours, stock in zip(*rates)])
    ours_us, stock_us = (1e6 / Spread.of(side).median for side in rates)
    return ratio.median, f"{ratio.text(2)}; {ours_us:.0f} µs against {stock_us:.0f}"


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="Measures locustfiles in the shapes of large projects.")
    parser.add_argument("--quick", action="store_true", help=f"{QUICK_ROUNDS} short rounds")
    parser.add_argument("--rounds", type=int, metavar="N", help=f"rounds of each file (default {FULL_ROUNDS})")
    parser.add_argument("--only", dest="projects", action="append", choices=PROJECTS, help="may be repeated")
    parser.add_argument("--python", type=Path, metavar="PATH", help="a virtual environment that has Locust")
    return script.with_nice(script.with_akrida(parser)).parse_args()


if __name__ == "__main__":
    sys.exit(script.main(run, arguments()))
