"""Runs the locustfiles of imported/ in Locust, and what `akrida import` makes of them in Akrida, with one user each.

Each file is deterministic and ends with a request to /end. Its import has no notes, so nothing may differ.
"""

from __future__ import annotations

import email
import json
import os
import signal
import subprocess
import sys
import threading
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from oracle import find_expected, retry

FILES = sorted(Path(__file__).with_name("imported").glob("*.py"))
LOCUST = [sys.executable, "-m", "locust"]
AKRIDA = [os.path.abspath(os.environ.get("AKRIDA", ""))]
# Each client has its own values of these.
CLIENT_HEADERS = {"host", "user-agent", "accept-encoding", "connection", "content-length"}
ANSWER = {
    "token": "t-1",
    "id": 7,
    "next": "/a/b?c=d&e=f",
    "items": [{"id": 1}, {"id": 2}],
    "user": {"first name": "Zoë"},
}

pytestmark = [
    pytest.mark.skipif(os.environ.get("AKRIDA") == "locust", reason="Locust imports nothing"),
    pytest.mark.parametrize("file", FILES, ids=lambda file: file.stem),
]


def parse_body(content_type: str, body: bytes) -> Any:
    """A body without what is up to the client: white space of JSON, and the boundary of parts."""
    if content_type == "application/json" and body:
        return json.dumps(json.loads(body))
    if content_type.startswith("multipart/"):
        parts = email.message_from_bytes(f"Content-Type: {content_type}\r\n\r\n".encode() + body).get_payload()
        return [(part["Content-Disposition"], part["Content-Type"], part.get_payload()) for part in parts]
    return body


class Handler(BaseHTTPRequestHandler):
    """Answers with the same JSON, and with the status of a path such as /status/404."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Recorder

    def answer(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items() if name.lower() not in CLIENT_HEADERS}
        body = parse_body(headers.get("content-type", ""), self.rfile.read(int(self.headers["Content-Length"] or 0)))
        headers["content-type"] = headers.get("content-type", "").split("; boundary")[0]
        headers.setdefault("accept", "*/*")
        self.server.requests.append((self.command, self.path, headers, body))
        content = json.dumps(ANSWER).encode()
        self.send_response(int(self.path.split("/")[2]) if self.path.startswith("/status/") else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Location", "/moved")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)
        if self.path == "/end":
            self.server.has_ended.set()

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = answer

    def log_message(self, *_: Any) -> None:
        pass


class Recorder(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.requests: list[tuple[str, str, dict[str, str], Any]] = []
        self.has_ended = threading.Event()
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()


def import_file(file: Path, directory: Path) -> Path:
    scenario = directory / "imported.yml"
    command = [*AKRIDA, "import", file, "-o", scenario, "--python", sys.executable]
    imported = subprocess.run(command, capture_output=True, text=True)
    assert imported.returncode == 0 and f"{file.name}:" not in imported.stderr, imported.stderr
    return scenario


def run(program: list[str], file: Path, directory: Path, wait_s: float) -> dict[str, Any]:
    """The requests of one user, and the number of failures by name."""
    with Recorder() as server:
        options = ["-H", f"http://127.0.0.1:{server.server_port}", "--headless", "-u", "1", "--json", "-s", "60"]
        process = subprocess.Popen([*program, "-f", file, *options], cwd=directory, stdout=subprocess.PIPE)
        has_ended = server.has_ended.wait(wait_s)
        process.send_signal(signal.SIGTERM)
        try:
            output, _ = process.communicate(timeout=wait_s)
        finally:
            process.kill()
            process.wait()
            server.shutdown()
    assert has_ended, f"{program[-1]} sent only {server.requests[:50]}"
    failures = +Counter({entry["name"]: entry["num_failures"] for entry in json.loads(output)})
    return {"requests": server.requests, "failures": failures}


def task_ratios(program: list[str], file: Path, directory: Path) -> dict[str, float]:
    """The share of each task, by its names from the class down."""

    def flatten(tasks: dict[str, Any], path: str) -> dict[str, float]:
        ratios = {}
        for name, task in tasks.items():
            ratios.update(
                flatten(task["tasks"], f"{path}/{name}") if "tasks" in task else {f"{path}/{name}": task["ratio"]}
            )
        return ratios

    output = subprocess.check_output([*program, "-f", file, "--show-task-ratio-json", "-u", "100"], cwd=directory)
    return flatten(json.loads(output)["total"], "")


def test_import_does_what_locust_does(file: Path, tmp_path: Path, pytestconfig: pytest.Config) -> None:
    scenario = import_file(file, tmp_path)
    if file.stem == "weights":
        assert task_ratios(AKRIDA, scenario, tmp_path) == pytest.approx(task_ratios(LOCUST, file, tmp_path))
    else:
        wait_s = pytestconfig.getoption("wait")
        akrida = run(AKRIDA, scenario, tmp_path, wait_s)
        locust = find_expected(lambda _: retry(lambda _: run(LOCUST, file, tmp_path, wait_s)), akrida.__ne__)
        assert akrida == locust
