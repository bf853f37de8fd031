"""How a single user stops, so that every request that reaches the target is counted."""

from __future__ import annotations

import inspect
import logging
import sys
from collections import Counter
from types import FrameType, SimpleNamespace
from typing import Any, Callable

import gevent
from gevent.event import AsyncResult
from locust import User, runners
from locust.exception import StopUser
from locust.runners import Runner
from locust.user import users
from locust.user.task import LOCUST_STATE_RUNNING, LOCUST_STATE_STOPPING, LOCUST_STATE_WAITING

from .ledger import ledger
from .locust_private import get_listeners, get_state, read_firing, set_state
from .patching import frames, module_of, wrap
from .user_state import find_state, is_in_on_stop, record_stop

# How long a task may go on where Locust would kill it at once. `STOP_GRACE` in Rust is the same.
STOP_GRACE_S = 1.0
PYTEST_USER: Any = getattr(users, "PytestUser", ())


def let_requests_finish() -> None:
    """Without a stop timeout Locust kills tasks in mid-request. Call it before the file can patch `User.stop`."""

    def stop(original: Callable[..., bool], user: Any, force: bool = False) -> bool:
        task = user.greenlet
        if task is not None:
            ledger.note_stop(user, task)
            record_stop(task, is_kill=False)
        if not force and get_state(user) == LOCUST_STATE_STOPPING:
            # The end of the run has chosen it again, for which older versions raise an exception.
            return False
        if get_state(user) == LOCUST_STATE_WAITING and task is not gevent.getcurrent():
            if kill_in_wait(user):
                task.join()
                return True
            if not force:
                return False
        if (
            not force
            or task is gevent.getcurrent()
            or get_state(user) not in (LOCUST_STATE_RUNNING, LOCUST_STATE_STOPPING)
        ):
            return original(user, force=force)
        set_state(user, LOCUST_STATE_STOPPING)
        record_stop(task, is_kill=True)
        if isinstance(user, PYTEST_USER):
            # Its loop does not look at the state, and would start tests for the whole grace period.
            user.functions = [SimpleNamespace(obj=exit_user)] * len(user.functions)
        task.join(timeout=STOP_GRACE_S)
        if is_in_on_stop(task):
            task.join()
        return True if task.dead else original(user, force=True)

    wrap(Runner, "stop", log_further_requests)
    wrap(User, "stop", stop)
    vars(runners)["inspect"] = SourcelessInspect()


class SourcelessInspect:
    """`Runner.stop` logs its caller. For that, `inspect` looks at every module, and holds up all users for 0.2 s."""

    def __getattr__(self, name: str) -> Any:
        return getattr(inspect, name)

    def stack(self, *_: Any, **__: Any) -> list[Any]:
        return [inspect.FrameInfo(frame, *self.getframeinfo(frame)) for frame in frames(sys._getframe(1))]

    def getframeinfo(self, frame: FrameType, *_: Any, **__: Any) -> inspect.Traceback:
        return inspect.Traceback(frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name, None, None)


def log_further_requests(stop: Callable[..., None], runner: Any, *arguments: Any, **keywords: Any) -> None:
    """Stops the runner, and says if tasks have gone on to send what Locust would not have."""
    if runner.environment.stop_timeout or not runner.user_greenlets:
        return stop(runner, *arguments, **keywords)
    requests: Counter[object] = Counter()

    def count(**_: Any) -> None:
        if not is_in_on_stop(gevent.getcurrent()):
            requests[gevent.getcurrent()] += 1

    listeners = get_listeners(runner.environment.events.request)
    listeners.append(count)
    try:
        stop(runner, *arguments, **keywords)
    finally:
        listeners[:] = [listener for listener in listeners if listener is not count]
    # The first of each may have been in flight.
    if further := sum(requests.values()) - len(requests):
        logging.info("requests that tasks sent in their second after the stop, unlike in Locust: at least %d", further)


def exit_user(_: object) -> None:
    raise gevent.GreenletExit


def kill_in_wait(user: Any) -> bool:
    """An ordinary kill takes effect later, and may hit the next request. False if the wait has ended first."""
    is_waiting = AsyncResult()

    def kill() -> None:
        is_waiting.set(get_state(user) == LOCUST_STATE_WAITING)
        if not is_waiting.value:
            set_state(user, LOCUST_STATE_STOPPING)
        elif not user.greenlet.dead and not find_state(user.greenlet).is_killed:
            record_stop(user.greenlet, is_kill=True)
            user.greenlet.throw()

    gevent.get_hub().loop.run_callback(kill)
    return bool(is_waiting.get())


def sleep_between_tasks(user: Any, seconds: float) -> None:
    """As in Locust's wait, a stop ends the user at once."""
    set_state(user, LOCUST_STATE_WAITING)
    gevent.sleep(seconds)
    if get_state(user) == LOCUST_STATE_STOPPING:
        raise StopUser
    set_state(user, LOCUST_STATE_RUNNING)


def exit_if_user(runner: Any) -> None:
    """Ends the current greenlet if it is a user's. In Locust, too, a user gets no further than its `runner.quit()`."""
    if gevent.getcurrent() not in runner.user_greenlets:
        return
    events = runner.environment.events
    for frame in frames(inspect.currentframe()):
        firing = read_firing(frame)
        if firing and firing.hook in (events.request, events.user_error):
            # The caller is a listener. The one that counts the request or the exception may come after it.
            for listener in firing.later:
                if module_of(listener) == "locust.runners":
                    listener(**firing.keywords)
    raise gevent.GreenletExit
