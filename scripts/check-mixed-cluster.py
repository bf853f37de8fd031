#!/usr/bin/env python3
"""Runs a cluster of x86-64 and arm64 processes on loopback, and `akrida demo` of the emulated architecture.

usage: scripts/check-mixed-cluster.py X86_64_PROGRAM ARM64_PROGRAM

Needs qemu-user and the other architecture's glibc, which `scripts/install-test-tools.sh --release PLATFORM` installs.
The demo also needs user namespaces and Linux 6.7 or later, and is otherwise reported as not run.
"""

import json
import shlex
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from programs import HOST_PLATFORM, SCENARIO, TIMEOUT_S, expect, find_command, find_free_ports, get, start, wait_for

PLATFORMS = ("x86_64-linux", "aarch64-linux")
USERS = 4
ELF_MACHINE = slice(18, 20)


def write_configuration(root: Path, links: list[int], webs: list[int]) -> None:
    nodes = [
        {"name": name, "host": "127.0.0.1", "port": link, "web_port": web}
        for name, link, web in zip(PLATFORMS, links, webs)
    ]
    local = {"host": "127.0.0.1"}
    # Emulation is slow.
    cluster = {"nodes": nodes, "election": {"timeout": "5s"}}
    master = {"bind": local, "web": local, "data_dir": "data"}
    (root / "cluster.yml").write_text(json.dumps({"master_cluster": cluster, "master": master}))


def check_cluster(commands: dict[str, list[str]], root: Path) -> None:
    """Each architecture has a master and a worker, so no entry is committed without both. Each leads one run."""
    port, *ports = find_free_ports(5)
    links, webs = ports[:2], ports[2:]
    write_configuration(root, links, webs)
    (root / "visit.yml").write_text(SCENARIO)
    target = f"http://127.0.0.1:{port}"
    masters = ["--masters", ",".join(f"127.0.0.1:{web}" for web in webs)]
    with ExitStack() as running:

        def launch(platform: str, role: str, *arguments: str) -> "subprocess.Popen[bytes]":
            log = root / f"{role}-{platform}.log"
            return running.enter_context(start([*commands[platform], *arguments], root, log))

        def find_leader() -> str | None:
            command = [*commands[HOST_PLATFORM], "cluster", "status", "--json", *masters]
            answer = subprocess.run(command, cwd=root, capture_output=True, check=False)
            status = json.loads(answer.stdout or "{}")
            return str(status["leader"]["name"]) if status.get("leader") and len(status["workers"]) == 2 else None

        processes = [launch(HOST_PLATFORM, "target", "target", "--port", str(port))]
        for platform in PLATFORMS:
            processes.append(launch(platform, "master", "--config", "cluster.yml", "--node", platform))
            hosts = ",".join(f"127.0.0.1:{link}" for link in links)
            processes.append(launch(platform, "worker", "worker", "--node-id", platform, "--master-host", hosts))
        wait_for(lambda: get(f"{target}/_count"), "the target", processes)

        reported = 0
        for leader, client in zip(PLATFORMS, reversed(PLATFORMS)):
            if wait_for(find_leader, "a leader and two workers", processes) != leader:
                transfer = launch(client, "transfer", "cluster", "transfer", leader, *masters)
                expect(transfer.wait(TIMEOUT_S) == 0, f"{leader} did not become the leader")
            load = ["-f", "visit.yml", "-H", target, "-u", str(USERS), "-r", str(USERS), "-t", "10s", "-s", "60s"]
            run = launch(client, "run", "run", *masters, *load, "--workers", "2", "--summary-json", "summary.json")
            expect(run.wait(TIMEOUT_S) == 0, f"the run that {leader} leads has failed")
            expect(find_leader() == leader, f"{leader} is no longer the leader")
            requests = json.loads((root / "summary.json").read_text())["totals"]["requests"]
            reported += requests
            received = json.loads(get(f"{target}/_count")[1])["received"]
            expect(requests > 0 and reported == received, f"{reported} requests, but the target got {received}")
            print(f"leader {leader}, client {client}, a worker of each: {requests} requests, as the target counted")


def check_demo(runner: list[str], program: Path, root: Path) -> None:
    """The demo starts copies of itself, so the kernel must know qemu. It is told in a private namespace."""
    (root / "binfmt").mkdir()
    namespace = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-ec"]
    mount = "mount -t binfmt_misc none binfmt"
    if subprocess.run([*namespace, mount], cwd=root, check=False).returncode != 0:
        print("NOT RUN: the demo under qemu needs binfmt_misc in a user namespace")
        return
    interpreter = root / "qemu.sh"
    interpreter.write_text(f'#!/bin/sh\nexec {shlex.join(runner)} "$@"\n')
    interpreter.chmod(0o755)
    with program.open("rb") as file:
        machine = "".join(f"\\x{byte:02x}" for byte in file.read(ELF_MACHINE.stop)[ELF_MACHINE])
    rule = f":qemu:M:{ELF_MACHINE.start}:{machine}::{interpreter}:"
    script = f'{mount}; printf %s "$1" >binfmt/register; exec "$0" demo'
    demo = [*namespace, script, str(program), rule]
    subprocess.run(demo, cwd=root, stdin=subprocess.DEVNULL, check=True, timeout=TIMEOUT_S)
    print(f"the demo runs under {Path(runner[0]).name}")


def main() -> None:
    expect(len(sys.argv) == 3 and HOST_PLATFORM in PLATFORMS, str(__doc__))
    programs = {platform: Path(path).resolve() for platform, path in zip(PLATFORMS, sys.argv[1:])}
    (other,) = set(PLATFORMS) - {HOST_PLATFORM}
    runner = find_command(other) or []
    expect(runner, f"qemu-user is missing, for {other}")
    commands = {HOST_PLATFORM: [str(programs[HOST_PLATFORM])], other: [*runner, str(programs[other])]}
    with tempfile.TemporaryDirectory(prefix="akrida-mixed-") as root:
        check_cluster(commands, Path(root))
        check_demo(runner, programs[other], Path(root))


if __name__ == "__main__":
    main()
