#!/usr/bin/env python3
"""Shows what 200 named scenarios with full trends add to the memory and the start of a master.

Exits with 1 if they add more than 64 MiB or a second.
"""

import statistics
import sys
import tempfile
import time
from pathlib import Path

from measure.restored import parse_programs, restore, start_master

ADDED_MIB_MAX, ADDED_S_MAX = 64, 1
STARTS = 3


def measure_start(akrida: Path, directory: Path, port: int) -> tuple[float, float, float]:
    """Seconds until the master leads, and its resident and peak memory in MiB some time later."""
    began = time.monotonic()
    with start_master(akrida, directory, port) as master:
        seconds = time.monotonic() - began
        time.sleep(3)
        status = dict(line.split(":") for line in Path(f"/proc/{master.pid}/status").read_text().splitlines())
        resident, peak = (int(status[key].split()[0]) / 1024 for key in ("VmRSS", "VmHWM"))
        return seconds, resident, peak


def measure(akrida: Path, generator: Path, runs: int) -> list[float]:
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        port = restore(akrida, directory, [generator, "backup", str(runs)])
        starts = [measure_start(akrida, directory, port) for _ in range(STARTS)]
        return [statistics.median(values) for values in zip(*starts, strict=True)]


def main() -> int:
    akrida, generator = parse_programs(__doc__, "full_trends")
    empty, full = (measure(akrida, generator, runs) for runs in (1, 1000))
    for name, before, after in zip(("start, s", "resident, MiB", "peak, MiB"), empty, full, strict=True):
        print(f"{name:14} {before:7.2f} -> {after:7.2f}")
    return int(full[0] - empty[0] > ADDED_S_MAX or full[1] - empty[1] > ADDED_MIB_MAX)


if __name__ == "__main__":
    sys.exit(main())
