"""Makes a ramp follow its plan while users are slow to stop."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import filterfalse, islice
from typing import Any, Callable

import gevent
from gevent.pool import Group
from locust.runners import STATE_CLEANUP

from .ledger import ledger
from .users import is_killed, is_stopping, told_to_stop


class UserGroup(Group):  # type: ignore[misc]
    """Locust iterates over it to count users and to choose those that stop.

    One that is stopping is left out, so a ramp-up replaces it, and a ramp-down does not kill it again in its `on_stop`.
    """

    def __init__(self, runner: Any) -> None:
        super().__init__()
        self.runner = runner
        self.starts = 0
        # The users that each step of a ramp-down is stopping. A `stop` of the file's own may be slow to call Locust's.
        self.chosen: dict[Any, list[Any]] = {}

    def add(self, greenlet: Any) -> None:
        super().add(greenlet)
        self.starts += 1
        ledger.add(greenlet)

    def __iter__(self) -> Iterator[Any]:
        if gevent.getcurrent() in self.chosen:
            return iter(self.chosen[gevent.getcurrent()])
        if self.runner.state == STATE_CLEANUP:
            # The end of a run also applies its stop timeout to users that the file has told to stop.
            left_out = set(filter(is_killed, told_to_stop))
        else:
            left_out = set(filter(is_stopping, told_to_stop)).union(*self.chosen.values())
        # Each step of a ramp iterates several times, so no Python code runs for the other users.
        return filterfalse(left_out.__contains__, self.greenlets)

    def stop_surplus(self, stop_users: Callable[..., None], kept: dict[str, int]) -> None:
        surplus = Counter(self.runner.user_classes_count) - Counter(kept)
        chosen = [
            greenlet
            for name, count in surplus.items()
            for greenlet in islice((one for one in self if one.args and name_class(one) == name), count)
        ]
        self.chosen[gevent.getcurrent()] = chosen
        try:
            stop_users(dict(surplus))
        finally:
            del self.chosen[gevent.getcurrent()]


def follow_plan(runner: Any, stop_users: Callable[..., None], user_classes_stop_count: dict[str, int]) -> None:
    """In a greenlet of its own, the stop timeout outlasts the next change of the load."""
    # A locustfile may pass it by Locust's name.
    counts = user_classes_stop_count
    if not counts or gevent.getcurrent() is not runner.spawning_greenlet:
        return stop_users(counts)
    kept = {name: count - counts.get(name, 0) for name, count in runner.user_classes_count.items()}
    step = gevent.spawn(runner.user_greenlets.stop_surplus, stop_users, kept)
    if sum(kept.values()) <= runner.target_user_count:
        step.join()


def name_class(greenlet: Any) -> str:
    return type(greenlet.args[0]).__name__


def count_users(runner: Any) -> dict[str, int]:
    """By class, with those that are stopping: they still send requests."""
    counts = Counter(name_class(greenlet) for greenlet in runner.user_greenlets.greenlets if greenlet.args)
    return {one.__name__: counts[one.__name__] for one in runner.user_classes}
