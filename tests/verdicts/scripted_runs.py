"""Runs small tests against a target whose responses a function decides."""

import contextlib
import http.server
import threading
import time

LENIENT = "validity: { degraded_lag: 30s, invalid_lag: 60s, accept: [cpu] }\n"
OK = (200, {}, "ok")
VISIT = 'self.client.get("/")'


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.path == "/events":
            return self.send_events()
        status, headers, body = self.server.answer(self.path)
        head = "".join(f"{name}: {value}\r\n" for name, value in {**headers, "Content-Length": len(body)}.items())
        self.wfile.write(f"HTTP/1.1 {status} X\r\n{head}\r\n{body}".encode())

    def send_events(self):
        """For so many tenths of a second, and then no more."""
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n")
        for _ in range(self.server.answer(self.path)):
            self.wfile.write(b"9\r\ndata: a\n\n\r\n")
            time.sleep(0.1)
        with contextlib.suppress(OSError):
            self.rfile.read()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serve(answer):
    """`answer` gets a path, and returns a status, headers and a body."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.answer, server.url = answer, f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def run(place, directory, answer, text, *arguments):
    """Returns the messages of the gaps by their code, and the line of the load. A busy machine is no gap."""
    with serve(answer) as target:
        checks = place.run(directory, target, text, "--threshold", "fail_ratio < 50%", *arguments)["verdict"]["checks"]
    gaps = {check["code"]: check["message"] for check in checks if check["status"] in ("gap", "failed")}
    return gaps, next(check["message"] for check in checks if check["code"] == "load_delivered")


def locustfile(task, on_start="pass", wait="constant(0.05)", base="HttpUser"):
    return f"""
import itertools, queue, time, gevent
from locust import *
from locust.exception import StopUser
numbers = itertools.count()
class Member({base}):
    wait_time = {wait}
    def on_start(self):
        self.number, self.visits = next(numbers), 0
        {on_start}
    def on_stop(self):
        self.client.get("/logout")
    @task
    def visit(self):
        self.visits += 1
        {task}
"""
