"""Copies what is logged to `environment.stats` into reports for Akrida. The file's view stays as in Locust."""

from __future__ import annotations

import functools
import math
import operator
import sys
import time
from typing import Any, Callable

from gevent import get_hub, getcurrent
from locust import stats

from . import deferred_stats
from .client import features, unanswered, uncounted
from .client.link import link
from .client.tally import tally
from .deferred_stats import Batch, Failures, batches, has_logged_in
from .entry_changes import REPORT_KEY, SideEntries
from .forks import watch_requests_in_children
from .ledger import ledger, note_result
from .locust_private import STATS_HELPERS, get_listeners
from .loop_lag import LoopLag
from .notices import notices
from .pairing import pairing
from .patching import module_of
from .report_parts import (
    Samples,
    as_floats,
    count_rounded,
    entry_of,
    phases_of,
    take_tally,
    without_garbage_collection,
)
from .response_shapes import count_exchange, count_response
from .samples import Sampler

UNREPORTED = "requests after test_stop, as from a listener of quitting, a greenlet or a thread, are in no report"
OF_CHILDREN = (
    "a process that the locustfile has forked sends requests, which are in no report; "
    "it has a copy of each user, unless it is started with subprocess or the method 'spawn'"
)
NEGATIVE_TIME = "the locustfile has logged a negative response time, which counts as 0 in reports"
SILENT_BODY = (
    "the body of a response had stalled when a gevent.Timeout or a stop ended the wait for it; "
    "the statistics do not show that, because with stream=True a request ends with its headers"
)
NO_ATTRIBUTES: dict[str, Any] = {}
NUMBERS = (float, int)
# A name with fewer requests since the last report gains nothing by a batch of its own.
BATCHED_REQUESTS_MIN = 8


read_methods = operator.attrgetter(
    *(f"StatsEntry.{name}" for name in ("log", "log_error", *STATS_HELPERS) if hasattr(stats.StatsEntry, name)),
    "RequestStats.log_request",
    "RequestStats.log_error",
    "StatsError.occurred",
)


class Recorder:
    def __init__(self, environment: Any, on_reset: Callable[[], None]) -> None:
        """`on_reset` is called when the statistics are reset while they hold requests."""
        self.environment = environment
        self.on_reset = on_reset
        self.samples: dict[Any, Samples] = {}
        self.errors: dict[Any, Any] = {}
        self.sampler = Sampler()
        self.side_entries = SideEntries(environment)
        self.reported_at = time.monotonic()
        self.is_open_model = False
        self.stock_log: Callable[[Any, Any, Any], None] = stats.StatsEntry.log
        self.may_defer = all(module_of(one) == "locust.stats" for one in read_methods(stats))
        if self.may_defer and not deferred_stats.matches_locust():
            self.may_defer = False
            features.report_difference("requests are logged one by one", "statistics")
        # The batch of replies in which patches were last looked for.
        self.checked_batch = -1
        self.hook_entries()
        self.hook_statistics()
        self.methods = read_methods(stats)
        self.hook_request_event()
        self.has_child_sent = watch_requests_in_children(environment)

    def begin_arrival(self, late_s: float, delay_s: float) -> None:
        """The current greenlet starts the task of an arrival. Its first request takes the lateness on.

        The arrival was `late_s` late when it was sent to this process, which the parent accounts for, and has waited
        `delay_s` for the interpreter.
        """
        self.is_open_model, getcurrent().akrida_lag_us = True, max(round((late_s + delay_s) * 1e6), 0)
        if time.perf_counter() > tally.startup_ends:
            tally.lags_us.append(int(delay_s * 1e6))

    def hook_entries(self) -> None:
        """These run for each request, so they avoid generic wrappers."""
        log, log_error = self.stock_log, stats.StatsEntry.log_error
        environment, samples, note = self.environment, self.samples, self.side_entries.note
        of_requests = stats.RequestStats.log_request.__code__

        def record(entry: Any, response_time: Any, content_length: Any) -> None:
            log(entry, response_time, content_length)
            if entry.stats is not environment.stats:
                return
            note(entry, sys._getframe(1).f_code is of_requests)
            if entry is not entry.stats.total:
                pending = samples.get(entry) or samples.setdefault(entry, Samples())
                pending.times.append(response_time)
                pending.content_length += content_length
                pending.may_fail = True
                note_result(True)
                if self.is_open_model and response_time is not None:
                    lag_us = vars(getcurrent()).pop("akrida_lag_us", 0)
                    pending.add_corrected(round(float(response_time) * 1000) + lag_us)

        def record_failure(entry: Any, error: Any) -> None:
            log_error(entry, error)
            if entry.stats is environment.stats and entry is not entry.stats.total:
                pending = samples.get(entry) or samples.setdefault(entry, Samples())
                pending.failures += 1
                note_result(False)
                if pending.may_fail:
                    pending.failed_times.append(pending.times[-1])
                    pending.may_fail = False

        for name, function in (("log", record), ("log_error", record_failure)):
            setattr(stats.StatsEntry, name, function)

    def is_unpatched(self) -> bool:
        own = self.environment.stats.__dict__
        return read_methods(stats) == self.methods and "log_request" not in own and "log_error" not in own

    def may_batch(self, key: tuple[Any, Any], now_s: float) -> bool:
        """Whether a request of a name without a batch may be added to the total later."""
        statistics = self.environment.stats
        if key in batches:
            deferred_stats.flush()
        if self.is_open_model or not self.may_defer or type(statistics) is not stats.RequestStats:
            return False
        return (
            has_logged_in(statistics.total, now_s)
            and key not in self.side_entries
            and self.is_unpatched()
            and type(statistics.get(*key)) is stats.StatsEntry
        )

    def open_batch(self, key: tuple[Any, Any], requests_min: int, now_s: float) -> Batch | None:
        entries = (self.environment.stats.entries[key], self.environment.stats.total)
        pending = self.samples.get(entries[0])
        if pending is None or len(pending.times) < requests_min or not has_logged_in(entries[0], now_s):
            return None
        batch = batches[key] = Batch(entries, pending, now_s)
        return batch

    def log_to_entry(self, key: tuple[Any, Any], milliseconds: float, length: int, now_s: float) -> Samples:
        """For a success. Logging it to the total at once would end the batches of all other names."""
        statistics = self.environment.stats
        entry = statistics.entries[key]
        self.stock_log(entry, milliseconds, length)
        self.side_entries.of_requests.add(key)
        pending = self.samples.get(entry) or self.samples.setdefault(entry, Samples())
        pending.times.append(milliseconds)
        pending.content_length += length
        pending.may_fail = True
        batch = batches.get(None) or batches.setdefault(None, Batch((statistics.total,), Samples(), now_s))
        batch.pending.times.append(milliseconds)
        batch.length += length
        batch.last_s = now_s
        note_result(True)
        return pending

    def open_failures(self, batch: Batch, method: Any, name: Any, error: Any, text: str) -> Failures | None:
        key = stats.StatsError.create_key(method, name, error)
        live, reported = self.environment.stats.errors.get(key), self.errors.get((str(method), str(name), text))
        if type(live) is not stats.StatsError or reported is None or text in batch.failures:
            return None
        failures = batch.failures[text] = Failures(key, live, reported)
        return failures

    def log(self, method: Any, name: Any, milliseconds: float, length: int, failure: tuple[Any, str] | None) -> Any:
        """Does what Locust's listener does. `failure` is an error and its text. Returns the name's `Samples`."""
        now_s, batch = time.time(), batches.get((name, method))
        if batch is None or not batch.last_s <= now_s < batch.ends_s:
            key, batch = (name, method), None
            if self.may_batch(key, now_s):
                batch = self.open_batch(key, 1 if failure else BATCHED_REQUESTS_MIN, now_s)
                if batch is None and failure is None:
                    return self.log_to_entry(key, milliseconds, length, now_s)
        if failure is not None and batch is not None:
            failures = batch.failures.get(failure[1])
            if failures is None or failures.key not in self.environment.stats.errors:
                failures = self.open_failures(batch, method, name, *failure)
            if failures is None:
                batch = None
            else:
                failures.count += 1
                failures.last_s = now_s
                batch.pending.failed_times.append(milliseconds)
        if batch is None:
            statistics = self.environment.stats
            statistics.log_request(method, name, milliseconds, length)
            if failure is not None:
                statistics.log_error(method, name, failure[0])
            return self.samples.get(statistics.entries.get((name, method)))
        pending = batch.pending
        pending.times.append(milliseconds)
        pending.may_fail = failure is None
        batch.length += length
        batch.last_s = now_s
        note_result(failure is None)
        return pending

    def record(self, method: Any, name: Any, length: int, exchange: Any, failure: tuple[Any, str] | None) -> None:
        """Takes a request of the fast path, for which no event is fired."""
        if self.checked_batch != link.batch:
            self.checked_batch = link.batch
            if not self.is_unpatched():
                deferred_stats.flush()
        total = exchange.total
        milliseconds = total.took_us / 1000
        pending = self.log(method, name, milliseconds, length, failure)
        if pending is not None:
            pending.add_phases(total.connect_us, total.tls_us, total.first_byte_us)
            if failure is None:
                count_exchange(pending.shapes, exchange, length)
            if milliseconds > pending.floor_ms:
                pending.floor_ms = self.sampler.offer(
                    method, name, milliseconds, length, failure and failure[0], exchange, None
                )
            elif failure is not None:
                self.sampler.offer_failure(method, name, failure, length, exchange)

    def hook_request_event(self) -> None:
        """Replaces the runner's listener by one that does the same in fewer calls, and keeps the phases."""
        handlers = get_listeners(self.environment.events.request)
        position = next((at for at, handler in enumerate(handlers) if module_of(handler) == "locust.runners"), None)
        if position is None:
            return
        stock, offer, loop_lag = handlers[position], self.sampler.offer, LoopLag()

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
            phases = attributes.get("akrida_phases")
            if phases is None:
                if isinstance(response_time, NUMBERS):
                    loop_lag.record(response_time)
            elif type(response_time) is int:
                response_time = untruncated(response_time, attributes)
            # Locust raises for other values, which must happen here and not where a batch is added.
            is_plain = type(response_time) in NUMBERS and 0 <= response_time < math.inf and type(response_length) is int
            if (
                is_plain
                and get_hub() is loop_lag.hub
                and self.is_unpatched()
                and (text := text_of(exception)) is not None
            ):
                pending = self.log(
                    request_type, name, response_time, response_length, (exception, text) if exception else None
                )
            else:
                stock(request_type, name, response_time, response_length, exception)
                pending = self.samples.get(self.environment.stats.entries.get((name, request_type)))
            if phases is not None and pending is not None:
                pending.add_phases(*phases)
                if is_plain and (in_python_us := attributes.get("akrida_in_python_us")):
                    pending.add_wait(round(response_time * 1000), in_python_us)
            if response is not None and pending is not None and not exception:
                # Of redirects that stock code has followed, an exchange knows only its own hop.
                if is_plain and (exchange := attributes.get("akrida_exchange")) and not attributes.get("history"):
                    count_exchange(pending.shapes, exchange, response_length)
                else:
                    count_response(pending.shapes, response, response_length, url)
            if uncounted.unlogged:
                uncounted.note_event((name, request_type), response)
            if tally.is_paired:
                tally.count_response(request_type, name, response)
            offer(request_type, name, response_time, response_length, exception, response, url)

        handlers[position] = on_request
        tally.listeners, tally.record = [on_request], self.record

    def hook_statistics(self) -> None:
        log_error = stats.RequestStats.log_error

        def record_error(statistics: Any, method: Any, name: Any, error: Any) -> None:
            log_error(statistics, method, name, error)
            if statistics is self.environment.stats:
                self.side_entries.of_requests.add((name, method))
                key = (str(method), str(name), stats.StatsError.parse_error(error))
                (self.errors.get(key) or self.errors.setdefault(key, stats.StatsError(*key))).occurred()

        def noticing(original: Callable[[Any], None]) -> Callable[[Any], None]:
            def reset(statistics: Any) -> None:
                had_requests = statistics.total.num_requests > 0 or any(
                    entry.num_requests for entry in statistics.entries.values()
                )
                original(statistics)
                if statistics is self.environment.stats:
                    self.drop_unreported()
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

    def has_unreported(self) -> bool:
        """Whether requests have ended since the last report, or are in flight."""
        return unanswered.has_unrecorded(sum(max(len(one.times), one.failures) for one in self.samples.values()))

    def drop_unreported(self) -> None:
        self.samples.clear()
        self.errors.clear()
        self.sampler.reset()
        tally.clear()

    def serialize_samples(self) -> dict[str, Any]:
        total, added = (stats.RequestStats(use_response_times_cache=False).total for _ in range(2))
        blank = added.serialize()
        entries, failed, phases, side, shapes = [], [], [], [], []
        for live, pending in self.samples.items():
            entry = entry_of(live, pending)
            name, method = entry["name"], entry["method"]
            if (entry["min_response_time"] or 0) < 0:
                notices.count("negative_time", NEGATIVE_TIME, sum(time_ms < 0 for time_ms in as_floats(pending.times)))
            if (live.name, live.method) in self.side_entries:
                side.append([name, method])
            else:
                vars(added).update(entry)
                total.extend(added)
            entries.append({**blank, **entry})
            if of_entry := phases_of(pending):
                phases.append([name, method, of_entry])
            if pending.shapes:
                rows = [[*key, bool(is_html), count] for key, (count, is_html) in pending.shapes.items()]
                shapes.append([name, method, rows])
            if pending.failures:
                failed.append([name, method, count_rounded(as_floats(pending.failed_times))])
        return {
            "stats": entries,
            "stats_total": total.serialize(),
            "failed_response_times": failed,
            "akrida_phases": phases,
            "akrida_shapes": shapes,
            REPORT_KEY: side,
        }

    def take_report(self, is_last: bool = False) -> dict[str, Any]:
        """Everything since the last call, as a Locust worker reports it, with further keys that masters ignore."""
        link.await_cancellations()
        if is_last:
            # What counts as sent must not stay in the queue.
            link.flush()
            unanswered.record_remaining()
            if text := uncounted.record_remaining():
                notices.warn("requests_unreported", text)
            if tally.has_silent_body:
                tally.has_silent_body = False
                notices.warn("requests_unreported", SILENT_BODY)
        if self.has_child_sent():
            notices.warn("requests_unreported", OF_CHILDREN)
        deferred_stats.flush()
        with without_garbage_collection():
            by_name = self.serialize_samples()
        # Older versions would quote the text once more.
        errors = {
            stats.StatsError.create_key(*key): {**one.serialize(), "error": key[2]} for key, one in self.errors.items()
        }
        self.samples.clear()
        self.errors.clear()
        if is_last:
            notices.flush()
        before, self.reported_at = self.reported_at, time.monotonic()
        return {
            **by_name,
            "errors": errors,
            "response_time_digits": 3,
            "akrida_user_time": ledger.take(),
            **take_tally(),
            **pairing.report(),
            # A long gap means that code blocked the event loop, and with it all users.
            "seconds_since_report": self.reported_at - before,
        }


def text_of(error: Any) -> str | None:
    """None if its `repr` raises, as in some versions of geventhttpclient."""
    try:
        return str(stats.StatsError.parse_error(error)) if error else ""
    except Exception:
        return None


def untruncated(milliseconds: int, attributes: dict[str, Any]) -> float:
    """Older versions of `FastHttpUser` cut the fraction off."""
    took_us: int = attributes.get("akrida_took_us") or attributes["akrida_exchange"].total.took_us
    return took_us / 1000 if took_us // 1000 == milliseconds else milliseconds
