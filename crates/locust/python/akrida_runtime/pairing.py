"""What a process does only in a paired run: it lists the servers that it connects to, and staggers its users."""

from __future__ import annotations

import random
import sys
from typing import Any, Callable

from gevent.resolver.thread import Resolver
from locust.user.task import LOCUST_STATE_RUNNING, DefaultTaskSet

from .client.link import Connection, Server
from .client.tally import tally
from .locust_private import get_state
from .patching import frames, wrap
from .users import sleep_between_tasks

# `STAGGER_MAX` and `DESTINATIONS_MAX` in Rust are the same.
STAGGER_MAX_S = 0.1
DESTINATIONS_MAX = 32


class Pairing:
    def __init__(self) -> None:
        self.is_paired = self.is_installed = self.is_reported = False
        # Arrivals are staggered already.
        self.has_arrivals = False
        self.destinations: set[str] = set()

    def configure(self, is_paired: bool) -> None:
        """Called before the file is loaded, and before each run."""
        if self.is_reported:
            self.destinations.clear()
        self.is_paired, self.is_reported, self.has_arrivals = is_paired, False, False
        tally.is_paired = is_paired
        if is_paired and not self.is_installed:
            self.is_installed = True
            wrap(Connection, "__init__", self.note_connection)
            wrap(Resolver, "getaddrinfo", self.note_lookup)
            wrap(DefaultTaskSet, "on_start", self.stagger)

    def report(self) -> dict[str, list[str]]:
        self.is_reported = True
        return {"akrida_destinations": list(self.destinations)} if self.is_paired else {}

    def note(self, host: str | bytes | None, port: object) -> None:
        name = (host.decode("latin-1") if isinstance(host, bytes) else host or "").lower().strip("[]")
        if name and port and len(self.destinations) < DESTINATIONS_MAX:
            self.destinations.add(f"[{name}]:{port}" if ":" in name else f"{name}:{port}")

    def note_connection(self, create: Callable[..., None], connection: Connection, server: Server, tls: Any) -> None:
        self.note(server.host, server.port)
        create(connection, server, tls)

    def note_lookup(
        self, look_up: Callable[..., Any], resolver: Any, host: Any, port: Any, *more: Any, **keys: Any
    ) -> Any:
        # A worker looks up its master, too.
        if not any(frame.f_globals.get("__name__") == "locust.rpc.zmqrpc" for frame in frames(sys._getframe())):
            self.note(host, port)
        return look_up(resolver, host, port, *more, **keys)

    def stagger(self, on_start: Callable[[Any], None], task_set: Any) -> None:
        """Paced users of both sides would send in step, and on a shared machine the second would always be slower."""
        user = task_set.user
        if self.is_paired and not self.has_arrivals and get_state(user) == LOCUST_STATE_RUNNING:
            # The file may have seeded the module's own generator.
            sleep_between_tasks(user, random.SystemRandom().uniform(0, STAGGER_MAX_S))
        on_start(task_set)


pairing = Pairing()
