"""Copies what is logged to `environment.stats` into reports for Akrida. The file's view stays as in Locust."""

from __future__ import annotations

import math
import time
from collections import Counter
from typing import Any, Callable

from locust import stats


def three_digits(milliseconds: float) -> float:
    """The precision of Akrida's histograms. Locust rounds to two digits, and to whole milliseconds."""
    return round(milliseconds, 2 - math.floor(math.log10(milliseconds))) if milliseconds > 0 else 0


def count_rounded(times: list[float]) -> dict[float, int]:
    return dict(Counter(map(three_digits, times)))


def as_floats(times: list[Any]) -> list[float]:
    """Clients report numbers of any type, and None for no time."""
    return [float(one) for one in times if one is not None]


class Samples:
    """The unreported requests of one name."""

    __slots__ = ("content_length", "failed_times", "failures", "may_fail", "times")

    def __init__(self) -> None:
        self.times: list[Any] = []
        self.failed_times: list[Any] = []
        self.failures = 0
        self.content_length: Any = 0
        # Locust logs a failure right after its request.
        self.may_fail = False


class Recorder:
    def __init__(self, environment: Any, on_reset: Callable[[], None]) -> None:
        """`on_reset` is called when the statistics are reset while they hold requests."""
        self.environment = environment
        self.on_reset = on_reset
        self.samples: dict[Any, Samples] = {}
        self.errors: dict[Any, Any] = {}
        self.reported_at = time.monotonic()
        self.hook_entries()
        self.hook_statistics()

    def hook_entries(self) -> None:
        """These run for each request, so they avoid generic wrappers."""
        log, log_error = stats.StatsEntry.log, stats.StatsEntry.log_error
        environment, samples = self.environment, self.samples

        def record(entry: Any, response_time: Any, content_length: Any) -> None:
            log(entry, response_time, content_length)
            if entry.stats is environment.stats and entry is not entry.stats.total:
                pending = samples.get(entry) or samples.setdefault(entry, Samples())
                pending.times.append(response_time)
                pending.content_length += content_length
                pending.may_fail = True

        def record_failure(entry: Any, error: Any) -> None:
            log_error(entry, error)
            if entry.stats is environment.stats and entry is not entry.stats.total:
                pending = samples.get(entry) or samples.setdefault(entry, Samples())
                pending.failures += 1
                if pending.may_fail:
                    pending.failed_times.append(pending.times[-1])
                    pending.may_fail = False

        for name, function in (("log", record), ("log_error", record_failure)):
            setattr(stats.StatsEntry, name, function)

    def hook_statistics(self) -> None:
        log_error = stats.RequestStats.log_error

        def record_error(statistics: Any, method: Any, name: Any, error: Any) -> None:
            log_error(statistics, method, name, error)
            if statistics is self.environment.stats:
                key = (str(method), str(name), stats.StatsError.parse_error(error))
                (self.errors.get(key) or self.errors.setdefault(key, stats.StatsError(*key))).occurred()

        def noticing(original: Callable[[Any], None]) -> Callable[[Any], None]:
            def reset(statistics: Any) -> None:
                had_requests = statistics.total.num_requests > 0 or any(
                    entry.num_requests for entry in statistics.entries.values()
                )
                original(statistics)
                if statistics is self.environment.stats:
                    self.samples.clear()
                    self.errors.clear()
                    if had_requests:
                        self.on_reset()

            return reset

        hooks = {
            "log_error": record_error,
            "reset_all": noticing(stats.RequestStats.reset_all),
            "clear_all": noticing(stats.RequestStats.clear_all),
        }
        for name, function in hooks.items():
            setattr(stats.RequestStats, name, function)

    def take_report(self) -> dict[str, Any]:
        """Everything since the last call, as a Locust worker reports it, with further keys that masters ignore."""
        scratch = stats.RequestStats(use_response_times_cache=False)
        entries, failed = [], []
        for live, pending in self.samples.items():
            entry = entry_of(scratch, live, pending)
            scratch.total.extend(entry)
            entries.append(entry.serialize())
            if pending.failures:
                failed.append([entry.name, entry.method, count_rounded(as_floats(pending.failed_times))])
        errors = {stats.StatsError.create_key(*key): error.serialize() for key, error in self.errors.items()}
        self.samples.clear()
        self.errors.clear()
        before, self.reported_at = self.reported_at, time.monotonic()
        return {
            "stats": entries,
            "stats_total": scratch.total.serialize(),
            "errors": errors,
            "failed_response_times": failed,
            "response_time_digits": 3,
            # A long gap means that code blocked the event loop, and with it all users.
            "seconds_since_report": self.reported_at - before,
        }


def entry_of(scratch: Any, live: Any, pending: Samples) -> Any:
    entry: Any = stats.StatsEntry(scratch, str(live.name), str(live.method), use_response_times_cache=False)
    times = as_floats(pending.times)
    entry.start_time, entry.last_request_timestamp = live.start_time, live.last_request_timestamp
    entry.num_requests, entry.num_failures = len(pending.times), pending.failures
    entry.num_none_requests = len(pending.times) - len(times)
    entry.total_response_time = sum(times)
    entry.min_response_time, entry.max_response_time = min(times, default=None), max(times, default=0)
    entry.response_times = count_rounded(times)
    entry.total_content_length = int(pending.content_length)
    second = int(live.last_request_timestamp or time.time())
    entry.num_reqs_per_sec = {second: entry.num_requests}
    entry.num_fail_per_sec = {second: entry.num_failures} if entry.num_failures else {}
    return entry
