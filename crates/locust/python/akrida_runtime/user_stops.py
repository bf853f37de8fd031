"""Changes how a runner stops its users, in one process and on a worker alike."""

from __future__ import annotations

import functools
from typing import Any, Callable

import gevent
from locust.runners import STATE_CLEANUP

from .ledger import ledger
from .listeners import SLOW_LISTENER_S, watch
from .patching import wrap
from .slow_users import SlowUsers
from .user_group import UserGroup, follow_plan
from .users import list_stopping


def install(runner: Any, report: Callable[[dict[str, str]], None]) -> None:
    """Call it before the first user starts. The callback is that of `SlowUsers`."""
    runner.user_greenlets = UserGroup(runner)
    ledger.install(runner)
    slow_users = SlowUsers(runner, report)
    # Each runs inside the next: the limits cover the wait for earlier steps, and apply in the greenlet of a step.
    wrap(runner, "stop_users", functools.partial(join_earlier_steps, runner))
    watch(runner, "stop_users", lambda: slow_users.add_stop_timeout(SLOW_LISTENER_S), slow_users.warn_of_one)
    wrap(runner, "stop_users", slow_users.stop_in_time)
    wrap(runner, "stop_users", functools.partial(follow_plan, runner))


def join_earlier_steps(runner: Any, stop_users: Callable[[dict[str, int]], None], counts: dict[str, int]) -> None:
    """The last report must not miss the requests of users that an earlier step of a ramp has stopped."""
    if runner.state == STATE_CLEANUP:
        ledger.keep_ended({})
    stop_users(counts)
    if runner.state == STATE_CLEANUP and gevent.getcurrent() not in runner.user_greenlets:
        gevent.joinall(list_stopping(runner))
