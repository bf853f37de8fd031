#!/usr/bin/env python3
"""Shows what 200 named scenarios with full trends add to the memory and the start of a master.

Exits with 1 if they add more than 64 MiB or a second.
"""

import argparse
import http.client
import json
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
ADDED_MIB_MAX, ADDED_S_MAX = 64, 1
STARTS = 3


def find_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def is_leader(port: int) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port)
    try:
        connection.request("GET", "/leader")
        return connection.getresponse().status == 200
    except ConnectionError:
        return False
    finally:
        connection.close()


def measure_start(akrida: Path, directory: Path, port: int) -> tuple[float, float, float]:
    """Seconds until the master leads, and its resident and peak memory in MiB some time later."""
    began = time.monotonic()
    with subprocess.Popen([akrida, "--config", "master.yml"], cwd=directory, stderr=subprocess.DEVNULL) as master:
        try:
            while not is_leader(port):
                if master.poll() is not None:
                    sys.exit("the master has ended")
                time.sleep(0.01)
            seconds = time.monotonic() - began
            time.sleep(3)
            status = dict(line.split(":") for line in Path(f"/proc/{master.pid}/status").read_text().splitlines())
            resident, peak = (int(status[key].split()[0]) / 1024 for key in ("VmRSS", "VmHWM"))
            return seconds, resident, peak
        finally:
            master.terminate()


def measure(akrida: Path, generator: Path, runs: int) -> list[float]:
    with tempfile.TemporaryDirectory() as name:
        directory, port, loopback = Path(name), find_port(), {"host": "127.0.0.1"}
        nodes = [{"name": "master", "port": find_port(), "web_port": port, **loopback}]
        settings = {"bind": loopback, "web": loopback, "data_dir": "data"}
        (directory / "master.yml").write_text(json.dumps({"master_cluster": {"nodes": nodes}, "master": settings}))
        subprocess.run([generator, "backup", str(runs)], cwd=directory, check=True)
        restore = ["cluster", "restore", "backup", "--config", "master.yml"]
        subprocess.run([akrida, *restore], cwd=directory, check=True, capture_output=True)
        starts = [measure_start(akrida, directory, port) for _ in range(STARTS)]
        return [statistics.median(values) for values in zip(*starts, strict=True)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--akrida", type=Path, default=ROOT / "target/release/akrida")
    help_text = "built by: cargo build --profile sim -p akrida-storage --example full_trends"
    parser.add_argument("--generator", type=Path, default=ROOT / "target/sim/examples/full_trends", help=help_text)
    arguments = parser.parse_args()
    empty, full = (measure(arguments.akrida.resolve(), arguments.generator.resolve(), runs) for runs in (1, 1000))
    for name, before, after in zip(("start, s", "resident, MiB", "peak, MiB"), empty, full, strict=True):
        print(f"{name:14} {before:7.2f} -> {after:7.2f}")
    return int(full[0] - empty[0] > ADDED_S_MAX or full[1] - empty[1] > ADDED_MIB_MAX)


if __name__ == "__main__":
    sys.exit(main())
