"""Whether percentiles are those of the durations that the target has logged. See docs/explanation/performance.md.

Started by percentiles.sh. Needs a build with the open model (`load.arrival_rate`).
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path
from typing import Any

from measure import script, setup
from measure.figures import percentile
from measure.process import BenchError
from measure.script import Goal, show_goals
from measure.target import Target, logged_us, run_open

# So long that the way there and back, a tenth of a millisecond, is far less than the deviation allowed.
LATENCY = "normal 50ms 10ms"
RUN_S = 20

QUANTILES = {"p50": 0.5, "p75": 0.75, "p90": 0.9, "p95": 0.95, "p99": 0.99, "p99.9": 0.999}
DEVIATION_MAX = 0.01


def run(options: argparse.Namespace) -> int:
    """Runs the test and shows each percentile beside that of the target's log."""
    setup.check_cpus()
    akrida = script.akrida_of(options)
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        folder = Path(name)
        log = folder / "access.log"
        with Target(akrida, folder, ["--latency", LATENCY, "--access-log", str(log)], options.nice) as target:
            summary = run_open(akrida, "open-1000.yml", target.url, RUN_S, folder, options.nice)
        truths_us = logged_us(log)
    if not truths_us:
        raise BenchError("nothing arrived at the target")
    return show_goals(f"Percentiles with a latency of {LATENCY}", goals(summary["totals"], truths_us))


def goals(totals: dict[str, Any], truths_us: list[float]) -> list[Goal]:
    """The counts, and each percentile beside that of the log. The target knows nothing of the time before a request was
    sent, so it is the service time that is compared."""
    reported = totals["http_exchanges"]
    rows = [Goal("requests", str(reported), str(len(truths_us)), reported == len(truths_us))]
    for name, quantile in QUANTILES.items():
        truth_us, measured_us = percentile(truths_us, quantile), totals["service_latency_us"][name]
        deviation = measured_us / truth_us - 1
        rows.append(Goal(
            name, f"{measured_us / 1000:.2f} ms ({deviation:+.2%})", f"{truth_us / 1000:.2f} ms ± {DEVIATION_MAX:.0%}",
            abs(deviation) <= DEVIATION_MAX))
    return rows


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="percentiles.sh", description=__doc__.partition(". See")[0])
    sys.exit(script.main(run, script.with_nice(script.with_akrida(parser)).parse_args()))
