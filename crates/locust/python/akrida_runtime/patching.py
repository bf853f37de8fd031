"""Helpers for code that wraps Locust's."""

from __future__ import annotations

import functools
import json
from collections.abc import Iterator
from types import FrameType
from typing import Any, Callable

# Packages whose listeners and classes do not belong to the locustfile. Plugins do belong to it.
RUNTIME_PACKAGES = ("locust", "locust_cloud", "akrida_runtime")


def wrap(owner: object, name: str, wrapper: Callable[..., Any]) -> None:
    """Replaces a function by one that calls `wrapper(original, *arguments)`."""
    original = getattr(owner, name)

    @functools.wraps(original)
    def wrapped(*arguments: Any, **keywords: Any) -> Any:
        return wrapper(original, *arguments, **keywords)

    setattr(owner, name, wrapped)


def module_of(code: object) -> str:
    return str(getattr(code, "__module__", ""))


def is_users_code(code: object) -> bool:
    """Whether a function or class comes from the locustfile or from what it imports."""
    return module_of(code).split(".")[0] not in RUNTIME_PACKAGES


def is_users_frame(frame: FrameType | None) -> bool:
    """The same for running code. A greenlet that was spawned with one of Locust's methods has no calling frame."""
    return frame is None or str(frame.f_globals.get("__name__")).split(".")[0] not in RUNTIME_PACKAGES


def frames(innermost: FrameType | None) -> Iterator[FrameType]:
    while innermost is not None:
        yield innermost
        innermost = innermost.f_back


def is_json(value: object) -> bool:
    try:
        json.dumps(value, allow_nan=False, ensure_ascii=False).encode()
    except (TypeError, ValueError):
        return False
    return True
