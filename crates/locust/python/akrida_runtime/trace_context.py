"""`--trace-context`: adds a W3C `traceparent` to the headers of each call of `self.client`, on any path."""

from __future__ import annotations

import functools
import random
import types
from collections.abc import Iterable
from typing import Any, Callable

from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession

from .client import patches

HEADER = "traceparent"
# Of `FastHttpSession.request`, after the session.
HEADERS_POSITION = 6

# `share` is that of the sampled traces; None while no header is sent.
state = types.SimpleNamespace(share=None, is_installed=False, random=random.Random())


def configure(share: float | None) -> None:
    """Wraps the clients only once a run asks for it, so that other runs pay nothing."""
    state.share = share
    if share is not None and not state.is_installed:
        state.is_installed = True
        wrap_request(HttpSession, lambda session: session.headers)
        wrap_request(FastHttpSession, lambda session: session.client.default_headers)


def wrap_request(session_type: Any, default_headers: Callable[[Any], Iterable[Any]]) -> None:
    stock = session_type.request

    @functools.wraps(stock)
    def request(session: Any, *arguments: Any, **options: Any) -> Any:
        if state.share is None or has_header(default_headers(session) or ()):
            return stock(session, *arguments, **options)
        if session_type is FastHttpSession and len(arguments) > HEADERS_POSITION:
            before, (headers, *after) = arguments[:HEADERS_POSITION], arguments[HEADERS_POSITION:]
            return stock(session, *before, with_header(headers), *after, **options)
        options["headers"] = with_header(options.get("headers"))
        return stock(session, *arguments, **options)

    session_type.request = request
    for watch in patches.watches:
        watch.accept(stock, request)


def has_header(names: Iterable[Any]) -> bool:
    return any(name.lower() in (HEADER, b"traceparent") for name in names if isinstance(name, (str, bytes)))


def with_header(headers: Any) -> Any:
    """A copy with a new trace, unless they have one of their own."""
    copy = dict(headers) if headers else {}
    if has_header(copy):
        return headers
    draw = state.random
    is_sampled = draw.random() < state.share
    copy[HEADER] = f"00-{draw.getrandbits(128) or 1:032x}-{draw.getrandbits(64) or 1:016x}-0{is_sampled:d}"
    return copy
