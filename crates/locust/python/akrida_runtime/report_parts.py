"""The unreported requests of a process, and their form in a report."""

from __future__ import annotations

import contextlib
import gc
import itertools
import math
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from .client.tally import tally

UNCOUNTED_VALUES_MAX = 32


def three_digits(milliseconds: float) -> float:
    """The precision of Akrida's histograms. Locust rounds to two digits, and to whole milliseconds."""
    return round(milliseconds, 2 - math.floor(math.log10(milliseconds))) if milliseconds > 0 else 0


def count_each(values: list[Any]) -> Iterable[tuple[Any, int]]:
    """Values with their counts. Those of a short list may repeat, because a `Counter` would cost more than it saves."""
    return Counter(values).items() if len(values) > UNCOUNTED_VALUES_MAX else zip(values, itertools.repeat(1))


def count_rounded(times: list[float]) -> dict[float, int]:
    counts: dict[float, int] = {}
    for milliseconds, count in count_each(times):
        rounded = three_digits(milliseconds)
        counts[rounded] = counts.get(rounded, 0) + count
    return counts


def count_rounded_us(times_us: list[int]) -> dict[int, int]:
    counts: dict[int, int] = {}
    for microseconds, count in count_each(times_us):
        rounded = round(microseconds, 3 - len(str(microseconds))) if microseconds >= 1000 else max(microseconds, 0)
        counts[rounded] = counts.get(rounded, 0) + count
    return counts


def as_floats(times: list[Any]) -> list[float]:
    """Clients report numbers of any type, and None for no time."""
    return [float(one) for one in times if one is not None]


class Samples:
    """The unreported requests of one name."""

    __slots__ = (
        "content_length",
        "failed_times",
        "failures",
        "first_byte_us",
        "floor_ms",
        "may_fail",
        "rare_us",
        "shapes",
        "times",
    )

    def __init__(self) -> None:
        self.times: list[Any] = []
        self.failed_times: list[Any] = []
        # Of requests on native connections. A tuple for each would keep the garbage collector busy.
        self.first_byte_us: list[int] = []
        # The times that most names never have, by their key in a report.
        self.rare_us: dict[str, list[int]] = {}
        self.shapes: dict[tuple[int, int, str | None], list[int]] = {}
        self.failures = 0
        self.content_length: Any = 0
        # Locust logs a failure right after its request.
        self.may_fail = False
        # A success of the fast path is offered to the sampler above this time.
        self.floor_ms = -1.0

    def add_phases(self, connect_us: int | None, tls_us: int | None, first_byte_us: int | None) -> None:
        if first_byte_us:
            self.first_byte_us.append(first_byte_us)
        if connect_us:
            self.add_time("connect", connect_us)
        if tls_us:
            self.add_time("tls", tls_us)

    def add_corrected(self, microseconds: int) -> None:
        """In the open model: from when the request was due."""
        self.add_time("corrected", microseconds)

    def add_wait(self, response_time_us: int, wait_us: int) -> None:
        """For a request that also waited in Python. The sum is what Locust would have measured."""
        self.add_time("without_waits", response_time_us)
        self.add_time("with_waits", response_time_us + wait_us)

    def add_time(self, key: str, microseconds: int) -> None:
        self.rare_us.setdefault(key, []).append(microseconds)


def phases_of(pending: Samples) -> dict[str, dict[int, int]]:
    phases = {"first_byte": count_rounded_us(pending.first_byte_us)} if pending.first_byte_us else {}
    for key, column in pending.rare_us.items():
        phases[key] = count_rounded_us(column)
    return phases


@contextlib.contextmanager
def without_garbage_collection() -> Iterator[None]:
    """For many objects that die soon. Those that survive a collection bring that of the whole heap nearer."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def take_tally() -> dict[str, Any]:
    paths = [[path, reason, count] for (path, reason), count in tally.paths.items()]
    taken = {
        "akrida_client_paths": [["fast", "", tally.fast], *paths] if tally.fast else paths,
        "akrida_schedule_lag": count_rounded_us(tally.lags_us),
        "akrida_pool_waits": count_rounded_us(tally.pool_waits_us),
        "akrida_not_200": tally.not_200,
        "akrida_response_kinds": [[*kind, count] for kind, count in tally.response_kinds.items()],
        "akrida_interrupted": tally.interrupted,
        "akrida_unanswered": [[*key, count_rounded_us(ages_us)] for key, ages_us in tally.unanswered_us.items()],
        "akrida_cancelled": [[*key, count] for key, count in tally.cancelled.items()],
        "akrida_uncounted": [[str(name), str(method), count] for (name, method), count in tally.uncounted.items()],
        "akrida_generator_errors": dict(tally.generator_errors),
        # Of other clients, each request counts as one.
        **({"akrida_http_exchanges": tally.exchanges} if tally.is_used else {}),
    }
    tally.clear()
    return taken


def entry_of(live: Any, pending: Samples) -> dict[str, Any]:
    """The fields of a `StatsEntry` that has only these requests. A real one costs too much with thousands of names."""
    times, requests, failures = as_floats(pending.times), len(pending.times), pending.failures
    second = int(live.last_request_timestamp or time.time())
    return {
        "name": str(live.name),
        "method": str(live.method),
        "start_time": live.start_time,
        "last_request_timestamp": live.last_request_timestamp,
        "num_requests": requests,
        "num_failures": failures,
        "num_none_requests": requests - len(times),
        "total_response_time": sum(times),
        "min_response_time": min(times) if times else None,
        "max_response_time": max(times) if times else 0,
        "response_times": count_rounded(times),
        "total_content_length": int(pending.content_length),
        "num_reqs_per_sec": {second: requests},
        "num_fail_per_sec": {second: failures} if failures else {},
    }
