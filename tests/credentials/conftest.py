"""Servers made of one function, and local runs against them."""

import contextlib
import json
import os
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from clusters import AKRIDA, ROOT, Cluster
from issuers import Issuer
from servers import Recorder
from sign_on import ROLES


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body, *headers = self.server.answer(self)
        body = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        for name, value in [*headers, ("Content-Length", len(body))]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = respond

    def do_CONNECT(self):
        self.close_connection = True
        self.server.answer(self)

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 1024


@pytest.fixture
def serve():
    """Starts a server, and returns its URL. The function returns a status, a body and headers."""
    with contextlib.ExitStack() as servers:

        def start(answer, tls=None):
            server = servers.enter_context(Server(("127.0.0.1", 0), Handler))
            server.answer = answer
            if tls:
                server.socket = tls.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
            servers.callback(server.shutdown)
            return f"{'https://localhost' if tls else 'http://127.0.0.1'}:{server.server_port}"

        yield start


@pytest.fixture
def akrida(tmp_path):
    def command(*arguments, **variables):
        environment = {"PATH": f"{ROOT}/target/tools/locust/bin:{os.environ['PATH']}", **variables}
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run([AKRIDA, *arguments], cwd=tmp_path, env=environment, text=True, timeout=120, **options)
        print(done.stdout[-3000:])
        assert "panicked" not in done.stdout
        return done

    return command


@pytest.fixture
def run(tmp_path, akrida):
    """Runs steps, with further keys of the scenario. The result has `counts`: requests and failures."""

    def start(url, *steps, users=1, iterations=2, arguments=(), environment=None, **keys):
        load = {"users": users, "spawn_rate": 1000, "iterations_per_user": iterations}
        scenario = {"host": url, "load": load, "users": {"U": {"tasks": {"t": steps}}}, **keys}
        (tmp_path / "s.json").write_text(json.dumps(scenario))
        done = akrida(
            "-f",
            "s.json",
            "--headless",
            "--only-summary",
            "--summary-json",
            "summary.json",
            *arguments,
            **environment or {},
        )
        if done.returncode != 2:
            done.summary = json.loads((tmp_path / "summary.json").read_text())
            done.counts = done.summary["totals"]["requests"], done.summary["totals"]["failures"]
        return done

    return start


@pytest.fixture
def issuer(serve):
    issuer = Issuer(serve)
    yield issuer
    issuer.is_responsive.set()


@pytest.fixture
def cluster(tmp_path, issuer):
    """Not started yet."""
    with contextlib.closing(Recorder()) as target, contextlib.closing(Cluster(tmp_path, target)) as cluster:
        cluster.accounts = {"admin": "operator", **{role: role for role in ROLES}}
        yield cluster
    logs = "".join(log.read_text() for log in tmp_path.glob("*.log"))
    assert "panicked" not in logs and not [token for token in issuer.issued if token.split(".")[1] in logs]
