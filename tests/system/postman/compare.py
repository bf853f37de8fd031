"""Runs a Postman collection in newman and its imported scenario in Akrida, and compares what a mock receives.

usage: compare.py AKRIDA NEWMAN COLLECTION ENVIRONMENT

Both files name the mock as `mock.test`. Prints the differences, and exits with 1 if there are any, or any notes.
"""

import json
import re
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from dataclasses import dataclass
from email.parser import BytesParser
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import zip_longest
from pathlib import Path
from urllib.parse import parse_qsl

# The headers that each client sets by itself, with the beginning of its default value.
CLIENT_HEADERS = {
    "accept": ("*/*",),
    "accept-encoding": ("gzip",),
    "cache-control": ("no-cache",),
    "connection": ("",),
    "content-length": ("",),
    "postman-token": ("",),
    "referer": ("http://127.0.0.1",),
    "user-agent": ("PostmanRuntime", "akrida", "Akrida"),
}
# Values that differ from run to run.
VOLATILE = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3}Z|\b1\d{9}(\d{3})?\b")
ANSWER = {"token": "t+1/=", "done": True, "data": {"id": 7, "a b": "x", "items": [{"id": "first"}, {"id": "last"}]}}
TIMEOUT_S = 300


@dataclass
class Comparison:
    """What both clients sent, whether each passed its tests, and what the import reported."""

    expected: list[str]
    actual: list[str]
    newman_passed: bool
    akrida_passed: bool
    notes: str
    akrida_output: str

    def differences(self) -> list[str]:
        """The requests that are not the same."""
        pairs = zip_longest(self.expected, self.actual)
        return [f"newman: {expected}\nakrida: {actual}" for expected, actual in pairs if expected != actual]


def parse_body(content_type: str, body: bytes) -> object:
    """A body without what may differ: boundaries, the escapes of forms, white space in JSON."""
    if content_type.startswith("multipart/"):
        message = BytesParser().parsebytes(f"Content-Type: {content_type}\r\n\r\n".encode() + body)
        return [(part.items(), str(part.get_payload(decode=True))) for part in message.walk() if part is not message]
    text = body.decode(errors="replace")
    if content_type.startswith("application/x-www-form-urlencoded"):
        return parse_qsl(text, keep_blank_values=True)
    try:
        return json.loads(text, parse_float=lambda digits: f"number {digits}", object_pairs_hook=list)
    except ValueError:
        return text


class Mock(BaseHTTPRequestHandler):
    """Records requests. `/status/N` is answered with that status, and redirects lead to `/moved`."""

    received: list[str]
    answer: object

    def __getattr__(self, name: str) -> Callable[[], None]:
        """Serves every method."""
        if name.startswith("do_"):
            return self.serve
        raise AttributeError(name)

    def log_message(self, *_: object) -> None:
        """Logs nothing."""

    def serve(self) -> None:
        """Records a request and answers it."""
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        values = {name.lower(): ", ".join(self.headers.get_all(name, [])) for name in self.headers}
        headers = sorted(
            (name, re.sub(r"boundary=.*", "boundary", value).strip())
            for name, value in values.items()
            if not value.startswith(CLIENT_HEADERS.get(name, ()))
        )
        request = [self.requestline, headers, parse_body(values.get("content-type", ""), body)]
        self.received.append(VOLATILE.sub("…", json.dumps(request, ensure_ascii=False)))
        status = re.search(r"/status/(\d+)", self.path)
        answer = json.dumps(self.answer).encode()
        self.send_response(int(status[1]) if status else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(answer)))
        self.send_header("Location", "/moved")
        self.send_header("Connection", "close")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(answer)


def compare(akrida: str, newman: str, collection: str, environment: str, answer: object) -> Comparison:
    """Runs both clients against one mock, which answers each request with the same JSON."""
    received: list[str] = []
    server = ThreadingHTTPServer(("127.0.0.1", 0), type("Handler", (Mock,), {"received": received, "answer": answer}))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as directory:

        def run(*command: str) -> subprocess.CompletedProcess[str]:
            return subprocess.run(
                command, cwd=directory, capture_output=True, text=True, timeout=TIMEOUT_S, check=False
            )

        for name, text in [("collection.json", collection), ("environment.json", environment)]:
            Path(directory, name).write_text(text.replace("mock.test", f"127.0.0.1:{server.server_port}"), "utf-8")
        files = ["collection.json", "--environment", "environment.json"]
        reference = run(newman, "run", *files, "--silent")
        expected = received.copy()
        received.clear()
        imported = run(akrida, "import", *files, "--with-secrets")
        Path(directory, "scenario.yml").write_text(imported.stdout, "utf-8")
        ran = run(akrida, "-f", "scenario.yml", "--debug-user")
    server.shutdown()
    output = imported.stdout + ran.stdout + ran.stderr
    return Comparison(expected, received, reference.returncode == 0, ran.returncode == 0, imported.stderr, output)


def main() -> int:
    """Compares the collection that the command line names."""
    akrida, newman, *files = sys.argv[1:]
    collection, environment = (Path(file).read_text("utf-8") for file in files)
    result = compare(akrida, newman, collection, environment, ANSWER)
    problems = result.differences() + result.notes.splitlines()
    if not result.newman_passed:
        problems.append("the collection fails in newman")
    if not result.akrida_passed:
        problems.append(f"the scenario fails:\n{result.akrida_output}")
    sys.stdout.write("\n".join([*problems, f"{len(result.expected)} requests compared\n"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
