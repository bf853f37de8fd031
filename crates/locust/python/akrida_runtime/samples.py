"""Selects samples and lines of the request log, as `sampler.rs` does. The parent masks them and writes the log."""

from __future__ import annotations

import functools
import itertools
import logging
import math
import random
import re
import time
from typing import Any, Callable, NamedTuple

from gevent import getcurrent
from locust import User
from locust.stats import StatsError

from . import messages, trace_context
from .pairing import pairing
from .snapshots import Snapshot, take_snapshot, to_text

# The same in Rust.
FIRST_FAILURES_MAX = SLOWEST_MAX = 3
KINDS_MAX, KINDS_OF_NAME_MAX = 1000, 16
HELD_BODIES_BYTES_MAX = 4 * 1024 * 1024
# Names whose slowest requests are kept; the same as the most that a run may have.
NAMES_MAX = 5000
# Lines that wait for the next report.
LINES_MAX = 100_000
# So many of the largest fit into one message.
SAMPLES_PER_MESSAGE, LINES_PER_MESSAGE = 50, 100

# A word with a digit, unless it could be a status. The parent finds the exact pattern.
VARYING_WORD = re.compile(r"\b(?![1-5]\d\d\b)\w*\d\w*")

user_numbers = itertools.count()
logger = logging.getLogger("akrida")


class Request(NamedTuple):
    method: str
    name: str
    ended_unix_s: float
    latency_ms: float | None
    content_bytes: int
    error: str | None
    user: int | None
    user_class: str | None


class Candidate(NamedTuple):
    request: Request
    snapshot: Snapshot | None


class Sampler:
    def __init__(self) -> None:
        self.keeps_samples = self.logs_failures = False
        self.log_share = 0.0
        # Its own, so that a locustfile that seeds `random` draws the same numbers with and without a log.
        self.random = random.Random()
        self.lines: list[tuple[object, ...]] = []
        self.dropped_lines = 0
        self.reset()

    def configure(self, settings: dict[str, Any]) -> None:
        self.keeps_samples, self.logs_failures = settings["keeps_samples"], settings["logs_failures"]
        self.log_share = settings["log_share"]
        trace_context.configure(settings["trace_share"])
        pairing.configure(settings["is_paired"])
        self.reset()

    def reset(self) -> None:
        # By name and method: the response time above which a success is of interest.
        self.floors_ms: dict[tuple[Any, Any], float] = {}
        # The same key. Slowest first; those that were sent keep only their time.
        self.slowest: dict[tuple[Any, Any], list[tuple[float, Candidate | None]]] = {}
        self.unsent_names: set[tuple[Any, Any]] = set()
        # By name and method, and then by pattern. None stands for all patterns beyond the limits.
        self.failures: dict[object, dict[str | None, int]] = {}
        self.kinds = 0
        # The size of the pages in `first`, `latest` and `slowest`.
        self.page_bytes = 0
        self.latest: dict[object, Candidate] = {}
        # The first failure with each text, which may quote credentials that the parent must learn from its request.
        self.texts: set[str] = set()
        self.quoting: list[Candidate] = []
        self.first: list[Candidate] = []
        # The same for failures of the fast path, which become candidates only if they are still the latest at a flush.
        self.repeated: dict[Any, tuple[Any, ...]] = {}

    def offer(self, method: Any, name: Any, time_ms: Any, length: Any, error: Any, source: Any, url: Any) -> float:
        """Logs a request and holds it, as far as either is wanted. Returns the floor of its name."""
        key = (name, method)
        try:
            floor_ms = self.floors_ms.get(key, -1.0)
            if error or self.log_share or (time_ms is not None and time_ms > floor_ms):
                floor_ms = self.observe(key, None if time_ms is None else float(time_ms), length, error, source, url)
        except Exception:
            # A `request` event may hold anything, and the locustfile must not notice samples.
            logger.debug("no sample of a request", exc_info=True)
            self.dropped_lines += bool(self.log_share or (error and self.logs_failures))
            return -1.0
        return floor_ms

    def offer_failure(self, method: Any, name: Any, failure: tuple[Any, str], length: int, exchange: Any) -> None:
        """Takes a failure of the fast path that is below the floor of its name."""
        kind = ((name, method), collapse(failure[1]))
        if kind in self.latest and failure[1] in self.texts and not self.logs_failures:
            self.repeated[kind] = (time.time(), length, failure[1], current_user(), exchange)
        else:
            self.offer(method, name, exchange.total.took_us / 1000, length, failure[0], exchange, None)

    def observe(self, key: Any, time_ms: float | None, length: Any, error: Any, source: Any, url: Any) -> float:
        is_logged = (error and self.logs_failures) or (self.log_share and self.random.random() < self.log_share)
        slowest = self.slowest.get(key)
        if slowest is None and self.keeps_samples and len(self.slowest) < NAMES_MAX:
            slowest = self.slowest[key] = []
        is_slow = slowest is not None and time_ms is not None and time_ms > floor_of(slowest)
        if is_logged or is_slow or (error and self.keeps_samples):
            text = to_text(StatsError.parse_error(error)) if error else None
            size = min(max(int(length or 0), 0), 2**63)
            request = Request(to_text(key[1]), to_text(key[0]), time.time(), time_ms, size, text, *current_user())
            candidate = Candidate(request, take_snapshot(source, url, size, bool(error)))
            if is_logged:
                self.log(candidate)
            if text is not None and self.keeps_samples:
                self.hold_failure(key, collapse(text), candidate)
                self.hold_quoting(text, candidate)
            if is_slow and slowest is not None and time_ms is not None:
                replaced = slowest.pop()[1] if len(slowest) == SLOWEST_MAX else None
                held = self.hold(candidate, replaced, HELD_BODIES_BYTES_MAX)
                slowest.insert(sum(known_ms >= time_ms for known_ms, _ in slowest), (time_ms, held))
                self.unsent_names.add(key)
        floor_ms = -1.0 if self.log_share else math.inf if slowest is None else floor_of(slowest)
        if slowest is not None or len(self.floors_ms) < NAMES_MAX:
            self.floors_ms[key] = floor_ms
        return floor_ms

    def hold_failure(self, key: object, pattern: str | None, candidate: Candidate) -> None:
        key = key if key in self.failures or len(self.failures) < KINDS_MAX else None
        counts = self.failures.setdefault(key, {})
        if pattern not in counts:
            has_room = len(counts) < KINDS_OF_NAME_MAX and self.kinds < KINDS_MAX
            pattern, self.kinds = (pattern if has_room else None), self.kinds + has_room
        counts[pattern] = count = counts.get(pattern, 0) + 1
        if count <= FIRST_FAILURES_MAX:
            self.first.append(self.hold(candidate, None, 2 * HELD_BODIES_BYTES_MAX))
        else:
            self.hold_latest((key, pattern), candidate)
            self.repeated.pop((key, pattern), None)

    def hold_quoting(self, text: str, candidate: Candidate) -> None:
        if text not in self.texts and len(self.quoting) < KINDS_MAX:
            if len(self.texts) >= KINDS_MAX:
                self.texts.clear()
            self.texts.add(text)
            self.quoting.append(Candidate(candidate.request, candidate.snapshot and candidate.snapshot.abridge()))

    def hold_latest(self, kind: object, candidate: Candidate) -> None:
        self.latest[kind] = self.hold(candidate, self.latest.get(kind), HELD_BODIES_BYTES_MAX)

    def hold(self, candidate: Candidate, replaced: Candidate | None, bytes_max: int) -> Candidate:
        """The candidate, with only the start of its page if all pages would exceed `bytes_max`."""
        self.page_bytes -= count_page_bytes(replaced)
        if candidate.snapshot and self.page_bytes + count_page_bytes(candidate) > bytes_max:
            candidate = Candidate(candidate.request, candidate.snapshot.abridge())
        self.page_bytes += count_page_bytes(candidate)
        return candidate

    def log(self, candidate: Candidate) -> None:
        request, snapshot = candidate
        if len(self.lines) < LINES_MAX:
            self.lines.append((request, *(snapshot.outline() if snapshot else (None, None, None))))
        else:
            self.dropped_lines += 1

    def flush(self, send: Callable[[str, dict[str, Any]], None]) -> None:
        """Sends everything since the last call. Users may run during `send`, so all of it is taken first."""
        while self.repeated:
            kind, (ended_s, length, text, user, exchange) = self.repeated.popitem()
            known = self.latest[kind].request
            request = Request(known.method, known.name, ended_s, exchange.total.took_us / 1000, length, text, *user)
            self.hold_latest(kind, Candidate(request, take_snapshot(exchange, None, length, True)))
        slow: list[Candidate] = []
        for key in self.unsent_names:
            slow.extend(candidate for _, candidate in self.slowest[key] if candidate)
            self.slowest[key] = [(time_ms, None) for time_ms, _ in self.slowest[key]]
        parts: list[tuple[str, list[Any], int]] = [
            ("quoting", [render(one) for one in self.quoting], SAMPLES_PER_MESSAGE),
            ("failures", [render(one) for one in (*self.first, *self.latest.values())], SAMPLES_PER_MESSAGE),
            ("slowest", [render(one) for one in slow], SAMPLES_PER_MESSAGE),
            ("lines", self.lines, LINES_PER_MESSAGE),
        ]
        dropped, self.dropped_lines, self.page_bytes = self.dropped_lines, 0, 0
        self.first, self.latest, self.lines, self.unsent_names = [], {}, [], set()
        self.quoting = []
        for name, items, count in parts:
            for start in range(0, len(items), count):
                send(messages.SAMPLES, {name: items[start : start + count]})
        if dropped:
            send(messages.SAMPLES, {"dropped_lines": dropped})


@functools.lru_cache(KINDS_MAX)
def collapse(text: str) -> str:
    return VARYING_WORD.sub("*", text)


def count_page_bytes(candidate: Candidate | None) -> int:
    return len(candidate.snapshot.received_body[0]) if candidate and candidate.snapshot else 0


def floor_of(slowest: list[tuple[float, Candidate | None]]) -> float:
    return slowest[-1][0] if len(slowest) == SLOWEST_MAX else -1.0


def render(candidate: Candidate) -> tuple[object, object]:
    try:
        return candidate.request, candidate.snapshot and candidate.snapshot.render()
    except Exception:
        # The locustfile has replaced the headers by something else.
        return candidate.request, None


def current_user() -> tuple[int | None, str | None]:
    """The number and the class of the user whose greenlet this is. Users are numbered as they first appear here."""
    greenlet = getcurrent()
    known: tuple[int | None, str | None] | None = getattr(greenlet, "akrida_user", None)
    if known is None:
        user = next((one for one in getattr(greenlet, "args", ()) if isinstance(one, User)), None)
        known = greenlet.akrida_user = (None, None) if user is None else (next(user_numbers), type(user).__name__)
    return known
