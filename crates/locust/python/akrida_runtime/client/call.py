"""One call of `self.client` that stock code carries out, and the clock by which Locust times every call."""

from __future__ import annotations

import time
import types
from typing import Any, Callable, NamedTuple

from gevent import getcurrent

from .link import Connection, Reply, link
from .pools import Pool, Route
from .tally import tally

# Less time in Python is the work of the libraries, and no wait.
WAIT_MIN_US = 20_000
# The first call of its form may import modules.
REFERENCE_WAIT_MIN_US = 500_000


class UseStock(BaseException):
    """Has a request, which no server has processed, sent on Python's own connection. Libraries do not catch it."""

    def __init__(self, reason: str) -> None:
        self.reason = reason


class Replay(NamedTuple):
    """What the fast path has received and cannot handle. Stock code reads it as if it had sent the request."""

    pool: Pool
    connection: Connection
    reply: Reply
    # What was raised in the greenlet while it waited for the reply, such as a `gevent.Timeout`.
    interruption: BaseException | None


class Call:
    # Whether stock code has to do all of it, because the fast path learns from the outcome.
    is_reference = False
    is_stream = False
    # Where stock code has last connected, and how often it has waited for the parent.
    route: Route | None = None
    operations = 0
    # The request that an adapter is passing to a wrapped `urlopen`.
    hop: Any = None

    def __init__(self, reason: str, stock_reason: str | None = None) -> None:
        # Why it is not on the fast path (empty while it is), and why it uses Python's own connections.
        self.reason, self.stock_reason = reason, stock_reason or link.unusable_reason()
        self.began = time.perf_counter()
        # The object that has the session's connections in stock code, and the host and port of the current hop.
        self.owner: Any = None
        self.address: tuple[str, int] | None = None
        # One for each request that the fast path has sent.
        self.replays: list[Replay] = []
        # The first request that stock code has sent.
        self.first: tuple[Route, bytes] | None = None
        self.has_native_hop = False
        self.waited_us = self.connect_us = self.tls_us = self.first_byte_us = 0

    def add(self, reply: Reply, is_first_read: bool = False) -> None:
        if is_first_read:
            self.first_byte_us = reply.first_byte_us and self.waited_us + reply.first_byte_us
        self.has_native_hop = True
        self.waited_us += reply.took_us
        self.connect_us += reply.connect_us
        self.tls_us += reply.tls_us

    def is_native(self) -> bool:
        return self.has_native_hop and self.stock_reason is None

    def elapsed_s(self) -> float:
        return self.waited_us / 1e6 if self.is_native() else time.perf_counter() - self.began

    def drop_replays(self) -> None:
        while self.replays:
            replay = self.replays.pop()
            replay.connection.close()
            replay.pool.release(replay.connection)

    def learn(self, observed: Call, error: BaseException | None) -> None:
        """Called when stock code has carried it out, as `observed`."""

    def run(self, send: Callable[[], Any]) -> Any:
        """Calls stock code, whose hooks find this call by `current_call`."""
        clock = clock_of_greenlet()
        clock.fold()
        outer, reading = clock.call, clock.reading
        clock.call, clock.upcoming, tally.is_used = self, None, True
        try:
            response = send()
        finally:
            clock.call = outer
            self.drop_replays()
        clock.reading, clock.unread = reading, self
        self.learn(self, getattr(response, "__dict__", {}).get("error"))
        if self.is_native():
            tally.paths["transport" if self.reason else "fast", self.reason] += 1
            response.akrida_took_us = self.waited_us
            response.akrida_phases = (self.connect_us or None, self.tls_us or None, self.first_byte_us or None)
            in_python_us = round((time.perf_counter() - self.began) * 1e6) - self.waited_us
            if in_python_us >= (REFERENCE_WAIT_MIN_US if self.is_reference else WAIT_MIN_US):
                response.akrida_in_python_us = in_python_us
        else:
            tally.paths["stock", self.stock_reason or self.reason or "nothing was sent"] += 1
        return response


class Clock:
    """Locust reads it before and after a call. Between the two it advances by the time on the network alone."""

    __slots__ = ("call", "is_stream", "reading", "unread", "upcoming")

    def __init__(self) -> None:
        self.call: Call | None = None
        # The call that Locust's `request` is to carry out, if that is known before.
        self.upcoming: Call | None = None
        # Whether the next call is a stream, which `FastHttpSession.request` does not pass on.
        self.is_stream = False
        self.reading = 0.0
        # The call that has ended since the last reading, or its seconds. Locust may still be reading its body.
        self.unread: Call | float | None = None

    def add_fast_call(self, reply: Reply) -> None:
        if self.unread is not None:
            self.fold()
        self.unread = reply.took_us / 1e6

    def fold(self) -> None:
        unread, self.unread = self.unread, None
        if unread is not None:
            self.reading += unread if isinstance(unread, float) else unread.elapsed_s()


def clock_of_greenlet() -> Clock:
    try:
        clock: Clock = getcurrent().akrida_clock
    except AttributeError:
        clock = getcurrent().akrida_clock = Clock()
    return clock


def current_call() -> Call | None:
    return clock_of_greenlet().call


def read_clock() -> float:
    clock = clock_of_greenlet()
    if clock.unread is None:
        clock.reading = time.perf_counter()
    else:
        clock.fold()
    return clock.reading


def carry_out(call: Call, stock_request: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
    """Calls Locust's `request` for a call that is decided already."""
    clock = clock_of_greenlet()
    clock.upcoming = call
    try:
        return stock_request(*arguments, **options)
    finally:
        clock.upcoming = None
        call.drop_replays()


def hand_over(hop: Call, call: Call, stock_send: Callable[[], Any]) -> Any:
    """Has stock code carry out one hop of a call."""
    call.replays, call.is_reference, call.first, call.operations = hop.replays, hop.is_reference, None, 0
    call.waited_us, call.connect_us, call.tls_us = (
        call.waited_us + hop.waited_us,
        call.connect_us + hop.connect_us,
        call.tls_us + hop.tls_us,
    )
    try:
        response = stock_send()
    except OSError as error:
        hop.learn(call, error)
        raise
    else:
        hop.learn(call, None)
        return response
    finally:
        call.is_reference, call.reason = False, call.reason or hop.reason


def time_module() -> Any:
    """Takes the place of `time` in Locust's two clients."""
    module = types.ModuleType("time")
    vars(module).update(vars(time), perf_counter=read_clock)
    return module


def count_stock_exchange() -> None:
    """Call it when a request has been written to one of Python's own connections."""
    tally.exchanges += current_call() is not None
