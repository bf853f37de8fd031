"""Records the requests that were abandoned before the answer came."""

from __future__ import annotations

import functools
import gc
import traceback
from collections.abc import Iterable
from time import time
from types import FrameType
from typing import Any, Callable
from urllib.parse import urlsplit
from weakref import WeakSet

from gevent import GreenletExit, Timeout
from greenlet import greenlet
from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession
from requests import Request
from requests.sessions import merge_setting

from ..patching import frames
from .tally import tally

# A kill, or a `gevent.Timeout` around the call. Locust reports nothing of such a request.
INTERRUPTIONS = (GreenletExit, Timeout)
# Of requests and of geventhttpclient.
FILE_ENCODERS = ("_encode_files", "_encode_multipart_formdata")
# Greenlets whose request was in flight at a last report.
recorded: WeakSet[Any] = WeakSet()


def record(kill: BaseException, session: Any, call: tuple[Any, Any, Any, Any], start_time: float) -> None:
    """`call` has the method, URL, name and query parameters that `request` was given."""
    if is_in_flight(frame for frame, _ in traceback.walk_tb(kill.__traceback__)):
        tally.count_interrupted(kill)
        record_age(session, call, start_time)


def record_remaining() -> None:
    """For the end of a run. The stop does not kill the greenlets that tasks have spawned, and nothing lists them."""
    for waiting in [one for one in gc.get_objects() if issubclass(type(one), greenlet)]:
        stack = list(frames(waiting.gr_frame))
        depth = next((depth for depth, frame in enumerate(stack) if is_request(frame)), None)
        if depth is not None and is_in_flight(stack[:depth]):
            given = stack[depth].f_locals
            call = (given["method"], given["url"], given["name"], given["options"].get("params"))
            tally.interrupted += 1
            record_age(given["session"], call, given["start_time"])
            recorded.add(waiting)


def is_request(frame: FrameType) -> bool:
    """Whether it is of one of the functions that call `record`."""
    is_ours = str(frame.f_globals.get("__name__")).startswith(str(__package__))
    return is_ours and frame.f_code.co_name == "request" and "start_time" in frame.f_locals


def is_in_flight(called: Iterable[FrameType]) -> bool:
    """Files are read before the request is sent, and a listener runs after the answer."""
    return not any(
        frame.f_code.co_name in FILE_ENCODERS or frame.f_globals.get("__name__") == "locust.event" for frame in called
    )


def record_age(session: Any, call: tuple[Any, Any, Any, Any], start_time: float) -> None:
    method, url, name, params = call
    name = name or getattr(session, "request_name", None) or default_name(session, url, params)
    tally.unanswered_us.setdefault((str(name), str(method)), []).append(round((time() - start_time) * 1e6))


def default_name(session: Any, url: Any, params: Any) -> Any:
    """The name that Locust would have given the request."""
    if not isinstance(session, HttpSession):
        return url
    http_session: Any = session
    try:
        params = merge_setting(params, session.params)
        return Request("GET", http_session._build_url(url), params=params).prepare().path_url
    except (ValueError, TypeError):
        return urlsplit(str(url)).path


def watch_stock_clients() -> None:
    """The native client does the same in its own `request`."""
    session_types: list[Any] = [HttpSession, FastHttpSession]
    for session_type in session_types:
        session_type.request = watch(session_type.request)


def watch(stock_request: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(stock_request)
    def request(session: Any, method: Any, url: Any, name: Any = None, *arguments: Any, **options: Any) -> Any:
        start_time = time()
        try:
            return stock_request(session, method, url, name, *arguments, **options)
        except INTERRUPTIONS as kill:
            record(kill, session, (method, url, name, options.get("params")), start_time)
            raise

    return request
