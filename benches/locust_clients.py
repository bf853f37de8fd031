"""The native client of locustfiles beside stock Locust: cost, memory and latency. Called by locustfiles.py."""

from __future__ import annotations

import argparse
import json
import random
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

import locust_shapes
from measure import setup
from measure.figures import Spread, percentile
from measure.generators import BENCHES, Invocation
from measure.nginx import Nginx
from measure.process import BenchError, Process
from measure.script import Goal, show_goals
from measure.steady import Place, Window, await_connections, drain, measure, watch
from measure.target import Target, logged_us

CLIENTS = ("HttpUser", "FastHttpUser")
USERS, WAITING_USERS, BUSY_USERS = 64, 1000, 100
# By client and case: the least ratio to stock Locust, and the goal. Other cases must not be slower.
RATIOS = {
    ("HttpUser", "get"): (12, 20),
    ("HttpUser", "post"): (8, 12),
    ("FastHttpUser", "get"): (4, 6),
    ("FastHttpUser", "post"): (3, 4.5),
}
BUSY_RUN_S = 10
LATENCY_ERROR_MAX_MS, LATENCY_ERROR_MAX_SHARE = 2.0, 0.05


class Case(NamedTuple):
    title: str
    page: str
    users: int = USERS


CASES = {
    "get": Case("one GET", "small"),
    "post": Case("JSON POST, `catch_response`, `.json()`", "json"),
    "tls": Case("HTTPS", "tls"),
    "context": Case("a TLS context for each user", "tls"),
    "context_class": Case("a subclass of `SSLContext`, on the stock path", "tls"),
    "cookie": Case("a cookie that changes with each response", "small"),
    "listener": Case("a `request` listener", "small"),
    "large": Case("100 KB bodies", "small"),
    "redirect": Case("a redirect", "small"),
    "waits": Case(f"{WAITING_USERS} users with waits", "small", WAITING_USERS),
}


NAMES = [*CASES, *locust_shapes.SHAPES, "memory", "latency"]


def run(akrida: Path, options: argparse.Namespace) -> int:
    """Shows all figures beside their goals; 1 if one is missed."""
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        directory = Path(name)
        programs = {
            "stock": [str(options.python / "bin/locust")],
            "akrida": [str(akrida), "--python", str(options.python)],
        }
        place = Place(setup.GENERATOR_CPU, options.nice, directory / "generator.log")
        cases = options.cases or NAMES
        with Nginx(directory, setup.TARGET_CPU, options.nice) as nginx:
            goals = [
                cost(programs, client, case, nginx, place, options.rounds)
                for case in cases
                for client in CLIENTS
                if case in CASES
            ]
            goals += locust_shapes.compare(programs, cases, nginx, place, options.rounds)
            goals += [memory(programs, client, nginx, place) for client in CLIENTS if "memory" in cases]
        for client in CLIENTS if "latency" in cases else ():
            goals += latency(akrida, programs["akrida"], client, place)
    return show_goals("Akrida's native client, against stock Locust", goals)


def invocation(program: list[str], client: str, case: str, url: str, users: int, seconds: int) -> Invocation:
    load = ["-u", str(users), "-r", str(users), "-t", f"{seconds}s", "--headless", "--only-summary"]
    command = [*program, "-f", str(BENCHES / "peers/clients.py"), "-H", url, *load]
    return Invocation(command, {"CLIENT": client, "CASE": case, "PYTHONDONTWRITEBYTECODE": "1"})


def cost(programs: dict[str, list[str]], client: str, case: str, nginx: Nginx, place: Place, rounds: int) -> Goal:
    """Requests for each CPU-second of the process tree. Each round has both programs, in random order."""
    title, page, users = CASES[case]
    window = Window(warm_up_s=1.0, watch_s=4.0 if case == "waits" else 2.0)
    rates: dict[str, list[float]] = {name: [] for name in programs}
    for number in range(rounds):
        print(f"{client}, {title}: {number + 1}/{rounds}", file=sys.stderr)
        for name in random.sample(list(programs), len(programs)):
            command = invocation(programs[name], client, case, nginx.url(page), users, window.run_s)
            command.env["CERTIFICATES"] = str(nginx.folder)
            rates[name].append(measure(command, users, nginx, window, place).per_cpu_s)
    ratio = Spread.of([ours / stock for ours, stock in zip(rates["akrida"], rates["stock"])])
    least, goal = RATIOS.get((client, case), (1, None))
    ours_us, stock_us = (1e6 / Spread.of(rates[name]).median for name in ("akrida", "stock"))
    figure = f"{ratio.text(1)}; {ours_us:.0f} µs against {stock_us:.0f}"
    return Goal(f"{client}, {title}", figure, f"≥ {least}" + (f", goal {goal}" if goal else ""), ratio.median >= least)


def memory(programs: dict[str, list[str]], client: str, nginx: Nginx, place: Place) -> Goal:
    """What further users add to the anonymous memory of the process tree."""
    window, few, many = Window(warm_up_s=1.0, watch_s=2.0), 100, 100 + WAITING_USERS

    def resident_bytes(program: list[str], users: int) -> int:
        drain(nginx)
        command = invocation(program, client, "waits", nginx.url("small"), users, window.run_s)
        # With huge pages, equal runs differ by several megabytes, which would be as many kB for each user.
        variables = {**command.env, "MIMALLOC_ALLOW_THP": "0"}
        with Process(command.command, place.log, place.cpu, place.nice, variables) as generator:
            await_connections(nginx, users, generator)
            watch(nginx, generator, window)
            if generator.has_ended():
                raise BenchError(f"{program[0]} has ended: {generator.last_words()}")
            return generator.anonymous_bytes()

    ours_kb, stock_kb = (
        (resident_bytes(programs[name], many) - resident_bytes(programs[name], few)) / (many - few) / 1000
        for name in ("akrida", "stock")
    )
    return Goal(f"{client}, kB for each user", f"{ours_kb:.1f}", f"≤ {stock_kb:.1f}", ours_kb <= stock_kb)


def latency(akrida: Path, program: list[str], client: str, place: Place) -> list[Goal]:
    """Reported percentiles while Python is saturated, against those of the target's log."""
    directory = place.log.parent
    log, summary = directory / f"{client}.log", directory / f"{client}.json"
    with Target(akrida, directory, ["--latency", "20ms", "--access-log", str(log)], place.nice) as target:
        reporting = [*program, "--summary-json", str(summary)]
        command = invocation(reporting, client, "busy", target.url, BUSY_USERS, BUSY_RUN_S)
        with Process(command.command, place.log, place.cpu, place.nice, command.env) as generator:
            if generator.wait(BUSY_RUN_S + 30) != 0:
                raise BenchError(f"the run has failed: {generator.last_words()}")
    reported, truths_us = json.loads(summary.read_text())["totals"]["latency_us"], logged_us(log)
    goals = []
    for name, quantile in (("p50", 0.5), ("p99", 0.99)):
        ours_ms, true_ms = reported[name] / 1000, percentile(truths_us, quantile) / 1000
        error_max_ms = max(LATENCY_ERROR_MAX_MS, LATENCY_ERROR_MAX_SHARE * true_ms)
        title, goal = f"{client}, {name} with Python saturated, ms", f"{true_ms:.2f} ± {error_max_ms:.1f}"
        goals.append(Goal(title, f"{ours_ms:.2f}", goal, abs(ours_ms - true_ms) <= error_max_ms))
    return goals
