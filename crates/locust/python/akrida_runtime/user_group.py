"""Makes a ramp follow its plan while users are slow to stop."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import filterfalse
from typing import Any, Callable

import gevent
from gevent.pool import Group
from locust.runners import STATE_CLEANUP

from .users import is_killed, is_stopping, told_to_stop


class UserGroup(Group):  # type: ignore[misc]
    """Locust iterates over it to count users and to choose those that stop.

    One that is stopping is left out, so a ramp-up replaces it, and a ramp-down does not kill it again in its `on_stop`.
    """

    def __init__(self, runner: Any) -> None:
        super().__init__()
        self.runner = runner

    def __iter__(self) -> Iterator[Any]:
        # The end of a run also applies its stop timeout to users that the file has told to stop.
        is_left_out = is_killed if self.runner.state == STATE_CLEANUP else is_stopping
        # Each step of a ramp iterates several times, so no Python code runs for the other users.
        return filterfalse(set(filter(is_left_out, told_to_stop)).__contains__, self.greenlets)


def follow_plan(runner: Any, stop_users: Callable[..., None], user_classes_stop_count: dict[str, int]) -> None:
    """In a greenlet of its own, the stop timeout outlasts the next change of the load."""
    # A locustfile may pass it by Locust's name.
    counts = user_classes_stop_count
    if not counts or gevent.getcurrent() is not runner.spawning_greenlet:
        return stop_users(counts)
    kept = {name: count - counts.get(name, 0) for name, count in runner.user_classes_count.items()}
    step = gevent.spawn(lambda: stop_users(count_surplus(runner, kept)))
    if sum(kept.values()) <= runner.target_user_count:
        step.join()


def count_surplus(runner: Any, kept: dict[str, int]) -> dict[str, int]:
    return {name: count - kept[name] for name, count in runner.user_classes_count.items() if count > kept[name]}


def count_users(runner: Any) -> dict[str, int]:
    """By class, with those that are stopping: they still send requests."""
    counts = Counter(type(greenlet.args[0]).__name__ for greenlet in runner.user_greenlets.greenlets if greenlet.args)
    return {one.__name__: counts[one.__name__] for one in runner.user_classes}
