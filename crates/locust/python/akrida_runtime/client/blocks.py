"""Finds the calls with `catch_response=True` that Locust never logs."""

from __future__ import annotations

import functools
from collections import Counter
from typing import Any, Callable

from locust import clients
from locust.contrib import fasthttp

NAMES_SHOWN = 3

# By method and name.
unlogged: Counter[tuple[object, object]] = Counter()


def begin(response: Any, key: tuple[object, object]) -> None:
    response.akrida_block = key
    unlogged[key] += 1


def end(response: Any) -> None:
    if key := response.__dict__.pop("akrida_block", None):
        unlogged[key] -= 1


def take_warning() -> str | None:
    """For the end of a run."""
    names = [f"{method} {name}" for (method, name), _ in (+unlogged).most_common()]
    unlogged.clear()
    if not names:
        return None
    shown = ", ".join(sorted(names[:NAMES_SHOWN])) + (" and others" if len(names) > NAMES_SHOWN else "")
    return (
        f"Locust has left requests of {shown} out of the statistics: with catch_response=True, a request counts only "
        "if its `with` block runs to its end, or calls success() or failure() before an exception or the stop"
    )


def watch_stock_clients() -> None:
    """The fast path calls `begin` and `end` itself."""
    kinds: list[Any] = [clients.ResponseContextManager, fasthttp.ResponseContextManager]
    for kind in kinds:
        if hasattr(kind, "wrap_response"):
            kind.wrap_response = classmethod(beginning(kind.wrap_response.__func__))
        else:
            kind.__init__ = beginning(kind.__init__)
        if hasattr(kind, "_report_request"):
            kind._report_request = ending(kind._report_request)


def beginning(construct: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(construct)
    def wrapper(owner: Any, *arguments: Any, **keywords: Any) -> Any:
        made = construct(owner, *arguments, **keywords)
        response = owner if made is None else made
        if (meta := response.__dict__.get("request_meta")) and hasattr(response, "_report_request"):
            begin(response, (str(meta.get("request_type")), str(meta.get("name"))))
        return made

    return wrapper


def ending(report: Callable[..., None]) -> Callable[..., None]:
    @functools.wraps(report)
    def wrapper(response: Any, *arguments: Any, **keywords: Any) -> None:
        end(response)
        report(response, *arguments, **keywords)

    return wrapper
