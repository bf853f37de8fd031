"""What share of a request's processor time it takes at least to record its latency. See docs/explanation/performance.md.

Started by recording.sh. The figure is a lower bound: samples are recorded by a program that does nothing else, so the
histograms are always in the processor's caches.
"""

from __future__ import annotations

import argparse
import resource
import subprocess
import sys
import tempfile
from pathlib import Path

from measure import generators, script, setup
from measure.figures import Spread
from measure.generators import BENCHES, Load
from measure.nginx import Nginx
from measure.process import BenchError
from measure.script import Goal, show_goals
from measure.steady import Place, Window, measure

CONNECTIONS = 64
WINDOW = Window(warm_up_s=1, watch_s=3)
# So many that their processor time is measured well, and the start of the program does not matter.
SAMPLES = 50_000_000
SHARE_MAX = 0.01


def run(options: argparse.Namespace) -> int:
    """Measures requests and samples in turn, and shows the ratio beside its goal."""
    setup.check_cpus()
    setup.install(["nginx"])
    akrida, recorder = script.akrida_of(options), setup.example(options.recorder, "record_samples")
    requests_s, samples_s = [], []
    with (
        tempfile.TemporaryDirectory(prefix="akrida-bench-") as folder,
        Nginx(Path(folder), setup.TARGET_CPU, options.nice) as nginx,
    ):
        for number in range(options.rounds):
            print(f"round {number + 1}/{options.rounds}", file=sys.stderr)
            requests_s.append(cpu_s_per_request(akrida, nginx, options.nice))
            samples_s.append(cpu_s_per_sample(recorder))
    # Of the same round, since the machine itself is faster in one minute than in another.
    share = Spread.of([sample_s / request_s for sample_s, request_s in zip(samples_s, requests_s, strict=True)])
    return show_goals("Recording every latency", [
        Goal("share of a request's processor time, at least",
             f"{share.median:.2%} ({share.least:.2%}–{share.most:.2%})", f"≤ {SHARE_MAX:.0%}",
             share.median <= SHARE_MAX),
        Goal("processor time of a sample, ns", Spread.of([1e9 * sample_s for sample_s in samples_s]).text(1), "", None),
        Goal("processor time of a request, ns", Spread.of([1e9 * request_s for request_s in requests_s]).text(0), "",
             None)])


def cpu_s_per_request(akrida: Path, nginx: Nginx, nice: int) -> float:
    """What one GET costs with everything that belongs to it."""
    load = Load(nginx.url("small"), CONNECTIONS, WINDOW.run_s)
    place = Place(setup.GENERATOR_CPU, nice, nginx.folder / "akrida.log")
    command = generators.akrida(akrida, BENCHES / "one-get.yml", load)
    return 1 / measure(command, CONNECTIONS, nginx, WINDOW, place).per_cpu_s


def cpu_s_per_sample(recorder: Path) -> float:
    """What it costs to record one request and to hand the statistics on once a second."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    command = ["taskset", "-c", str(setup.GENERATOR_CPU), str(recorder), str(SAMPLES)]
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if ended.returncode != 0 or ended.stdout.strip() != str(SAMPLES):
        raise BenchError(f"{recorder} does not record: {ended.stdout}{ended.stderr}")
    return (after.ru_utime - before.ru_utime + after.ru_stime - before.ru_stime) / SAMPLES


def arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(prog="recording.sh", description=(
        f"{__doc__.partition('. See')[0]}: a lower bound, since the caches are warm when nothing else is done."))
    parser.add_argument("--rounds", type=int, default=5, metavar="N", help="rounds of both (default 5)")
    parser.add_argument("--recorder", type=Path, metavar="PATH", help="a build of record_samples (default: builds one)")
    script.with_akrida(parser)
    script.with_nice(parser)
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds is a whole number from 1 on")
    return options


if __name__ == "__main__":
    sys.exit(script.main(run, arguments()))
