"""Counts what users do with their time. `UserTime` in Rust describes the figures.

Requests and tasks only note when they have ended, so no work is done for users that nothing happens to.
"""

from __future__ import annotations

import functools
import math
import os
import sys
from collections import Counter
from collections.abc import Mapping
from time import monotonic
from types import FrameType
from typing import Any, Callable

from gevent import GreenletExit, getcurrent
from locust import TaskSet, User
from locust.exception import StopUser
from locust.user.task import LOCUST_STATE_WAITING

from .internal_errors import FileValues
from .local_modules import is_of_project
from .locust_private import get_state, read_pace
from .patching import frames, is_users_frame

# A user in these waits for a response or a row, which is reported even if it never comes.
REPORTING_MODULES = (
    "akrida_runtime.client.",
    "akrida_runtime.rows",
    "locust.clients",
    "locust.contrib.fasthttp",
    "requests.models",
)
# A shorter silence is not reported. `ROW_WAIT_MIN` in Rust is the same.
SILENCE_MIN_S = 1
# `FLOW_MIN_US` in Rust is the same.
STREAM_FLOW_MIN_S = 2


class ClassTime:
    def __init__(self) -> None:
        self.live = self.finished = self.gone = 0
        self.counted_until = monotonic()
        self.longest_silence_s = 0.0
        self.clear()

    def clear(self) -> None:
        self.live_s = self.finished_s = self.gone_s = self.paced_s = self.overrun_s = self.after_end_s = 0.0
        self.open_silences_ms: Counter[int] = Counter()
        # The longest of those, and its place.
        self.longest_open = (0.0, "")

    def advance(self) -> ClassTime:
        """Counts the time until now, as is due before a count changes."""
        now = monotonic()
        elapsed_s, self.counted_until = now - self.counted_until, now
        self.live_s += self.live * elapsed_s
        self.finished_s += self.finished * elapsed_s
        self.gone_s += self.gone * elapsed_s
        return self

    def add_open_silence(self, silence_s: float, place: str) -> None:
        self.open_silences_ms[round(silence_s * 1000)] += 1
        self.longest_open = max(self.longest_open, (silence_s, place))

    def take(self) -> dict[str, Any]:
        self.advance()
        names = ("live", "finished", "gone", "longest_silence", "paced", "overrun", "after_end")
        taken: dict[str, Any] = {f"{name}_us": max(round(getattr(self, f"{name}_s") * 1e6), 0) for name in names}
        taken["open_silences"] = {ms * 1000: count for ms, count in self.open_silences_ms.items()}
        taken["place"] = self.longest_open[1]
        self.clear()
        return taken


class Progress:
    """That of one user, and of the greenlets that it has spawned."""

    __slots__ = (
        "at",
        "has_ended_task",
        "has_succeeded",
        "is_planned",
        "is_stopped",
        "is_working",
        "pace_s",
        "task_at",
        "time",
    )

    def __init__(self, time: ClassTime, is_working: bool = False) -> None:
        self.time, self.is_working = time, is_working
        self.at = self.task_at = monotonic()
        self.has_succeeded = self.has_ended_task = self.is_stopped = False
        # One of an open model is not: the next arrival gets another user.
        self.is_planned = True
        self.pace_s = 0.0


class Ledger:
    def __init__(self) -> None:
        self.classes: dict[str, ClassTime] = {}
        # Of requests that no user has spawned. Any user may be waiting for them.
        self.unowned = Progress(ClassTime())
        # When the end of the run began to stop the users.
        self.ended_at = math.inf

    def install(self, runner: Any) -> None:
        hook_task_loops()
        events = runner.environment.events
        events.test_start.add_listener(self.begin_run)
        events.user_error.add_listener(note_exception)

    def end_run(self) -> None:
        self.ended_at = min(self.ended_at, monotonic())
        self.keep_ended({})

    def begin_run(self, **_: Any) -> None:
        self.ended_at = math.inf
        self.keep_ended({})
        for time in self.classes.values():
            time.advance().longest_silence_s = 0.0

    def add(self, greenlet: Any) -> None:
        """For one that is added to the runner's users."""
        user = next(iter(greenlet.args), None)
        if isinstance(user, User):
            name = type(user).__name__
            time = self.classes.get(name) or self.classes.setdefault(name, ClassTime())
            time.advance().live += 1
            # A `run` of its own has no phases that could be told apart.
            greenlet.akrida_progress = Progress(time, is_working=type(user).run is not User.run)
            greenlet.rawlink(self.remove)

    def remove(self, greenlet: Any) -> None:
        progress = greenlet.akrida_progress
        time = progress.time.advance()
        time.live -= 1
        time.after_end_s = max(time.after_end_s, progress.at - self.ended_at)
        if progress.is_planned and not progress.is_stopped:
            has_worked = progress.is_working and progress.has_succeeded
            time.finished += has_worked
            time.gone += not has_worked

    def keep_ended(self, unreplaced: Mapping[str, int]) -> None:
        """So many users of each class are still planned, and have ended. The others were replaced or are not wanted."""
        for name, time in self.classes.items():
            ended, kept = time.finished + time.gone, unreplaced.get(name, 0)
            if ended > kept:
                time.advance().gone = time.gone * kept // ended
                time.finished = kept - time.gone

    def note_stop(self, user: Any, greenlet: Any) -> None:
        """Call it before a user is stopped."""
        progress = getattr(greenlet, "akrida_progress", None)
        if progress is None or progress.is_stopped or greenlet is getcurrent():
            return
        progress.is_stopped = True
        silence_s = monotonic() - max(progress.at, self.unowned.at)
        if silence_s < SILENCE_MIN_S or get_state(user) == LOCUST_STATE_WAITING:
            return
        stack = list(frames(greenlet.gr_frame))
        own = find_own_frame(stack)
        if own is None or any(module_name(one).startswith(REPORTING_MODULES) for one in stack[: stack.index(own)]):
            return
        if (sleep_s := find_sleep_s(stack)) is not None:
            # A first task that only sleeps holds a connection open, or has nothing more to do. Other loops poll.
            silence_s = 0 if progress.is_working and not progress.has_ended_task else silence_s - sleep_s
        if silence_s >= SILENCE_MIN_S:
            progress.time.add_open_silence(silence_s, describe_place(own))

    def take(self) -> dict[str, dict[str, Any]]:
        return {name: time.take() for name, time in self.classes.items()}


ledger = Ledger()


def module_name(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def describe_place(frame: FrameType) -> str:
    return f"{os.path.basename(frame.f_code.co_filename)}:{frame.f_lineno} ({frame.f_code.co_name})"


def find_own_frame(stack: list[FrameType]) -> FrameType | None:
    """The innermost of the locustfile's, or else the task of an installed package."""
    return next(filter(is_of_project, stack), None) or next(filter(is_users_frame, reversed(stack)), None)


def find_sleep_s(stack: list[FrameType]) -> float | None:
    """The length of the sleep that a greenlet is in."""
    frame = next((one for one in stack[:3] if (module_name(one), one.f_code.co_name) == ("gevent.hub", "sleep")), None)
    return None if frame is None else float(frame.f_locals["seconds"])


def adopt(greenlet: Any) -> Progress:
    """For a greenlet that is no user's own."""
    owner = greenlet
    while owner is not None and not hasattr(owner, "akrida_progress"):
        parent = getattr(owner, "spawning_greenlet", None)
        owner = parent and parent()
    progress: Progress = ledger.unowned if owner is None else owner.akrida_progress
    greenlet.akrida_progress = progress
    return progress


def find_call_site(owner: Any) -> str:
    """Where a user is in its code, as a `CallSite` of the feeders."""
    if not adopt(owner).is_working:
        return "user_start"
    stack = frames(sys._getframe() if owner is getcurrent() else owner.gr_frame)
    return "task_set_start" if any(frame.f_code.co_name == "on_start" for frame in stack) else "task"


def is_ending() -> bool:
    """Whether the current greenlet is in `on_stop`, or otherwise cleans up after its user's end."""
    return isinstance(sys.exc_info()[1], (GreenletExit, StopUser))


def close_silence(progress: Progress, silence_s: float) -> None:
    """The longest so far has ended, and shows what its class may need."""
    # Users that stop at the end give back what others have waited for since their start, such as an account.
    starts_after_end = progress.is_planned and not progress.is_working and ledger.ended_at < math.inf
    if not is_ending() and not starts_after_end:
        progress.time.longest_silence_s = silence_s


def note_result(is_success: bool) -> None:
    """A request of the current greenlet has ended. This runs for each."""
    try:
        progress = getcurrent().akrida_progress
    except AttributeError:
        progress = adopt(getcurrent())
    now = monotonic()
    silence_s, progress.at = now - progress.at, now
    if silence_s > progress.time.longest_silence_s:
        close_silence(progress, silence_s)
    if is_success is not progress.has_succeeded and not is_ending():
        progress.has_succeeded = is_success


def note_stream_data(silence_s: float) -> None:
    time = adopt(getcurrent()).time
    time.longest_silence_s = max(time.longest_silence_s, silence_s)


def note_silent_stream(silence_s: float, flowed_s: float) -> None:
    """The wait for more of a body was interrupted. One that had only a first burst may be idle by design."""
    progress, own = adopt(getcurrent()), find_own_frame(list(frames(sys._getframe())))
    if progress.is_stopped and flowed_s >= STREAM_FLOW_MIN_S and own:
        progress.time.add_open_silence(silence_s, describe_place(own))


def note_exception(**_: Any) -> None:
    adopt(getcurrent()).has_succeeded = False


def note_out_of_rows(greenlet: Any, is_gone: bool) -> None:
    """Such a user ends, and a notice says why."""
    if not is_ending():
        progress = adopt(greenlet)
        progress.is_working = progress.has_succeeded = not is_gone


def note_row_wait(greenlet: Any, feeder: str, wait_s: float) -> None:
    """It delivers no load, however it ends."""
    progress = adopt(greenlet)
    if wait_s >= SILENCE_MIN_S:
        progress.at = monotonic()
        if progress.is_planned:
            progress.time.add_open_silence(wait_s, f"a wait for a row of `{feeder}`")


def end_task() -> Progress:
    progress = getattr(getcurrent(), "akrida_progress", None) or adopt(getcurrent())
    progress.has_ended_task = True
    if (silence_s := monotonic() - progress.at) > progress.time.longest_silence_s:
        close_silence(progress, silence_s)
    return progress


def begin_work(on_start: Callable[[Any], None], task_set: Any) -> None:
    """The user's own `on_start` has returned. That of its task loop may wait, which is no silence."""
    progress = end_task()
    on_start(task_set)
    progress.is_working, progress.has_succeeded, progress.has_ended_task = True, False, False
    progress.at = progress.task_at = monotonic()
    progress.pace_s = find_pace_s(task_set.user)


def find_pace_s(user: Any) -> float:
    """That of `constant_pacing` or `constant_throughput`; 0 for any other wait time."""
    pace = read_pace(getattr(user.wait_time, "__func__", None))
    with FileValues():
        return float(pace)


@functools.lru_cache(maxsize=None)
def hook_task_loops() -> None:
    stock_wait: Callable[[Any], None] = TaskSet.wait

    def wait(task_set: Any) -> None:
        """This runs for each task, so it avoids generic wrappers."""
        progress = end_task()
        stock_wait(task_set)
        progress.at = now = monotonic()
        if progress.pace_s:
            # A nested set may have a wait time of its own.
            if getattr(task_set.wait_time, "__func__", None) is TaskSet.wait_time:
                progress.time.paced_s += progress.pace_s
                progress.time.overrun_s += now - progress.task_at - progress.pace_s
            progress.task_at = now

    type.__setattr__(TaskSet, "wait", functools.wraps(stock_wait)(wait))
