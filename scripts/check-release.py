#!/usr/bin/env python3
"""Installs the wheels, archives and Debian packages of a release outside the checkout, and uses each.

usage: scripts/check-release.py DIRECTORY [PLATFORM...]

Checks the platforms that are named, or else all in DIRECTORY, and ends with a list of what ran and what could not.
Debian packages are unpacked, which needs no root. Needs an index from which pip can install Locust, and for Linux
objdump, dpkg-deb, and qemu-user for another architecture.
"""

import filecmp
import hashlib
import json
import re
import subprocess
import sys
import tempfile
import threading
import venv
import zipfile
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from programs import HOST_PLATFORM, SCENARIO, TIMEOUT_S, expect, find_command, find_free_ports, get, start, wait_for

# The tag of each platform's wheel, and its architecture in Debian.
PLATFORMS = {
    "x86_64-linux": ("manylinux_2_28_x86_64", "amd64"),
    "aarch64-linux": ("manylinux_2_28_aarch64", "arm64"),
    "aarch64-macos": ("macosx_11_0_arm64", None),
}
GLIBC_MAX = (2, 28)
GLIBC_LIBRARIES = {"libc", "libdl", "libm", "libpthread", "librt", "libutil"}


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


def run_pip(root: Path, *arguments: str | Path) -> None:
    pip = [root / "venv/bin/pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile"]
    subprocess.run([*map(str, pip), *arguments], check=True)


def install_locust(root: Path, wheel: Path | None) -> None:
    """Makes a virtual environment. The wheel of this machine brings Locust there itself."""
    tools = (Path(__file__).parent / "install-test-tools.sh").read_text()
    constraints = root / "constraints.txt"
    constraints.write_text("locust==" + re.findall(r"^readonly LOCUST_VERSION=(.+)$", tools, re.MULTILINE)[0])
    venv.create(root / "venv", with_pip=True, symlinks=True)
    run_pip(root, "--constraint", constraints, f"{wheel}[locust]" if wheel else "locust")


def install_wheel(wheel: Path, platform: str, root: Path) -> Path:
    with zipfile.ZipFile(wheel) as contents:
        names = {Path(name).name for name in contents.namelist()}
    expect({"LICENSE-MIT", "LICENSE-APACHE", "LICENSE-THIRD-PARTY"} <= names, f"{wheel.name} lacks a licence")
    if platform != HOST_PLATFORM:
        install_locust(root, None)
        run_pip(root, "--platform", PLATFORMS[platform][0], "--no-deps", "--target", root / "wheel", wheel)
        return root / "wheel/bin/akrida"
    install_locust(root, wheel)
    check_module(root)
    # A link from outside the environment, as pipx and uv make it.
    (root / "akrida").symlink_to(root / "venv/bin/akrida")
    return root / "akrida"


def unpack(file: Path, root: Path) -> Path:
    """Returns the program of an archive or a Debian package."""
    if file.suffix == ".deb":
        subprocess.run(["dpkg-deb", "--extract", file, root / "deb"], check=True)
        program, documents = root / "deb/usr/bin/akrida", root / "deb/usr/share/doc/akrida"
    else:
        subprocess.run(["tar", "-C", root, "-xzf", file], check=True)
        documents = root / file.name.removesuffix(".tar.gz")
        program = documents / "akrida"
    for name in ("LICENSE-MIT", "LICENSE-APACHE", "THIRD-PARTY-LICENSES"):
        expect((documents / name).is_file(), f"{file.name} lacks {name}")
    return program


def check_sum(file: Path) -> None:
    line = f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}"
    expect(line in (file.parent / "SHA256SUMS").read_text().splitlines(), f"SHA256SUMS lacks the line {line}")


def check_glibc(program: Path) -> None:
    headers = subprocess.check_output(["objdump", "--private-headers", str(program)], text=True)
    newest = max((int(major), int(minor)) for major, minor in re.findall(r"GLIBC_(\d+)\.(\d+)", headers))
    expect(newest <= GLIBC_MAX, f"the program needs glibc {newest}")
    needed = {name for name in re.findall(r"NEEDED\s+([^.\s]+)", headers) if not name.startswith("ld-linux")}
    expect(needed <= GLIBC_LIBRARIES, f"the program needs {sorted(needed - GLIBC_LIBRARIES)}")
    print(f"needs only glibc {newest[0]}.{newest[1]}")


def check_run(command: list[str], name: str, root: Path) -> None:
    """Expects requests of this name, and as many as the target received."""
    Target.received = 0
    with HTTPServer(("127.0.0.1", 0), Target) as target:
        threading.Thread(target=target.serve_forever, daemon=True).start()
        options = ["--headless", "--json-file", "stats", "-H", f"http://127.0.0.1:{target.server_port}"]
        with start([*command, *options], root, root / "run.log") as process:
            expect(process.wait(TIMEOUT_S) == 0, f"{command} failed")
        target.shutdown()
    counted = [(entry["name"], entry["num_requests"]) for entry in json.loads((root / "stats.json").read_text())]
    (root / "stats.json").unlink()
    expect(counted == [(name, Target.received)], f"{counted}, but the target got {Target.received}")
    expect(Target.received > 0, "the target got no requests")


def check_module(root: Path) -> None:
    code = "import akrida, os; akrida.data('a.csv'); assert 'py.typed' in os.listdir(akrida.__path__[0])"
    subprocess.run([str(root / "venv/bin/python"), "-c", code], cwd=root, check=True)
    print("has the typed module akrida")


def check_ui(command: list[str], root: Path) -> None:
    (port,) = find_free_ports(1)
    url = f"http://127.0.0.1:{port}/"
    with start([*command, "--web-host", "127.0.0.1", "--web-port", str(port)], root, root / "ui.log") as master:
        _, page = wait_for(lambda: get(url), url, [master])
        scripts = re.findall(r'<script[^>]* src="\.?/?([^"]+)"', page)
        expect(scripts, f"{url} is not the web UI:\n{page}")
        for script in scripts:
            kind, code = get(url + script)
            expect("javascript" in kind and code, f"{script} is {kind}, {len(code)} characters")
    print("serves the web UI")


def check_platform(directory: Path, platform: str, root: Path) -> list[str]:
    """Returns a line for each file."""
    tag, architecture = PLATFORMS[platform]
    wheels, archives = list(directory.glob(f"*-py3-none-{tag}.whl")), list(directory.glob(f"*-{platform}.tar.gz"))
    expect(len(wheels) == len(archives) == 1, f"{platform} needs one wheel and one archive: {wheels + archives}")
    files = [*wheels, *archives, *directory.glob(f"*_{architecture}.deb")]
    for file in files:
        check_sum(file)
    runner = find_command(platform)
    if runner is None:
        return [f"NOT RUN: {file.name} cannot run on this machine" for file in files]

    programs = [install_wheel(files[0], platform, root), *(unpack(file, root) for file in files[1:])]
    if architecture:
        check_glibc(programs[0])
    (root / "locustfile.py").write_text(LOCUSTFILE)
    (root / "visit.yml").write_text(SCENARIO)
    for file, program in zip(files, programs):
        expect(filecmp.cmp(program, programs[0], shallow=False), f"{file.name} has another program than the wheel")
        command = [*runner, str(program)]
        check_run([*command, "-f", "visit.yml", "-t", "1s", "--stop-timeout", "60s"], "/", root)
        # An installed wheel finds the Locust of its environment.
        python = [] if program.is_symlink() else ["--python", str(root / "venv")]
        check_run([*command, *python], str(root / "venv"), root)
    check_ui([*runner, str(programs[0]), "-f", "visit.yml"], root)
    how = f" under {Path(runner[0]).name}" if runner else ""
    return [f"ran a scenario and a locustfile{how}: {file.name}" for file in files]


def main() -> None:
    expect(len(sys.argv) > 1 and set(sys.argv[2:]) <= set(PLATFORMS), str(__doc__))
    directory = Path(sys.argv[1]).resolve()
    platforms = sys.argv[2:] or [platform for platform in PLATFORMS if any(directory.glob(f"*-{platform}.tar.gz"))]
    expect(platforms, f"{directory} has no release")
    lines = []
    for platform in platforms:
        with tempfile.TemporaryDirectory(prefix="akrida-release-") as root:
            lines += check_platform(directory, platform, Path(root).resolve())
    print(*lines, sep="\n")
    is_skipped = any(line.startswith("NOT RUN") for line in lines)
    expect(not (sys.argv[2:] and is_skipped), "a platform that was named cannot run here")


if __name__ == "__main__":
    main()
