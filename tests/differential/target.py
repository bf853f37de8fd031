"""The journal of a run, and the server that records requests in it."""

import json
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


class Journal:
    """The harness's end of what locustfiles/probe.py writes."""

    def __init__(self, path: Path):
        self.path = path
        path.touch()

    def write(self, kind, key, value=None):
        with self.path.open("ab", buffering=0) as file:
            file.write(json.dumps({"pid": None, "kind": kind, "key": key, "value": value}).encode() + b"\n")

    def entries(self):
        return [json.loads(line) for line in self.path.read_bytes().split(b"\n")[:-1]]

    def count(self, key):
        return sum(entry["key"] == key for entry in self.entries())


class Handler(BaseHTTPRequestHandler):
    """Answers 500 if the path has `/bad` in it, and otherwise 200; once the journal has the key in `X-Await`."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def read_body(self):
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b""
        while size := int(self.rfile.readline() or "0", 16):
            body += self.rfile.read(size + 2)[:size]
        self.rfile.readline()
        return body

    def answer(self):
        body = self.read_body().decode()
        details = [body, *(self.headers.get(name) for name in ("Content-Type", "Cookie", "X-Probe"))]
        self.server.journal.write("request", f"{self.command} {self.path}", " ".join(filter(None, details)))
        awaited = self.headers.get("X-Await")
        while awaited and not self.server.journal.count(awaited):
            time.sleep(0.01)
        self.send_response(500 if "/bad" in self.path else 200)
        if self.path == "/login":
            self.send_header("Set-Cookie", "session=1")
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")
        if awaited:
            self.server.journal.write("mark", f"{awaited} answered")

    do_GET = do_POST = do_DELETE = answer

    def handle(self):
        # A user may be killed in the middle of a request.
        with suppress(ConnectionError):
            super().handle()

    def log_message(self, *_):
        pass


class Target(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, journal: Journal):
        super().__init__(("127.0.0.1", 0), Handler)
        self.journal = journal
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
