#!/usr/bin/env python3
"""Installs a wheel of akrida into a new virtual environment outside the checkout, and uses it as a Locust user would.

usage: scripts/check-wheel.py DIRECTORY

DIRECTORY has exactly one wheel. Needs objdump, and an index from which pip can install Locust.
"""

import json
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
import venv
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

GLIBC_MAX = (2, 28)
GLIBC_LIBRARIES = {"libc", "libdl", "libm", "libpthread", "librt", "libutil"}
TIMEOUT_S = 180

LOCUSTFILE = """
import sys

from locust import HttpUser, task


class Visitor(HttpUser):
    @task
    def visit(self):
        for _ in range(3):
            self.client.get("/page", name=sys.prefix)
        self.environment.runner.quit()
"""


class Target(BaseHTTPRequestHandler):
    received = 0

    def do_GET(self) -> None:
        Target.received += 1
        self.send_response(204)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


def expect(holds: object, failure: str) -> None:
    if not holds:
        sys.exit(f"check-wheel: {failure}")


def install(wheel: Path, root: Path) -> Path:
    """Returns a link to the program from outside its environment, as pipx and uv make it."""
    tools = (Path(__file__).parent / "install-test-tools.sh").read_text()
    constraints = root / "constraints.txt"
    constraints.write_text("locust==" + re.findall(r"^readonly LOCUST_VERSION=(.+)$", tools, re.MULTILINE)[0])
    venv.create(root / "venv", with_pip=True, symlinks=True)
    pip = [str(root / "venv/bin/pip"), "install", "--quiet", "--disable-pip-version-check", "--no-compile"]
    subprocess.run([*pip, "--constraint", str(constraints), f"{wheel}[locust]"], check=True)
    (root / "bin").mkdir()
    (root / "bin/akrida").symlink_to(root / "venv/bin/akrida")
    return root / "bin/akrida"


def check_glibc(program: Path) -> None:
    headers = subprocess.check_output(["objdump", "--private-headers", str(program)], text=True)
    newest = max((int(major), int(minor)) for major, minor in re.findall(r"GLIBC_(\d+)\.(\d+)", headers))
    expect(newest <= GLIBC_MAX, f"the program needs glibc {newest}")
    needed = {name for name in re.findall(r"NEEDED\s+([^.\s]+)", headers) if not name.startswith("ld-linux")}
    expect(needed <= GLIBC_LIBRARIES, f"the program needs {sorted(needed - GLIBC_LIBRARIES)}")
    print(f"needs only glibc {newest[0]}.{newest[1]}")


def check_run(program: Path, root: Path, environment: dict[str, str]) -> None:
    target = HTTPServer(("127.0.0.1", 0), Target)
    threading.Thread(target=target.serve_forever, daemon=True).start()
    options = ["--headless", "--only-summary", "--json-file", "stats", "-H", f"http://127.0.0.1:{target.server_port}"]
    subprocess.run([str(program), *options], cwd=root, env=environment, check=True, timeout=TIMEOUT_S)
    counted = [(entry["name"], entry["num_requests"]) for entry in json.loads((root / "stats.json").read_text())]
    expect(counted == [(str(root / "venv"), Target.received)], f"{counted}, but the target got {Target.received}")
    expect(Target.received >= 3, f"the target got {Target.received} requests")
    print("runs a locustfile with the Locust of its environment")


def check_module(root: Path) -> None:
    code = "import akrida, os; akrida.data('a.csv'); assert 'py.typed' in os.listdir(akrida.__path__[0])"
    subprocess.run([str(root / "venv/bin/python"), "-c", code], cwd=root, check=True)
    print("has the typed module akrida")


def get(url: str) -> tuple[str, str]:
    """The content type and the body."""
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=TIMEOUT_S) as response:
        return response.headers.get_content_type(), response.read().decode()


def check_ui(program: Path, root: Path, environment: dict[str, str]) -> None:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = [str(program), "--web-host", "127.0.0.1", "--web-port", str(port)]
    url, deadline = f"http://127.0.0.1:{port}/", time.monotonic() + TIMEOUT_S
    with subprocess.Popen(command, cwd=root, env=environment) as master:
        try:
            while True:
                try:
                    _, page = get(url)
                    break
                except OSError as error:
                    expect(master.poll() is None and time.monotonic() < deadline, f"{url}: {error}")
                    time.sleep(0.1)
            scripts = re.findall(r'<script[^>]* src="\.?/?([^"]+)"', page)
            expect(scripts, f"{url} is not the web UI:\n{page}")
            for script in scripts:
                kind, code = get(url + script)
                expect("javascript" in kind and code, f"{script} is {kind}, {len(code)} characters")
        finally:
            master.terminate()
    print("serves the web UI")


def main() -> None:
    wheels = list(Path(sys.argv[1]).resolve().glob("*.whl")) if len(sys.argv) == 2 else []
    expect(len(wheels) == 1, f"found {len(wheels)} wheels\n{__doc__}")
    expect("-py3-none-manylinux_{}_{}_".format(*GLIBC_MAX) in wheels[0].name, f"{wheels[0].name} has another tag")
    with tempfile.TemporaryDirectory(prefix="akrida-wheel-") as directory:
        root = Path(directory).resolve()
        program = install(wheels[0], root)
        check_module(root)
        (root / "locustfile.py").write_text(LOCUSTFILE)
        # Nothing is activated, and the search path has no Python.
        environment = {"HOME": str(root), "PATH": str(program.parent)}
        check_glibc(program)
        check_run(program, root, environment)
        check_ui(program, root, environment)


if __name__ == "__main__":
    main()
