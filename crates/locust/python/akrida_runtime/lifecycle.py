"""Starts and stops the users of a runner, in one process and on a worker alike, and fills the ledger of their time."""

from __future__ import annotations

import math
import traceback
from collections import Counter
from collections.abc import Iterator
from itertools import filterfalse, islice
from time import perf_counter
from typing import Any, Callable

import gevent
from gevent.pool import Group
from locust.runners import STATE_CLEANUP, WorkerRunner
from locust.user.task import DefaultTaskSet

from . import listeners
from .client.tally import tally
from .ledger import begin_work, ledger
from .listeners import SLOW_LISTENER_S
from .local_modules import is_of_project
from .notices import notices
from .patching import frames, wrap
from .ramp_steps import STEP_S, Steps
from .rows import count_out_of_rows
from .user_state import Phase, find_state, is_in_on_stop, is_killed, is_stopping, told_to_stop, watch_on_stop
from .users import STOP_GRACE_S

# The first users connect, log in and have their forms verified all at once, which is no lag.
STARTUP_S = 1.0
# How long the end of a run waits for users, after the stop timeout. `STOP_WAIT` in Rust is longer.
STOP_MAX_S = 60
SLOW_INIT = "users start late, because their __init__ waits and holds up the others; do slow work in on_start"
SLOW_ON_STOP = "the run waits for on_stop, so give its requests a timeout"
SWALLOWED_KILL = "a bare `except:` also catches the GreenletExit that ends a task"


class UserLifecycle(Group):  # type: ignore[misc]
    """It is the runner's `user_greenlets`, over which Locust iterates to count users and to choose those that stop."""

    def __init__(self, runner: Any, steps: Steps, report: Callable[[dict[str, str]], None]) -> None:
        """Call it before the first user starts. `report` gets the data of Locust's message `exception`."""
        super().__init__()
        self.runner, self.steps, self.report = runner, steps, report
        self.starts = 0
        self.started_classes: set[type] = set()
        self.constructor_watchdog: Any = None
        # The users that each step of a ramp-down is stopping. A `stop` of the file's own may be slow to call Locust's.
        self.chosen: dict[Any, list[Any]] = {}
        self.on_spawn_error: Callable[[BaseException], None] = lambda _: None
        runner.user_greenlets = self
        ledger.install(runner)
        runner.environment.events.test_start.add_listener(self.on_test_start)
        wrap(runner, "spawn_users", self.spawn_users)
        wrap(runner, "stop_users", self.stop_users)
        wrap(DefaultTaskSet, "on_start", self.begin_tasks)

    def on_test_start(self, **_: Any) -> None:
        tally.startup_ends = 0.0

    # The start. Parameters have Locust's names, by which a locustfile may pass them.

    def spawn_users(
        self, spawn: Callable[..., Any], user_classes_spawn_count: dict[str, int], wait: bool = False
    ) -> Any:
        is_step = gevent.getcurrent() is self.runner.spawning_greenlet
        out_of_rows = count_out_of_rows()
        counts = missing = {name: max(count - out_of_rows[name], 0) for name, count in user_classes_spawn_count.items()}
        if is_step:
            counts = self.steps.begin_step(missing)
            ledger.keep_ended({name: count - counts.get(name, 0) for name, count in user_classes_spawn_count.items()})
        is_timed = is_step and not wait
        if is_timed and not self.constructor_watchdog:
            # The next step may kill a slow one, so the time runs until a step is complete.
            self.constructor_watchdog = gevent.spawn_later(STEP_S, self.warn_of_slow_constructor)
        is_startup = not tally.startup_ends
        if is_startup:
            tally.startup_ends = math.inf
        try:
            users = spawn(counts, wait)
        except Exception as error:
            if is_step or not isinstance(self.runner, WorkerRunner):
                self.report_spawn_error(error)
            raise
        finally:
            if is_startup:
                tally.startup_ends = perf_counter() + STARTUP_S
        if is_timed:
            self.constructor_watchdog.kill(block=False)
        if is_step:
            self.steps.end_step()
        return users

    def add(self, greenlet: Any) -> None:
        super().add(greenlet)
        self.starts += 1
        ledger.add(greenlet)
        if greenlet.args and type(greenlet.args[0]) not in self.started_classes:
            self.started_classes.add(type(greenlet.args[0]))
            watch_on_stop()

    def begin_tasks(self, on_start: Callable[[Any], None], task_set: Any) -> None:
        find_state(gevent.getcurrent()).phase = Phase.WORKING
        begin_work(on_start, task_set)

    def report_spawn_error(self, error: BaseException) -> None:
        """A user that cannot be created would leave the run without load, and without a word."""
        if not listeners.is_reported(error):
            listeners.mark_reported(error)
            self.report(listeners.exception_message(error))
            self.on_spawn_error(error)

    def warn_of_slow_constructor(self) -> None:
        if self.runner.spawning_greenlet:
            notices.warn("slow_code", SLOW_INIT)

    # The stop. `users.py` has that of a single user.

    def stop_users(self, stop: Callable[..., None], user_classes_stop_count: dict[str, int]) -> None:
        runner, counts = self.runner, user_classes_stop_count
        if not counts or gevent.getcurrent() is not runner.spawning_greenlet:
            return self.stop_in_time(stop, counts)
        kept = {name: count - counts.get(name, 0) for name, count in runner.user_classes_count.items()}
        # In a greenlet of its own, the stop timeout outlasts the next change of the load.
        step = gevent.spawn(self.stop_surplus, stop, kept)
        if sum(kept.values()) <= runner.target_user_count:
            step.join()

    def stop_surplus(self, stop: Callable[..., None], kept: dict[str, int]) -> None:
        surplus = Counter(self.runner.user_classes_count) - Counter(kept)
        self.chosen[gevent.getcurrent()] = [
            greenlet
            for name, count in surplus.items()
            for greenlet in islice((one for one in self if one.args and name_class(one) == name), count)
        ]
        try:
            self.stop_in_time(stop, dict(surplus))
        finally:
            del self.chosen[gevent.getcurrent()]

    def stop_in_time(self, stop: Callable[..., None], counts: dict[str, int]) -> None:
        """Locust would wait for slow users without a message, and without a limit."""
        stop_timeout_s = float(self.runner.environment.stop_timeout or 0)
        is_end = self.runner.state == STATE_CLEANUP
        if is_end:
            ledger.end_run()
        watchdog = gevent.spawn_later(stop_timeout_s + SLOW_LISTENER_S, self.warn_of_slow_user)
        try:
            with gevent.Timeout(stop_timeout_s + STOP_MAX_S if is_end else None, False):
                stop(counts)
                if self.runner.state == STATE_CLEANUP and gevent.getcurrent() not in self:
                    # The last report must not miss the requests of users that an earlier step has stopped.
                    gevent.joinall(self.list_stopping())
                return
        finally:
            watchdog.kill(block=False)
        # Giving up saves the last report, which names the requests that these users wait for.
        if left := self.list_stopping():
            text = f"{find_place(left[0]) or 'a task'} had not returned {STOP_MAX_S} s after its user was stopped"
            self.report({"msg": text, "traceback": "".join(traceback.format_stack(left[0].gr_frame))})
            gevent.killall(left, block=False)
            gevent.joinall(left, timeout=STOP_GRACE_S)

    def warn_of_slow_user(self) -> None:
        for user in self.list_stopping():
            if place := find_place(user):
                cause = SLOW_ON_STOP if is_in_on_stop(user) else SWALLOWED_KILL
                text = f"{place} still runs {SLOW_LISTENER_S} s after its user was stopped; {cause}"
                return notices.warn("slow_code", text)

    # Who is there.

    def __iter__(self) -> Iterator[Any]:
        """Leaves out a user that is stopping, so a ramp-up replaces it, and a ramp-down does not kill it again."""
        if gevent.getcurrent() in self.chosen:
            return iter(self.chosen[gevent.getcurrent()])
        if self.runner.state == STATE_CLEANUP:
            # The end of a run also applies its stop timeout to users that the file has told to stop.
            left_out = set(filter(is_killed, told_to_stop))
        else:
            left_out = set(filter(is_stopping, told_to_stop)).union(*self.chosen.values())
        # Each step of a ramp iterates several times, so no Python code runs for the other users.
        return filterfalse(left_out.__contains__, self.greenlets)

    def list_stopping(self) -> list[Any]:
        return [greenlet for greenlet in self.greenlets if greenlet and is_stopping(greenlet)]

    def count_by_class(self) -> dict[str, int]:
        """With those that are stopping: they still send requests."""
        counts = Counter(name_class(greenlet) for greenlet in self.greenlets if greenlet.args)
        return {one.__name__: counts[one.__name__] for one in self.runner.user_classes}


def name_class(greenlet: Any) -> str:
    return type(greenlet.args[0]).__name__


def find_place(user: Any) -> str | None:
    frame = next(filter(is_of_project, frames(user.gr_frame)), None)
    return f"{frame.f_code.co_name} ({frame.f_code.co_filename})" if frame else None
