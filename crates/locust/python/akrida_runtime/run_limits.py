"""The two ends of a run in a process with users: its startup has no lag, and no task starts after its run time."""

from __future__ import annotations

import math
from time import perf_counter
from typing import Any, Callable

import gevent
from locust import TaskSet
from locust.exception import StopUser
from locust.user.task import LOCUST_STATE_RUNNING, LOCUST_STATE_STOPPING, LOCUST_STATE_WAITING

from .client.tally import tally
from .patching import wrap

# The first users connect, log in and have their forms verified all at once.
STARTUP_S = 1.0
# Tasks pay for the check only from this long before the end.
CHECK_AHEAD_S = 0.2
# The order to stop follows within milliseconds. If it does not, the run has another end than this process assumes.
STOP_WAIT_S = 2.0


def exempt_startup(runner: Any) -> None:
    def spawn_users(spawn: Callable[..., Any], *arguments: Any, **keywords: Any) -> Any:
        if tally.startup_ends:
            return spawn(*arguments, **keywords)
        tally.startup_ends = math.inf
        try:
            return spawn(*arguments, **keywords)
        finally:
            tally.startup_ends = perf_counter() + STARTUP_S

    def on_test_start(**_: Any) -> None:
        tally.startup_ends = 0.0

    wrap(runner, "spawn_users", spawn_users)
    runner.environment.events.test_start.add_listener(on_test_start)


def hold_tasks_after_run_time(environment: Any) -> Any:
    """Call it no earlier than the start of the run. Returns a greenlet, which is to be killed at its end."""
    run_time_s = None if environment.shape_class else environment.parsed_options.run_time
    return gevent.spawn(hold_tasks, perf_counter() + run_time_s) if run_time_s else None


class HeldMethod:
    """Waits when the method is looked up. A wrapper would be in tracebacks, by which exceptions are grouped."""

    def __init__(self, method: Any, deadline: float) -> None:
        self.method, self.deadline = method, deadline

    def __get__(self, task_set: Any, owner: type) -> Any:
        late_s = perf_counter() - self.deadline
        if task_set is not None and 0 <= late_s < STOP_WAIT_S:
            user = task_set.user
            user._state = LOCUST_STATE_WAITING
            gevent.sleep(STOP_WAIT_S - late_s)
            if user._state == LOCUST_STATE_STOPPING:
                raise StopUser
            user._state = LOCUST_STATE_RUNNING
        return self.method.__get__(task_set, owner)


def hold_tasks(deadline: float) -> None:

    gevent.sleep(deadline - CHECK_AHEAD_S - perf_counter())
    execute: Callable[[Any], None] = TaskSet.execute_next_task
    type.__setattr__(TaskSet, "execute_next_task", HeldMethod(execute, deadline))
    try:
        gevent.sleep(CHECK_AHEAD_S + STOP_WAIT_S)
    finally:
        type.__setattr__(TaskSet, "execute_next_task", execute)
