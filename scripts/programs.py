"""Runs builds of akrida for the checks of a release, also those for another architecture."""

import platform
import shutil
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import TypeVar

HOST_PLATFORM = platform.machine().replace("arm64", "aarch64") + "-" + sys.platform.replace("darwin", "macos")
TIMEOUT_S = 300

SCENARIO = """
users:
  Visitor:
    wait_time: 100ms
    tasks:
      visit:
        - get: /
"""

T = TypeVar("T")


def expect(holds: object, failure: str) -> None:
    if not holds:
        sys.exit(f"{Path(sys.argv[0]).stem}: {failure}")


def find_command(wanted: str) -> list[str] | None:
    """What goes before a program of this platform, or None if it cannot run here."""
    if wanted == HOST_PLATFORM:
        return []
    if not (wanted.endswith("-linux") and HOST_PLATFORM.endswith("-linux")):
        return None
    qemu = shutil.which("qemu-" + wanted.removesuffix("-linux"))
    return [qemu, "-L", f"/usr/{wanted}-gnu"] if qemu else None


def find_free_ports(count: int) -> list[int]:
    with ExitStack() as servers:
        return [servers.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def get(url: str) -> tuple[str, str]:
    """The content type and the body."""
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=TIMEOUT_S) as response:
        return response.headers.get_content_type(), response.read().decode()


@contextmanager
def start(command: list[str], root: Path, log: Path) -> Iterator["subprocess.Popen[bytes]"]:
    """Kills the process at the end, and after a failure shows its log. The search path has no Python."""
    environment = {"HOME": str(root), "PATH": str(root)}
    with log.open("wb") as output:
        process = subprocess.Popen(
            command, cwd=root, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
    try:
        yield process
    except BaseException:
        print(f"--- {log.name}\n{log.read_text(errors='replace')}", file=sys.stderr)
        raise
    finally:
        process.kill()
        process.wait()


def wait_for(read: Callable[[], T | None], what: str, processes: list["subprocess.Popen[bytes]"]) -> T:
    """The first result that is neither None nor an OSError, as long as these processes live."""
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        try:
            if (result := read()) is not None:
                return result
        except OSError:
            pass
        expect(all(process.poll() is None for process in processes), f"a process has ended, waiting for {what}")
        expect(time.monotonic() < deadline, f"waited {TIMEOUT_S} s for {what}")
        time.sleep(0.1)
