"""Round trips of custom messages between users and the master's code, in Akrida and in Locust.

Started by messages.sh. See benches/README.md.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from measure import script, setup
from measure.figures import Spread
from measure.generators import BENCHES, TOOLS
from measure.ports import await_port, free_ports
from measure.process import BenchError, Process
from measure.script import Goal, show_goals

LOCUSTFILE = BENCHES / "peers/distributor.py"
WORKERS = 2
# One user shows the latency of a round trip, many show the throughput.
USER_COUNTS = (1, 100)
WARM_UP_S = 2.0
START_AND_STOP_S = 60.0
RATIO_MIN = 1.0


def run(options: argparse.Namespace) -> int:
    """Measures both programs in turns, and shows the ratios of the rounds."""
    if not options.python:
        setup.install(["locust"])
    python = (options.python or TOOLS / "locust").resolve()
    programs = {"Locust": setup.check_program(python / "bin/locust"), "Akrida": script.akrida_of(options)}
    goals = []
    for users in USER_COUNTS:
        rates: dict[str, list[float]] = {name: [] for name in programs}
        for number in range(options.rounds):
            print(f"{users} users: round {number + 1}/{options.rounds}", file=sys.stderr)
            # Each goes first in every other round, so that a drift of the machine favours neither.
            for name in sorted(programs, reverse=number % 2 == 1):
                rates[name].append(round_trips_per_s(programs[name], python, users, options))
        ratio = Spread.of([ours / theirs for ours, theirs in zip(rates["Akrida"], rates["Locust"])])
        label = "1 user" if users == 1 else f"{users} users"
        goals.append(Goal(f"{label}: Akrida / Locust", ratio.text(2), f"≥ {RATIO_MIN}", ratio.median >= RATIO_MIN))
        goals += [Goal(f"{label}: {name}", Spread.of(rates[name]).text(0), "", None) for name in programs]
    return show_goals(f"Round trips per second to the master's code, {WORKERS} workers", goals)


def round_trips_per_s(program: Path, python: Path, users: int, options: argparse.Namespace) -> float:
    """One run of a master and its workers. Both programs get the same command lines and all cores."""
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name, ExitStack() as processes:
        directory = Path(name)
        result = directory / "result"
        port, web_port = free_ports(2)
        variables = {
            "AKRIDA_PYTHON": str(python),
            "AKRIDA_DATA_DIR": str(directory / "data"),
            "PYTHONDONTWRITEBYTECODE": "1",
            "WARM_UP_S": str(WARM_UP_S),
            "WATCH_S": str(options.seconds),
            "RESULT": str(result),
        }

        def start(log: str, arguments: str) -> Process:
            command = [str(program), "-f", str(LOCUSTFILE), *arguments.split()]
            return processes.enter_context(Process(command, directory / log, None, options.nice, variables))

        master = start(
            "master.log",
            f"--master --master-bind-host 127.0.0.1 --master-bind-port {port} --web-host 127.0.0.1 -P {web_port} "
            f"--headless --only-summary --expect-workers {WORKERS} -u {users} -r {users}",
        )
        await_port(port, master)
        for number in range(WORKERS):
            start(f"worker-{number}.log", f"--worker --master-host 127.0.0.1 --master-port {port}")
        master.wait(WARM_UP_S + options.seconds + START_AND_STOP_S)
        rate = float(result.read_text()) if result.exists() else 0.0
        if rate == 0:
            raise BenchError(f"{program} made no round trip: {master.last_words()}")
        return rate


def positive(text: str) -> int:
    """An argument of at least 1."""
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"invalid value {text!r}: expected an integer of at least 1")
    return int(text)


def arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(prog="messages.sh", description="Measures custom messages beside Locust.")
    parser.add_argument("--rounds", type=positive, default=5, metavar="N", help="rounds (default 5)")
    parser.add_argument("--seconds", type=positive, default=5, metavar="N", help="length of a measurement (default 5)")
    parser.add_argument("--python", type=Path, metavar="PATH", help="a virtual environment that has Locust")
    script.with_akrida(parser)
    script.with_nice(parser)
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(script.main(run, arguments()))
