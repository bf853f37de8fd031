"""Users that do not stop. Locust waits for them without a message, and without a limit."""

from __future__ import annotations

import traceback
from typing import Any, Callable

import gevent
from locust.runners import STATE_CLEANUP

from .listeners import SLOW_LISTENER_S
from .local_modules import is_of_project
from .notices import notices
from .patching import frames
from .users import STOP_GRACE_S, is_in_on_stop, list_stopping

# How long the end of a run waits for users, after the stop timeout. `STOP_WAIT` in Rust is longer.
STOP_MAX_S = 60
SLOW_ON_STOP = "the run waits for on_stop, so give its requests a timeout"
SWALLOWED_KILL = "a bare `except:` also catches the GreenletExit that ends a task"


class SlowUsers:
    def __init__(self, runner: Any, report: Callable[[dict[str, str]], None]) -> None:
        """`report` gets the data of Locust's message `exception` if the end of the run gives up on users."""
        self.runner, self.report = runner, report

    def add_stop_timeout(self, seconds: float) -> float:
        return seconds + float(self.runner.environment.stop_timeout or 0)

    def warn_of_one(self, _: Any) -> None:
        for user in list_stopping(self.runner):
            if place := find_place(user):
                cause = SLOW_ON_STOP if is_in_on_stop(user.gr_frame) else SWALLOWED_KILL
                text = f"{place} still runs {SLOW_LISTENER_S} s after its user was stopped; {cause}"
                return notices.warn("slow_code", text)

    def stop_in_time(self, stop_users: Callable[..., None], *arguments: Any, **keywords: Any) -> None:
        """Giving up saves the last report, which names the requests that these users wait for."""
        is_end = self.runner.state == STATE_CLEANUP
        with gevent.Timeout(self.add_stop_timeout(STOP_MAX_S) if is_end else None, False):
            return stop_users(*arguments, **keywords)
        if left := list_stopping(self.runner):
            place = find_place(left[0]) or "a task"
            text = f"{place} had not returned {STOP_MAX_S} s after its user was stopped"
            self.report({"msg": text, "traceback": "".join(traceback.format_stack(left[0].gr_frame))})
            gevent.killall(left, block=False)
            gevent.joinall(left, timeout=STOP_GRACE_S)


def find_place(user: Any) -> str | None:
    frame = next(filter(is_of_project, frames(user.gr_frame)), None)
    return f"{frame.f_code.co_name} ({frame.f_code.co_filename})" if frame else None
