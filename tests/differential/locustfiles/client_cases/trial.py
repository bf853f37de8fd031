"""Runs one case several times, with its own servers and users."""

import json
import re
from itertools import islice

import gevent
from gevent import socket

from .server import Server, tls_context
from .views import RESPONSES, attempt, describe, flatten, plain


class Trial:
    def __init__(self, case, base, environment):
        self.case, self.base, self.environment = case, base, environment
        self.is_fast = case.client == "fast"
        # Each name in the statistics has this in it.
        self.prefix = f"/{case.id}/"
        self.path = self.prefix + "plain"
        self.routes, self.log, self.servers, self.sockets = {}, [], {}, {}
        self.observed, self.round = {}, {}
        self.user = None
        self.users = []
        # For what the users of a case have in common.
        self.shared = {}

    @property
    def client(self):
        return self.user.client

    @property
    def jar(self):
        return self.client.cookiejar if self.is_fast else self.client.cookies

    def get(self, *replies, **arguments):
        return self.client.get(self.route(*replies) if replies else self.path, **arguments)

    def post(self, *replies, **arguments):
        return self.client.post(self.route(*replies) if replies else self.path, **arguments)

    def route(self, *replies, name=None):
        path = f"{self.prefix}{name or len(self.routes)}"
        self.routes[path] = list(replies)
        return path

    def server(self, name="main", tls=None, tunnel=None, **options):
        if name not in self.servers:
            contexts = [certificate and tls_context(certificate, **options) for certificate in (tls, tunnel)]
            self.servers[name] = Server(self.routes, self.log, *contexts)
        return self.servers[name]

    def closed_port(self):
        if "closed" not in self.sockets:
            self.sockets["closed"] = socket.socket()
            self.sockets["closed"].bind(("127.0.0.1", 0))
        return self.sockets["closed"].getsockname()[1]

    def full_port(self):
        """Connecting to it never ends: its backlog is full."""
        if "full" not in self.sockets:
            self.sockets["full"] = socket.create_server(("127.0.0.1", 0), backlog=0)
            self.sockets["filler"] = socket.create_connection(self.sockets["full"].getsockname())
        return self.sockets["full"].getsockname()[1]

    def until(self, condition):
        while not condition():
            gevent.sleep(0.002)

    def see(self, value):
        self.append("seen", describe(value) if isinstance(value, RESPONSES) else plain(value))

    def append(self, name, value):
        values = self.round.setdefault(name, {})
        values[len(values)] = value

    def on_request(self, arguments):
        # Reading the response here would hide what a lazy one does later.
        self.append("events", plain(arguments | {"response": isinstance(arguments.get("response"), RESPONSES)}))

    def create_user(self, **attributes):
        settings = self.case.settings(self) if self.case.settings else {}
        attributes = {"host": self.server().url, "abstract": True, **settings, **attributes}
        user = type("Client", (self.base,), attributes)(self.environment)
        self.users.append(user)
        user.on_start()
        return user

    def run(self, timeout_s):
        stats = self.environment.stats
        self.first_entry, self.first_error = len(stats.entries), len(stats.errors)
        # Not gevent.Timeout, which FastHttpUser would catch.
        greenlet = gevent.spawn(self.run_rounds)
        greenlet.join(timeout_s)
        if not greenlet.successful():
            self.observed["unfinished"] = plain([greenlet.exception, self.round, self.log])
            greenlet.kill(timeout=timeout_s)
        ports = {server.port: name for name, server in self.servers.items()}
        ports |= {stream.getsockname()[1]: name for name, stream in self.sockets.items()}
        for user in self.users:
            attempt((user.client.client.clientpool if self.is_fast else user.client).close)
        for resource in [*self.servers.values(), *self.sockets.values()]:
            resource.close()
        text = json.dumps(flatten(self.observed))
        for port, name in ports.items():
            text = re.sub(rf"(:|port=|', ){port}\b", rf"\1<{name}>", text)
        return json.loads(text)

    def run_rounds(self):
        """Akrida may treat the first request of a kind differently, and so a connection's first request."""
        self.user = self.create_user()
        self.run_round("1 first", self.case.action)
        self.run_round("2 again", self.case.action)
        self.user = self.create_user()
        self.run_round("3 new connection", self.case.action)
        self.user = self.create_user()
        self.run_round("4 before", lambda t: t.get().status_code)
        self.run_round("5 used connection", self.case.action)
        self.run_round("6 after", lambda t: t.get().content)

    def run_round(self, name, action):
        self.routes.clear()
        self.round = {}
        stats = self.environment.stats
        before = counts(stats.total)
        result = attempt(action, self)
        total = [now - then for now, then in zip(counts(stats.total), before)]
        entries = islice(stats.entries.values(), self.first_entry, None)
        errors = islice(stats.errors.values(), self.first_error, None)
        statistics = {
            "total": total,
            "entries": sorted(([e.method, e.name, *counts(e)] for e in entries), key=repr),
            "errors": sorted((plain([e.method, e.name, e.error, e.occurrences]) for e in errors), key=repr),
        }
        self.observed[name] = self.round | {
            "stats": plain(statistics),
            "result": describe(result) if isinstance(result, RESPONSES) else plain(result),
            "jar": plain(self.jar),
            "received": {number: plain(entry) for number, entry in enumerate(self.log)},
        }
        self.log.clear()


def counts(entry):
    return [entry.num_requests, entry.num_failures, entry.total_content_length, sum(entry.response_times.values())]
