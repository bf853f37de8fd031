"""Notices what a locustfile does to single entries of `environment.stats`, which reports cannot follow one by one."""

from __future__ import annotations

import sys
from typing import Any, Callable

from locust import stats

from .patching import is_users_frame, wrap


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


def describe_mismatch(statistics: Any) -> str | None:
    """Whichever way the file has changed entries, they no longer add up to the total."""
    for figure in ("num_requests", "num_failures"):
        if sum(getattr(entry, figure) for entry in statistics.entries.values()) != getattr(statistics.total, figure):
            return (
                "the locustfile has logged to, reset or removed single entries of environment.stats: reports keep all "
                "that was logged, and count it in Aggregated"
            )
    return None
