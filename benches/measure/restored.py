"""A single master whose state comes from a generated backup."""

import argparse
import http.client
import json
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from measure.ports import free_ports

ROOT = Path(__file__).resolve().parents[2]


def parse_programs(description: str, example: str) -> tuple[Path, Path]:
    """The build of Akrida, and that of the example which writes the backup."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--akrida", type=Path, default=ROOT / "target/release/akrida")
    help_text = f"built by: cargo build --profile sim -p akrida-storage --example {example}"
    parser.add_argument("--generator", type=Path, default=ROOT / "target/sim/examples" / example, help=help_text)
    arguments = parser.parse_args()
    return arguments.akrida.resolve(), arguments.generator.resolve()


def restore(akrida: Path, directory: Path, generate: list[str | Path]) -> int:
    """Runs a command that writes the file `backup`, and restores that. Returns the master's web port."""
    (port, web_port), loopback = free_ports(2), {"host": "127.0.0.1"}
    nodes = [{"name": "master", "port": port, "web_port": web_port, **loopback}]
    retention = {"max_runs": 1000, "max_size": "512MiB"}
    settings = {"bind": loopback, "web": loopback, "data_dir": "data", "retention": retention}
    (directory / "master.yml").write_text(json.dumps({"master_cluster": {"nodes": nodes}, "master": settings}))
    subprocess.run(generate, cwd=directory, check=True)
    command: list[str | Path] = [akrida, "cluster", "restore", "backup", "--config", "master.yml"]
    subprocess.run(command, cwd=directory, check=True, capture_output=True)
    return int(web_port)


def is_leader(port: int) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port)
    try:
        connection.request("GET", "/leader")
        return connection.getresponse().status == 200
    except ConnectionError:
        return False
    finally:
        connection.close()


@contextmanager
def start_master(akrida: Path, directory: Path, port: int) -> Iterator[subprocess.Popen[bytes]]:
    """Yields the master once it leads."""
    with subprocess.Popen([akrida, "--config", "master.yml"], cwd=directory, stderr=subprocess.DEVNULL) as master:
        try:
            while not is_leader(port):
                if master.poll() is not None:
                    sys.exit("the master has ended")
                time.sleep(0.01)
            yield master
        finally:
            master.terminate()
