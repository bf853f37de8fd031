"""Copies what is logged to `environment.stats` into reports for Akrida. The file's view stays as in Locust."""

from __future__ import annotations

import functools
import math
import operator
import time
from collections import Counter
from typing import Any, Callable

from gevent import getcurrent
from locust import stats

from .client.link import link
from .client.tally import tally
from .patching import module_of
from .samples import Sampler

NO_ATTRIBUTES: dict[str, Any] = {}
STATS_MODULE = vars(stats)


def three_digits(milliseconds: float) -> float:
    """The precision of Akrida's histograms. Locust rounds to two digits, and to whole milliseconds."""
    return round(milliseconds, 2 - math.floor(math.log10(milliseconds))) if milliseconds > 0 else 0


def count_rounded(times: list[float]) -> dict[float, int]:
    counts: Counter[float] = Counter()
    for milliseconds, count in Counter(times).items():
        counts[three_digits(milliseconds)] += count
    return dict(counts)


def count_rounded_us(times_us: list[int]) -> dict[int, int]:
    counts: Counter[int] = Counter()
    for microseconds, count in Counter(times_us).items():
        counts[max(microseconds, 0) if microseconds < 1000 else round(microseconds, 3 - len(str(microseconds)))] += (
            count
        )
    return dict(counts)


def as_floats(times: list[Any]) -> list[float]:
    """Clients report numbers of any type, and None for no time."""
    return [float(one) for one in times if one is not None]


class Samples:
    """The unreported requests of one name."""

    __slots__ = (
        "connect_us",
        "content_length",
        "corrected_us",
        "failed_times",
        "failures",
        "first_byte_us",
        "floor_ms",
        "may_fail",
        "times",
        "tls_us",
    )

    def __init__(self) -> None:
        self.times: list[Any] = []
        self.failed_times: list[Any] = []
        # Of requests on native connections. A tuple for each would keep the garbage collector busy.
        self.connect_us: list[int] = []
        self.tls_us: list[int] = []
        self.first_byte_us: list[int] = []
        # In the open model: from when each request was due.
        self.corrected_us: list[int] = []
        self.failures = 0
        self.content_length: Any = 0
        # Locust logs a failure right after its request.
        self.may_fail = False
        # A success of the fast path is offered to the sampler above this time.
        self.floor_ms = -1.0


class Recorder:
    def __init__(self, environment: Any, on_reset: Callable[[], None]) -> None:
        """`on_reset` is called when the statistics are reset while they hold requests."""
        self.environment = environment
        self.on_reset = on_reset
        self.samples: dict[Any, Samples] = {}
        self.errors: dict[Any, Any] = {}
        self.sampler = Sampler()
        self.reported_at = time.monotonic()
        self.is_open_model = False
        self.stock_log = stats.StatsEntry.log
        self.hook_entries()
        self.hook_statistics()
        self.hook_request_event()

    def begin_arrival(self, late_s: float, delay_s: float) -> None:
        """The current greenlet starts the task of an arrival. Its first request takes the lateness on.

        The arrival was `late_s` late when it was sent to this process, which the parent accounts for, and has waited
        `delay_s` for the interpreter.
        """
        self.is_open_model, getcurrent().akrida_lag_us = True, max(round((late_s + delay_s) * 1e6), 0)
        tally.lags_us.append(int(delay_s * 1e6))

    def hook_entries(self) -> None:
        """These run for each request, so they avoid generic wrappers."""
        log, log_error = self.stock_log, stats.StatsEntry.log_error
        environment, samples = self.environment, self.samples

        def record(entry: Any, response_time: Any, content_length: Any) -> None:
            log(entry, response_time, content_length)
            if entry.stats is environment.stats and entry is not entry.stats.total:
                pending = samples.get(entry) or samples.setdefault(entry, Samples())
                pending.times.append(response_time)
                pending.content_length += content_length
                pending.may_fail = True
                if self.is_open_model and response_time is not None:
                    lag_us = vars(getcurrent()).pop("akrida_lag_us", 0)
                    pending.corrected_us.append(round(float(response_time) * 1000) + lag_us)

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

    def hook_request_event(self) -> None:
        """Replaces the runner's listener by one that does the same in fewer calls, and keeps the phases."""
        environment, samples, handlers = self.environment, self.samples, self.environment.events.request._handlers
        position = next((at for at, handler in enumerate(handlers) if module_of(handler) == "locust.runners"), None)
        if position is None:
            return
        stock, entry_type, offer = handlers[position], stats.StatsEntry, self.sampler.offer
        methods_of = operator.attrgetter("log", "_log_response_time", "_log_time_of_request")
        methods, log_request = methods_of(entry_type), stats.RequestStats.log_request
        # What the file has patched by now runs for each request.
        is_stock = all(module_of(one) == "locust.stats" for one in (self.stock_log, *methods[1:], log_request))

        def record(method: Any, name: Any, response_time: Any, length: Any, phases: Any, exchange: Any = None) -> None:
            statistics = environment.stats
            entry = statistics.entries.get((name, method))
            pending = samples.get(entry)
            if (
                pending is not None
                and is_stock
                and methods_of(entry_type) == methods
                and getattr(statistics.log_request, "__func__", None) is log_request
                and not self.is_open_model
                and log_within_second(entry, statistics.total, response_time, length)
            ):
                pending.times.append(response_time)
                pending.content_length += length
                pending.may_fail = True
            else:
                statistics.log_request(method, name, response_time, length)
                pending = samples.get(statistics.entries.get((name, method)))
            if pending is not None:
                connect_us, tls_us, first_byte_us = phases
                if first_byte_us:
                    pending.first_byte_us.append(first_byte_us)
                if connect_us:
                    pending.connect_us.append(connect_us)
                if tls_us:
                    pending.tls_us.append(tls_us)
                if exchange is not None and response_time > pending.floor_ms:
                    pending.floor_ms = offer(method, name, response_time, length, None, exchange, None)

        @functools.wraps(stock)
        def on_request(
            request_type: Any,
            name: Any,
            response_time: Any,
            response_length: Any,
            exception: Any = None,
            response: Any = None,
            url: Any = None,
            **_: Any,
        ) -> None:
            attributes = getattr(response, "__dict__", NO_ATTRIBUTES)
            if "akrida_phases" not in attributes:
                stock(request_type, name, response_time, response_length, exception)
            else:
                if type(response_time) is int:
                    response_time = untruncated(response_time, attributes)
                record(request_type, name, response_time, response_length, attributes["akrida_phases"])
                if exception:
                    environment.stats.log_error(request_type, name, exception)
            offer(request_type, name, response_time, response_length, exception, response, url)

        handlers[position] = on_request
        tally.listeners, tally.record = [on_request], record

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
                    self.sampler.reset()
                    tally.clear()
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
        link.await_cancellations()
        scratch = stats.RequestStats(use_response_times_cache=False)
        entries, failed, phases = [], [], []
        for live, pending in self.samples.items():
            entry = entry_of(scratch, live, pending)
            scratch.total.extend(entry)
            entries.append(entry.serialize())
            if of_entry := phases_of(pending):
                phases.append([entry.name, entry.method, of_entry])
            if pending.failures:
                failed.append([entry.name, entry.method, count_rounded(as_floats(pending.failed_times))])
        # Older versions would quote the text once more.
        errors = {
            stats.StatsError.create_key(*key): {**one.serialize(), "error": key[2]} for key, one in self.errors.items()
        }
        self.samples.clear()
        self.errors.clear()
        before, self.reported_at = self.reported_at, time.monotonic()
        return {
            "stats": entries,
            "stats_total": scratch.total.serialize(),
            "errors": errors,
            "failed_response_times": failed,
            "response_time_digits": 3,
            "akrida_phases": phases,
            **take_tally(),
            # A long gap means that code blocked the event loop, and with it all users.
            "seconds_since_report": self.reported_at - before,
        }


def log_within_second(entry: Any, total: Any, response_time: Any, content_length: Any) -> bool:
    """Does what `StatsEntry.log` does to both, unless this is the first request of a second, which needs more."""
    now = time.time()
    second = int(now)
    if type(response_time) is not float or second not in entry.num_reqs_per_sec or second not in total.num_reqs_per_sec:
        return False
    bucket = STATS_MODULE.get("bucket_response_time")
    if entry.min_response_time is None or (bucket is None and response_time >= 100):
        return False
    rounded = (bucket or round)(response_time)
    for one in (total, entry):
        one.num_requests += 1
        one.num_reqs_per_sec[second] += 1
        one.last_request_timestamp = now
        one.total_response_time += response_time
        one.total_content_length += content_length
        if one.min_response_time is None or response_time < one.min_response_time:
            one.min_response_time = response_time
        if response_time > one.max_response_time:
            one.max_response_time = response_time
        counts = one.response_times
        counts[rounded] = counts.get(rounded, 0) + 1
    return True


def untruncated(milliseconds: int, attributes: dict[str, Any]) -> float:
    """Older versions of `FastHttpUser` cut the fraction off."""
    took_us: int = attributes.get("akrida_took_us") or attributes["akrida_exchange"].total.took_us
    return took_us / 1000 if took_us // 1000 == milliseconds else milliseconds


def phases_of(pending: Samples) -> dict[str, dict[int, int]]:
    names = ("connect", "tls", "first_byte", "corrected")
    columns = (pending.connect_us, pending.tls_us, pending.first_byte_us, pending.corrected_us)
    return {name: count_rounded_us(column) for name, column in zip(names, columns) if column}


def take_tally() -> dict[str, Any]:
    paths = [[path, reason, count] for (path, reason), count in tally.paths.items()]
    taken = {
        "akrida_client_paths": [["fast", "", tally.fast], *paths] if tally.fast else paths,
        "akrida_schedule_lag": count_rounded_us(tally.lags_us),
        "akrida_interrupted": tally.interrupted,
        "akrida_unanswered": [[*key, count_rounded_us(ages_us)] for key, ages_us in tally.unanswered_us.items()],
        "akrida_generator_errors": dict(tally.generator_errors),
        # Of other clients, each request counts as one.
        **({"akrida_http_exchanges": tally.exchanges} if tally.is_used else {}),
    }
    tally.clear()
    return taken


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
