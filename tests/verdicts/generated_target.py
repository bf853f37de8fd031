"""A target that behaves as a draw says, and logs each request."""

import contextlib
import dataclasses
import http.server
import threading
import time
from typing import Optional

from generated_draws import STEPS

FLAKY_PERIOD = 30
TICK_S = 0.05
FORM = b"<html><title>Sign in</title><form method=post><input name=user><input name=password></form></html>"
JSON, HTML = {"Content-Type": "application/json"}, {"Content-Type": "text/html"}
CHANGED = {
    "redirect": (302, {"Location": "/signin?next=/"}, b""),
    "page": (200, HTML, FORM),
    "lockout": (403, JSON, b"{}"),
    "empty queue": (200, JSON, b"[]"),
}


@dataclasses.dataclass
class Request:
    """Times are seconds since the first request of a user. An unanswered request ends when its client leaves."""

    name: str
    user: str
    at: float
    ended: Optional[float] = None
    status: Optional[int] = None
    # Whether it got something else than what it asked for.
    is_diverted: bool = False


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        # The client may leave at any time.
        with contextlib.suppress(OSError):
            super().handle()

    def do_GET(self):
        target = self.server
        request = target.record(self.path[1:].partition("?")[0], self.headers.get("X-User", ""))
        status = target.status_of(request, self.headers)
        try:
            if status is None:
                self.close_connection = True
                self.rfile.read()
                return
            time.sleep(target.draw.delay_s(request.name))
            status, headers, body = target.answer(request, status)
            self.send_response(status)
            for header in headers.items():
                self.send_header(*header)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            request.status = status
            self.wfile.write(body)
        finally:
            request.ended = target.now()

    do_POST = do_GET

    def log_message(self, *_):
        pass


class Target(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, draw):
        super().__init__(("127.0.0.1", 0), Handler)
        self.draw, self.url = draw, f"http://127.0.0.1:{self.server_port}"
        self.log, self.lock, self.first_at, self.buys = [], threading.Lock(), None, 0
        self.longest_stall_s, self.is_closed, self.users = 0, False, {}
        threading.Thread(target=self.serve_forever, daemon=True).start()
        threading.Thread(target=self.measure_stalls, daemon=True).start()

    def __exit__(self, *_):
        self.is_closed = True
        self.shutdown()
        self.server_close()

    def now(self):
        return 0 if self.first_at is None else time.monotonic() - self.first_at

    def measure_stalls(self):
        """A machine that keeps this thread waiting does the same to the generator."""
        while not self.is_closed:
            before = self.now()
            time.sleep(TICK_S)
            self.longest_stall_s = max(self.longest_stall_s, self.now() - before - TICK_S)

    def record(self, name, user):
        with self.lock:
            if self.first_at is None and name != "setup":
                self.first_at = time.monotonic()
            self.users.setdefault(user, len(self.users))
            self.log.append(Request(name, user, self.now()))
            return self.log[-1]

    def answer(self, request, status):
        """The status, headers and body."""
        draw = self.draw
        if (request.name, status) == ("login", 200):
            return status, {**JSON, "Set-Cookie": "session=valid"}, b'{"token": "valid-token"}'
        if request.name == "signin":
            return 200, HTML, FORM
        if draw.change == "growth":
            return status, JSON, b'{"items": "%b"}' % (b"x" * len(self.log) * len(request.name))
        is_due = request.at >= draw.change_from_share * draw.run_s and request.name in STEPS
        if draw.change in CHANGED and is_due and self.users[request.user] % draw.change_for_one_in == 0:
            request.is_diverted = draw.change in ("redirect", "page")
            return CHANGED[draw.change]
        return status, JSON, b"{}"

    def status_of(self, request, headers):
        """None is no answer."""
        draw = self.draw
        if request.name in ("setup", "login"):
            return 401 if (request.name, draw.behaviour) == ("login", "rejects logins") else 200
        # Without a cookie, a visitor is served as a guest.
        if draw.login == "token" and headers.get("Authorization") != "Bearer valid-token":
            return 401
        if not draw.affects(request.name) or request.at < draw.behaviour_from_share * draw.run_s:
            return 200
        if draw.behaviour == "flaky":
            with self.lock:
                self.buys += 1
                return 200 if self.buys % FLAKY_PERIOD else 500
        return {"fails": 500, "hangs": None}.get(draw.behaviour, 200)
