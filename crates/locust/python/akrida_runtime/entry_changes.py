"""Notices what a locustfile does to single entries of `environment.stats`."""

from __future__ import annotations

import sys
from typing import Any, Callable

from locust import stats

from .patching import is_users_frame, wrap

REPORT_KEY = "akrida_side_entries"


def on_last_entry_reset(environment: Any, callback: Callable[[], None]) -> None:
    """Calls back when the file's calls of `reset()` have left what `reset_all()` would."""

    def reset(original: Callable[[Any], None], entry: Any) -> None:
        statistics = environment.stats
        is_of_file = is_users_frame(sys._getframe(2)) and entry.stats is statistics
        had_requests = is_of_file and vars(entry).get("num_requests", 0) > 0
        original(entry)
        if had_requests and not statistics.errors:
            entries = (statistics.total, *statistics.entries.values())
            if not any(one.num_requests for one in entries):
                callback()

    wrap(stats.StatsEntry, "reset", reset)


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

    def describe_mismatch(self) -> str | None:
        """In whichever other way the file has changed entries, they no longer add up to the total."""
        statistics = self.environment.stats
        entries = [entry for key, entry in statistics.entries.items() if key not in self]
        for figure in ("num_requests", "num_failures"):
            if sum(getattr(entry, figure) for entry in entries) != getattr(statistics.total, figure):
                return (
                    "the locustfile has reset, removed or added to single entries of environment.stats: reports keep "
                    "all that was logged, and count it in Aggregated"
                )
        return None
