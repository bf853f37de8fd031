"""The connections of one session. The fast and the transport path share them."""

from __future__ import annotations

import functools
import math
from time import perf_counter
from typing import Any

from gevent.event import Event

from .link import NO_TIMEOUT, Connection, Server
from .patches import watch_sockets
from .tally import tally
from .tls import PoolTls

ROUTES_MAX = 4096

patches = watch_sockets()


class Route:
    """Where and how stock code would connect. `route_to` makes equal ones identical, which are quick to look up."""

    def __init__(
        self,
        server: Server,
        idle_max: int,
        busy_max: float = math.inf,
        timeouts_s: tuple[float, float] = (NO_TIMEOUT, NO_TIMEOUT),
    ) -> None:
        self.server, self.idle_max, self.busy_max, self.timeouts_s = server, idle_max, busy_max, timeouts_s


route_to = functools.lru_cache(maxsize=ROUTES_MAX)(Route)


class Pool:
    __slots__ = ("free", "has_free", "idle", "route", "tls")

    def __init__(self, route: Route, tls: PoolTls | None = None) -> None:
        self.route, self.free, self.tls = route, route.busy_max, tls
        self.idle: list[Connection] = []
        self.has_free: Any = None

    def find_obstacle(self) -> str | None:
        """Why it cannot create a connection now. Call it before `acquire`, unless one is idle."""
        return patches.reason() or (self.tls.find_obstacle() if self.tls else None)

    def await_free(self) -> int:
        """Returns the microseconds that it took. They are response time, as in Locust, and are also reported apart."""
        began = perf_counter()
        while self.free <= 0:
            self.has_free = self.has_free or Event()
            self.has_free.clear()
            self.has_free.wait()
        waited_us = round((perf_counter() - began) * 1e6)
        tally.pool_waits_us.append(waited_us)
        return waited_us

    def acquire(self) -> Connection:
        """Call it while one is free."""
        self.free -= 1
        return self.idle.pop() if self.idle else Connection(self.route.server, self.tls)

    def release(self, connection: Connection) -> None:
        if len(self.idle) >= self.route.idle_max:
            connection.close()
        elif not connection.is_closed:
            self.idle.append(connection)
        self.free += 1
        if self.has_free is not None:
            self.has_free.set()


def pool_of(owner: Any, route: Route) -> Pool:
    """`owner` is the object that has the connections in stock code."""
    try:
        pool: Pool = owner.akrida_pools[route]
    except (AttributeError, KeyError):
        tls = PoolTls(route.server, owner) if route.server.tls else None
        pool = vars(owner).setdefault("akrida_pools", {})[route] = Pool(route, tls)
    return pool


def close_pools(owner: Any) -> None:
    for pool in owner.__dict__.pop("akrida_pools", {}).values():
        while pool.idle:
            pool.idle.pop().close()


def seconds(timeout: object) -> float:
    """A timeout of Python's sockets as the link takes it."""
    return float(timeout) if isinstance(timeout, (int, float)) else NO_TIMEOUT
