"""All that this package uses of Locust's private parts, and the check that the installed version has them.

No other module names one, except that `client/` may name those that are listed here, since a call costs too much there.
"""

from __future__ import annotations

import importlib
import inspect
import operator
import re
import sys
from types import FrameType
from typing import Any, Callable, NamedTuple

import locust
from locust.event import EventHook

OLDEST_TESTED, NEWEST_TESTED = "2.15.1", "2.49"

# Without one of these, no locustfile is loaded. Those without an underscore are missing in Locust's documentation.
REQUIRED = {
    "clients.ResponseContextManager": ("_entered", "_report_request"),
    "contrib.fasthttp.ResponseContextManager": ("_entered", "_report_request"),
    "env.Environment": ("_tasks_filtered",),
    "event.EventHook": ("_handlers",),
    "runners.MasterRunner": ("_users_dispatcher", "worker_indexes", "worker_index_max"),
    "runners.Runner": (
        "custom_messages",
        "shape_greenlet",
        "spawn_users",
        "spawning_greenlet",
        "stop_users",
        "target_user_classes_count",
        "user_greenlets",
    ),
    "runners.WorkerRunner": ("_send_stats", "start_worker", "stats_reporter"),
    "user.task.TaskSet": ("_sleep", "_state", "execute_next_task"),
    "user.users.User": ("_state",),
}
# Only `client/` uses these. Without one, its self-check or the request itself falls back to Locust's code.
OF_FAST_PATH = (
    "_build_url",
    "_catch_response",
    "_construct_basic_auth_str",
    "_encode_form",
    "_explicit_name",
    "_manual_result",
    "_preloaded_ssl_context",
    "_request_event",
    "_send_request_safe_mode",
)
# Methods of `StatsEntry` in older versions. They are only watched for patches.
STATS_HELPERS = ("_log_response_time", "_log_time_of_request")

# The method of `TaskSet` that sleeps for the wait time.
SLEEP = "_sleep"
STOCK_FIRE = EventHook.fire.__code__

# The list of a hook's listeners itself, not a copy.
get_listeners: Callable[[Any], list[Any]] = operator.attrgetter("_handlers")
# One of Locust's `LOCUST_STATE_*`, or None before the user runs.
get_state: Callable[[Any], str | None] = operator.attrgetter("_state")


def set_state(user: Any, state: str) -> None:
    user._state = state


def send_stats(worker_runner: Any) -> None:
    worker_runner._send_stats()


def get_dispatcher(runner: Any) -> Any:
    return runner._users_dispatcher


def set_dispatcher(runner: Any, dispatcher: object) -> None:
    runner._users_dispatcher = dispatcher


def filter_tasks_again(environment: Any) -> None:
    """Makes the next start apply the tags."""
    environment._tasks_filtered = False


class Firing(NamedTuple):
    """A call of `EventHook.fire`."""

    hook: Any
    keywords: dict[str, Any]
    # The listeners that were added after the one that is being called.
    later: list[Any]


def read_firing(frame: FrameType) -> Firing | None:
    """None for a frame of other code. Variables are found by their values, so their names do not matter."""
    # The locustfile may have wrapped or replaced it.
    if frame.f_code is not STOCK_FIRE and frame.f_code is not EventHook.fire.__code__:
        return None
    parameters, _, keywords, variables = inspect.getargvalues(frame)
    if not parameters or not isinstance(variables.get(parameters[0]), EventHook):
        return None
    hook, current = variables[parameters[0]], next(filter(callable, variables.values()), None)
    listeners = get_listeners(hook)
    later = listeners[listeners.index(current) + 1 :] if current in listeners else []
    return Firing(hook, variables[keywords] if keywords else {}, later)


def read_pace(wait_time: object) -> Any:
    """The argument of `constant_pacing`, also of `constant_throughput`'s call of it; 0 for any other function."""
    if not getattr(wait_time, "__qualname__", "").startswith("constant_pacing."):
        return 0
    cells = (cell.cell_contents for cell in getattr(wait_time, "__closure__", None) or ())
    return next((value for value in cells if not callable(value)), 0)


def find_incompatibility() -> str | None:
    """Call it before anything is patched."""
    missing = [f"locust.{path}.{name}" for path, names in REQUIRED.items() for name in names if not has(path, name)]
    if not missing and not can_read_firing():
        missing.append("the variables of locust.event.EventHook.fire")
    if read_pace(locust.constant_pacing(3)) != 3:
        missing.append("the variables of locust.constant_pacing")
    if not missing:
        return None
    return (
        f"Locust {locust.__version__} lacks what Akrida uses: {', '.join(missing)}; "
        f"install one of the tested versions, {OLDEST_TESTED} to {NEWEST_TESTED}, or upgrade Akrida"
    )


def describe_untested() -> str | None:
    def parse(version: str) -> list[int]:
        return [int(number) for number in re.findall(r"\d+", version)[:2]]

    if parse(locust.__version__) <= parse(NEWEST_TESTED):
        return None
    return f"Locust {locust.__version__} is newer than {NEWEST_TESTED}, the newest that this Akrida was tested with"


def has(path: str, name: str) -> bool:
    """An attribute of instances counts if a method names it, because creating a runner would start it."""
    module, _, class_name = path.rpartition(".")
    try:
        owner = getattr(importlib.import_module(f"locust.{module}"), class_name)
    except (ImportError, AttributeError):
        return False
    methods = (inspect.unwrap(one) for base in owner.__mro__ for one in vars(base).values() if inspect.isfunction(one))
    return hasattr(owner, name) or any(name in method.__code__.co_names for method in methods)


def can_read_firing() -> bool:
    hook: Any = EventHook()
    seen = []

    def look(**_: Any) -> None:
        seen.append(read_firing(sys._getframe(1)))

    hook.add_listener(look)
    hook.add_listener(dict)
    hook.fire(value=1)
    return seen == [Firing(hook, {"value": 1}, [dict])]
