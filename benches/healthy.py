"""Whether a healthy target is reported as healthy. See docs/explanation/performance.md."""

from __future__ import annotations

import argparse
import json
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any

from measure import script, setup
from measure.process import Process
from measure.script import Goal, show_goals
from measure.target import Target

# By the number of names: the highest p99, as a multiple of that with one name.
RATIOS_MAX = {1_000: 1.10, 10_000: 1.25}
ROUNDS = 3
LOADS = [{"arrival_rate": "500/s", "for": "2s"}, {"users": 20, "for": "2s"}]


def run(options: argparse.Namespace) -> int:
    setup.check_cpus()
    akrida = script.akrida_of(options)
    with (
        tempfile.TemporaryDirectory(prefix="akrida-bench-") as name,
        Target(akrida, Path(name), ["--latency", "20ms"], options.nice) as target,
    ):
        scenario, summary = Path(name, "scenario.json"), Path(name, "summary.json")

        def measure(names: int, load: object) -> Any:
            step = {"get": "/", "name": f"page-{{{{ random_int(1, {names}) }}}}"}
            scenario.write_text(json.dumps({"load": load, "users": {"U": {"tasks": {"t": [step]}}}}))
            command = [str(akrida), "-f", str(scenario), "-H", target.url, "--summary-json", str(summary)]
            command += ["--headless", "--only-summary", "--strict", "--processes", "1", "--max-names", "5000"]
            with Process(command, Path(name, "akrida.log"), None, options.nice) as process:
                process.wait(60)
            return json.loads(summary.read_text())

        load = {"arrival_rate": "2000/s", "for": "8s", "warm_up": "2s"}
        rounds = [{names: measure(names, load) for names in (1, *RATIOS_MAX)} for _ in range(ROUNDS)]
        runs = [measure(10, LOADS[at % len(LOADS)]) for at in range(options.runs)]

    p99_ms = {
        names: statistics.median(one[names]["totals"]["latency_us"]["p99"] for one in rounds) / 1000
        for names in rounds[0]
    }
    goals = [Goal("p99 with 1 name", f"{p99_ms[1]:.1f} ms", "", None)]
    for names, most in RATIOS_MAX.items():
        ratio = p99_ms[names] / p99_ms[1]
        goals.append(Goal(f"with {names} names", f"{ratio:.2f} times", f"{most:.2f}", ratio <= most))
    healthy = sum(one["verdict"]["passed"] and one["validity"]["verdict"] == "VALID" for one in runs)
    goals.append(Goal("PASSED and VALID", str(healthy), str(len(runs)), healthy == len(runs)))
    return int(show_goals("A healthy target", goals))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="healthy.sh", description=__doc__.partition(". See")[0])
    parser.add_argument("--runs", type=int, default=50, help="strict runs that must all pass")
    sys.exit(script.main(run, script.with_nice(script.with_akrida(parser)).parse_args()))
