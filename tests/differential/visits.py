"""A locustfile with one task, and a target that records the paths that it is asked for."""

import contextlib
import json
import socket
import time
from threading import Thread

import pytest
from execution import VIRTUAL_ENVIRONMENTS
from projects import run

LOAD = "-u 2 -r 100 -t 2"
WORKERS = "--processes 2"
STOCK_CLIENT = "--locust-client stock"
OLDEST_LOCUST = f"--python {VIRTUAL_ENVIRONMENTS['oldest']}/bin/python"
OLDEST_PYTHON = f"--python {VIRTUAL_ENVIRONMENTS['oldest_python']}/bin/python"
VISITOR = """
import asyncio, contextlib, gevent, sys, threading

class Visitor({user}):
    wait_time = constant(0.1)

    @task
    def visit(self):
        self.client.get("/")
        {action}
"""


def extended(*values):
    return pytest.param(*values, marks=pytest.mark.extended)


class Target:
    """Never answers `/hang`, never ends the body of `/stream`, sends `/events` forever, and fails `/broken`."""

    def __init__(self):
        self.listener, self.paths = socket.create_server(("127.0.0.1", 0)), []
        self.host = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()

    def serve(self, connection):
        with connection, contextlib.suppress(OSError):
            for line in connection.makefile("rb"):
                if line.startswith(b"GET "):
                    self.paths.append(path := line.split()[1].decode())
                elif line == b"\r\n" and path == "/events":
                    connection.sendall(b"HTTP/1.1 200 A\r\n\r\n")
                    while True:
                        connection.sendall(b"data: 1\n\n")
                        time.sleep(0.05)
                elif line == b"\r\n" and path != "/hang":
                    status, length = 500 if path == "/broken" else 200, 2 + (path == "/stream")
                    connection.sendall(b"HTTP/1.1 %d A\r\nContent-Length: %d\r\n\r\nok" % (status, length))


def serve():
    made = Target()
    with made.listener:
        yield made
        made.listener.shutdown(socket.SHUT_RDWR)


def visit(project, target, action, more="", user="HttpUser", load=LOAD):
    """Returns the exit code, the log and the number of requests in the summary."""
    line = f"{load} {more} -H {target.host} --summary-json summary.json"
    exit_code, log = run(project, "akrida", VISITOR.format(user=user, action=action), line)
    return exit_code, log, json.loads((project.directory / "summary.json").read_text())["totals"]["requests"]
