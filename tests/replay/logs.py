"""Logs that the tests write, and the command that replays them."""

import json
import subprocess

from clusters import AKRIDA, GRACEFUL, WAIT_S


def line(second, path, status=200, method="GET"):
    time = f"14/Mar/2026:09:{second // 60:02}:{second % 60:02} +0100"
    return f'192.0.2.7 - - [{time}] "{method} {path} HTTP/1.1" {status} 512 "-" "Mozilla/5.0"\n'


def orders(seconds, per_s):
    """The text of a log, and its paths."""
    paths = [f"/orders/{at}" for at in range(seconds * per_s)]
    return "".join(line(at // per_s, path) for at, path in enumerate(paths)), paths


def akrida(directory, *arguments, **options):
    """Returns the exit code and all output."""
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "input": ""}
    done = subprocess.run([AKRIDA, *arguments], cwd=directory, timeout=WAIT_S, **streams | options)
    return done.returncode, done.stdout


def run(directory, *arguments, **options):
    """Returns the summary, with the output under `output`."""
    code, output = akrida(directory, *arguments, *GRACEFUL, "--summary-json", "summary.json", **options)
    assert code in (0, 1, 3), output
    return json.loads((directory / "summary.json").read_text()) | {"output": output}
