#!/usr/bin/env python3
"""Compares the time for 20 MB down and up, over a round trip of 100 ms, with curl's. Needs root.

Exits with 1 if Akrida takes more than 1.2 times as long. The path exists only in a network namespace of this script.
"""

import argparse
import fcntl
import json
import os
import queue
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from measure import script
from measure.nginx import make_certificate
from measure.ports import await_port
from measure.process import Process
from measure.script import Goal, show_goals

BODY_BYTES = 20_000_000
DELAY_S = 0.05
RATIO_MAX = 1.2
# Packets to FAR come back as if from there, and so reach this machine's nginx at NEAR.
NEAR, FAR = "10.9.0.1", "10.9.0.2"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
# The URL, curl's option and Akrida's `http2`.
PROTOCOLS = {
    "HTTP/1.1": (f"http://{FAR}", "--http1.1", "never"),
    "HTTP/1.1 over TLS": (f"https://{FAR}", "--http1.1", "never"),
    "HTTP/2 over TLS": (f"https://{FAR}", "--http2", "always"),
}
CONFIGURATION = """
user root; daemon off; master_process off; pid pid; error_log stderr; events {}
http {
    access_log off; ssl_certificate server.pem; ssl_certificate_key server.key;
    client_max_body_size 0; client_body_buffer_size 32m; http2_body_preread_size 32m;
    server {
        listen 80; listen 443 ssl http2; root .;
        # The proxy reads the whole body before anything is answered.
        location = /up {
            proxy_pass http://127.0.0.1/done; proxy_pass_request_body off; proxy_set_header Content-Length "";
        }
        location = /done { return 200; }
    }
}
"""


def open_path() -> None:
    """Adds a device that returns each packet after the delay, with its addresses swapped."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"path", IFF_TUN | IFF_NO_PI))
    for command in ("link set lo up", f"address add {NEAR}/24 dev path", "link set path mtu 9000 txqlen 10000 up"):
        subprocess.run(["ip", *command.split()], check=True)
    packets: queue.Queue[tuple[float, bytes]] = queue.Queue(10_000)

    def receive() -> None:
        while packet := os.read(device, 65_536):
            if packet[0] >> 4 == 4:
                # The checksums add both addresses, so they still hold.
                packets.put((time.monotonic() + DELAY_S, packet[:12] + packet[16:20] + packet[12:16] + packet[20:]))

    def send() -> None:
        while True:
            due, packet = packets.get()
            if (wait_s := due - time.monotonic()) > 0:
                time.sleep(wait_s)
            os.write(device, packet)

    for work in (receive, send):
        threading.Thread(target=work, daemon=True).start()


def time_curl(directory: Path, protocol: str, is_upload: bool) -> float:
    host, option, _ = PROTOCOLS[protocol]
    request = ["--data-binary", "@body", "-H", "Expect:", f"{host}/up"] if is_upload else [f"{host}/body"]
    command = ["curl", "-q", "-fsSk", "--noproxy", "*", option, "-o", os.devnull, "-w", "%{time_total}", *request]
    return float(subprocess.run(command, cwd=directory, check=True, stdout=subprocess.PIPE).stdout)


def time_akrida(akrida: Path, directory: Path, protocol: str, is_upload: bool) -> float:
    host, _, http2 = PROTOCOLS[protocol]
    step = {"post": "/up", "body": {"file": "body"}} if is_upload else {"get": "/body"}
    scenario = {"connection": {"http2": http2}, "load": {"iterations": 1}, "users": {"A": {"tasks": {"t": [step]}}}}
    (directory / "s.json").write_text(json.dumps(scenario))
    command = [str(akrida), "-f", "s.json", "-H", host, "--headless", "--insecure", "--summary-json", "summary.json"]
    subprocess.run(command, cwd=directory, check=True, capture_output=True)
    return float(json.loads((directory / "summary.json").read_text())["totals"]["latency_us"]["max"]) / 1e6


def compare(akrida: Path, directory: Path, protocol: str, is_upload: bool, rounds: int) -> Goal:
    pairs = [
        (time_akrida(akrida, directory, protocol, is_upload), time_curl(directory, protocol, is_upload))
        for _ in range(rounds)
    ]
    ours_s, curls_s = map(statistics.median, zip(*pairs, strict=True))
    ratio = statistics.median(ours / curls for ours, curls in pairs)
    name = f"{protocol}, {'up' if is_upload else 'down'}"
    return Goal(name, f"{ratio:.2f} ({ours_s:.2f} s against {curls_s:.2f} s)", f"≤ {RATIO_MAX}", ratio <= RATIO_MAX)


def run(options: argparse.Namespace) -> int:
    akrida = script.akrida_of(options)
    if not options.in_namespace:
        arguments = [f"--akrida={akrida}", f"--rounds={options.rounds}", "--in-namespace"]
        return subprocess.run(["unshare", "--net", sys.executable, "-B", __file__, *arguments], check=False).returncode
    open_path()
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        directory = Path(name)
        make_certificate(directory)
        (directory / "body").write_bytes(b"x" * BODY_BYTES)
        (directory / "nginx.conf").write_text(CONFIGURATION)
        with Process(["/usr/sbin/nginx", "-p", name, "-c", "nginx.conf", "-e", "stderr"], directory / "log") as nginx:
            await_port(80, nginx)
            goals = [compare(akrida, directory, one, up, options.rounds) for one in PROTOCOLS for up in (False, True)]
    return show_goals("Time of Akrida divided by that of curl", goals)


if __name__ == "__main__":
    parser = script.with_akrida(argparse.ArgumentParser(description=__doc__))
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="rounds (default 3)")
    parser.add_argument("--in-namespace", action="store_true", help=argparse.SUPPRESS)
    sys.exit(script.main(run, parser.parse_args()))
