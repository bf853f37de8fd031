"""Compares Akrida with k6 by unary gRPC calls per CPU-second.

The server is nginx with a fixed reply and `grpc-status` in its trailers, so that it keeps up with the generator. It
counts the calls. Either generator stops at its first failed call, which ends the measurement.
"""

from __future__ import annotations

import argparse
import shutil
import statistics
import sys
import tempfile
from pathlib import Path

from measure import generators, script, setup, steady
from measure.generators import BENCHES, TOOLS, Invocation, Load
from measure.nginx import Nginx
from measure.script import Goal

GOAL_RATIO = 4.0
CASES = {"fixed message": "grpc.yml", "templated message, checked reply": "grpc-checked.yml"}


def invocations(akrida: Path, scenario: str, load: Load) -> tuple[Invocation, Invocation]:
    """Akrida and k6, making the same calls."""
    ours = generators.akrida(akrida, BENCHES / scenario, load)
    k6 = [shutil.which("k6") or str(TOOLS / "k6/bin/k6"), "run", "--no-usage-report", "--quiet"]
    k6 += ["-u", str(load.connections), "-d", f"{load.seconds}s", str(BENCHES / "peers/k6-grpc.js")]
    variables = {"BENCH_ADDRESS": load.url.removeprefix("http://"), "BENCH_CHECKED": "1" * ("checked" in scenario)}
    return ours, Invocation(k6, variables)


def run(options: argparse.Namespace) -> int:
    """Measures each case, the generators in turn, and prints the medians."""
    setup.install(["nginx", "k6"])
    akrida = script.akrida_of(options)
    setup.check_cpus()
    window = steady.Window(warm_up_s=1.0, watch_s=options.seconds)
    goals = []
    with tempfile.TemporaryDirectory() as name, Nginx(Path(name), setup.TARGET_CPU, options.nice) as nginx:
        place = steady.Place(setup.GENERATOR_CPU, options.nice, Path(name) / "generator.log")
        for case, scenario in CASES.items():
            pair = invocations(akrida, scenario, Load(nginx.url("grpc"), options.users, window.run_s))
            rounds = [
                [steady.measure(invocation, options.users, nginx, window, place).per_cpu_s for invocation in pair]
                for _ in range(options.rounds)
            ]
            ours, theirs = (statistics.median(figures) for figures in zip(*rounds, strict=True))
            figure = f"Akrida {ours:.0f}, k6 {theirs:.0f}: {ours / theirs:.1f} times"
            goals.append(Goal(case, figure, f"at least {GOAL_RATIO:.0f} times", ours >= GOAL_RATIO * theirs))
    return script.show_goals(f"Unary gRPC calls per CPU-second, {options.users} users", goals)


if __name__ == "__main__":
    parser = script.with_nice(script.with_akrida(argparse.ArgumentParser(description=__doc__)))
    parser.add_argument("--users", type=int, default=64, help="users, each with a connection (default: 64)")
    parser.add_argument("--seconds", type=float, default=5.0, help="length of one measurement (default: 5)")
    parser.add_argument("--rounds", type=int, default=3, help="measurements of each generator (default: 3)")
    sys.exit(script.main(run, parser.parse_args()))
