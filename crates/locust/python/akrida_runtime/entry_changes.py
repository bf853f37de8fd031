"""Notices what a locustfile does to single entries of `environment.stats`."""

from __future__ import annotations

import sys
from typing import Any, Callable

from locust import stats

from .patching import is_users_frame, wrap

REPORT_KEY = "akrida_side_entries"


class SideEntries:
    """The entries that a file logs to directly, which keeps them out of the total. Keys are name and method."""

    def __init__(self, environment: Any) -> None:
        self.environment = environment
        self.direct: set[tuple[Any, Any]] = set()
        self.of_requests: set[tuple[Any, Any]] = set()
        # Code that also logs to the total does what `log_request` does.
        self.is_total_logged = False
        environment.events.worker_report.add_listener(self.on_worker_report)

    def note(self, entry: Any, is_request: bool) -> None:
        if entry is entry.stats.total:
            self.is_total_logged |= not is_request
        else:
            (self.of_requests if is_request else self.direct).add((entry.name, entry.method))

    def on_worker_report(self, data: dict[str, Any], **_: Any) -> None:
        self.direct.update((name, method) for name, method in data.get(REPORT_KEY, ()))

    def __contains__(self, key: tuple[Any, Any]) -> bool:
        return key in self.direct and key not in self.of_requests and not self.is_total_logged

    def add_up(self) -> bool:
        """Whether the other entries add up to the total. Most changes of single entries end that."""
        statistics = self.environment.stats
        entries = [entry for key, entry in statistics.entries.items() if key not in self]
        return all(
            sum(getattr(entry, figure) for entry in entries) == getattr(statistics.total, figure)
            for figure in ("num_requests", "num_failures")
        )


class EntryResets:
    """The file's calls of `reset()` on single entries. `on_last` is called once they amount to `reset_all()`."""

    def __init__(self, environment: Any, on_last: Callable[[], None]) -> None:
        self.environment, self.on_last = environment, on_last
        self.is_partial = False
        wrap(stats.StatsEntry, "reset", self.reset)

    def reset(self, original: Callable[[Any], None], entry: Any) -> None:
        statistics = self.environment.stats
        is_of_file = is_users_frame(sys._getframe(2)) and entry.stats is statistics
        had_requests = is_of_file and vars(entry).get("num_requests", 0) > 0
        original(entry)
        if had_requests:
            entries = (statistics.total, *statistics.entries.values())
            self.is_partial = bool(statistics.errors) or any(one.num_requests for one in entries)
            if not self.is_partial:
                self.on_last()


def serialize(statistics: Any) -> dict[str, Any]:
    """As `Statistics` of the parent."""

    def to_figures(entry: Any) -> dict[str, Any]:
        return {key: value for key, value in entry.serialize().items() if not key.endswith("_per_sec")}

    total = statistics.total
    return {
        "entries": [to_figures(entry) for entry in statistics.entries.values()],
        "total": to_figures(total),
        "span_s": (total.last_request_timestamp or total.start_time) - total.start_time,
    }
