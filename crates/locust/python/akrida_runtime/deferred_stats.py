"""Adds requests to Locust's statistics in bulk, just before anything looks at them.

An object with deferred requests has a subclass for its class, whose first access adds them and restores the class.
"""

from __future__ import annotations

import time
from collections import Counter
from typing import Any

from locust import stats

STATS_MODULE = vars(stats)
STOCK_BUCKET = STATS_MODULE.get("bucket_response_time")
set_attribute = object.__setattr__


class Failures:
    """The deferred failures of one name that have the same text."""

    __slots__ = ("count", "key", "last_s", "live", "reported")

    def __init__(self, key: str, live: Any, reported: Any) -> None:
        self.key, self.live, self.reported, self.count, self.last_s = key, live, reported, 0, 0.0
        intercept(live)


class Batch:
    """The deferred requests of one name. They are all of one second, of which Locust has logged the first."""

    __slots__ = ("ends_s", "entries", "failures", "last_s", "length", "pending", "start")

    def __init__(self, entries: tuple[Any, ...], pending: Any, now_s: float) -> None:
        """`pending` are the name's unreported requests, which get the times at once."""
        self.entries, self.pending, self.start = entries, pending, len(pending.times)
        self.last_s, self.ends_s, self.length = now_s, int(now_s) + 1.0, 0
        self.failures: dict[str, Failures] = {}
        for entry in entries:
            intercept(entry)

    def apply(self) -> None:
        times, failed = self.pending.times[self.start :], sum(one.count for one in self.failures.values())
        if times:
            add_requests(self.entries, times, self.length, failed, self.last_s)
        self.pending.content_length += self.length
        self.pending.failures += failed
        for failures in self.failures.values():
            for error in (failures.live, failures.reported) if failures.count else ():
                add_occurrences(error, failures.count, failures.last_s)


# By name and method. That of None is for the total alone: it has the requests that their own entries have logged.
batches: dict[tuple[Any, Any] | None, Batch] = {}
intercepted: list[Any] = []


def make_interceptor(stock: type) -> type:
    def get(instance: object, name: str) -> Any:
        flush()
        return object.__getattribute__(instance, name)

    def assign(instance: object, name: str, value: object) -> None:
        flush()
        set_attribute(instance, name, value)

    return type(stock.__name__, (stock,), {"__slots__": (), "__getattribute__": get, "__setattr__": assign})


INTERCEPTORS: dict[type, type] = {stock: make_interceptor(stock) for stock in (stats.StatsEntry, stats.StatsError)}
KNOWN_TYPES = frozenset((*INTERCEPTORS, *INTERCEPTORS.values()))


def intercept(instance: Any) -> None:
    if type(instance) in INTERCEPTORS:
        instance.__class__ = INTERCEPTORS[type(instance)]
        intercepted.append(instance)


def has_logged_in(entry: Any, now_s: float) -> bool:
    """Whether Locust has done what it does once in a second. Asking adds nothing."""
    return type(entry) in KNOWN_TYPES and int(object.__getattribute__(entry, "last_request_timestamp") or 0) == int(
        now_s
    )


def flush() -> None:
    while intercepted:
        instance = intercepted.pop()
        set_attribute(instance, "__class__", type(instance).__base__)
    while batches:
        batches.popitem()[1].apply()


def add_requests(entries: tuple[Any, ...], times: list[float], length: int, failed: int, last_s: float) -> None:
    least, most, total, second = min(times), max(times), sum(times), int(last_s)
    bucket = STATS_MODULE.get("bucket_response_time")
    buckets = Counter(map(round if most < 100 and bucket is STOCK_BUCKET else bucket or round_as_locust, times))
    for entry in entries:
        entry.num_requests += len(times)
        entry.num_reqs_per_sec[second] = entry.num_reqs_per_sec.get(second, 0) + len(times)
        entry.last_request_timestamp = max(entry.last_request_timestamp, last_s)
        entry.total_response_time += total
        entry.total_content_length += length
        entry.min_response_time = least if entry.min_response_time is None else min(entry.min_response_time, least)
        entry.max_response_time = max(entry.max_response_time, most)
        counts = entry.response_times
        for rounded, count in buckets.items():
            counts[rounded] = counts.get(rounded, 0) + count
        if failed:
            entry.num_failures += failed
            entry.num_fail_per_sec[second] = entry.num_fail_per_sec.get(second, 0) + failed


def round_as_locust(milliseconds: float) -> float:
    """For versions that have no function for it."""
    return round(milliseconds) if milliseconds < 100 else round(milliseconds, 2 - min(len(str(int(milliseconds))), 5))


def round_times_as_locust(report: dict[str, Any]) -> None:
    """Akrida's workers report three digits, and the file's code on a master expects Locust's buckets."""
    bucket = STATS_MODULE.get("bucket_response_time") or (lambda milliseconds: int(round_as_locust(milliseconds)))
    for entry in (*report.get("stats", ()), report.get("stats_total", {})):
        counts: Counter[float] = Counter()
        for milliseconds, count in entry.get("response_times", {}).items():
            counts[bucket(milliseconds)] += count
        entry["response_times"] = dict(counts)


def add_occurrences(error: Any, count: int, last_s: float) -> None:
    error.occurrences += count
    if hasattr(error, "last_seen"):
        error.last_seen = last_s


def matches_locust() -> bool:
    """Whether the installed Locust has the same figures after logging requests one by one."""

    def figures(entry: Any) -> dict[str, Any]:
        of_clock = ("stats", "start_time", "last_request_timestamp")
        fields = {name: value for name, value in vars(entry).items() if name not in of_clock}
        return {name: sum(value.values()) if name.endswith("_per_sec") else value for name, value in fields.items()}

    first, *times = [7, 0.25, 99.5, 147.0, 3432.0, 58760.0]
    logged, added = (stats.RequestStats(use_response_times_cache=False) for _ in range(2))
    for milliseconds in (first, *times):
        logged.log_request("GET", "/", milliseconds, 1)  # type: ignore[arg-type]
    logged.log_error("GET", "/", "an error")
    added.log_request("GET", "/", int(first), 1)
    try:
        # Short times take another way than a mix.
        add_requests((added.total,), times[:2], 2, 1, time.time())
        add_requests((added.total,), times[2:], 3, 0, time.time())
        return figures(added.total) == figures(logged.total)
    except (AttributeError, TypeError):
        return False
