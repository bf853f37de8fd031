"""Records the requests that were abandoned before the answer came."""

from __future__ import annotations

import functools
import traceback
from time import time
from typing import Any, Callable
from urllib.parse import urlsplit

from gevent import GreenletExit, Timeout
from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession
from requests import Request
from requests.sessions import merge_setting

from .tally import tally

# A kill, or a `gevent.Timeout` around the call. Locust reports nothing of such a request.
INTERRUPTIONS = (GreenletExit, Timeout)
# Of requests and of geventhttpclient.
FILE_ENCODERS = ("_encode_files", "_encode_multipart_formdata")


def record(kill: BaseException, session: Any, call: tuple[Any, Any, Any, Any], start_time: float) -> None:
    """`call` has the method, URL, name and query parameters that `request` was given."""
    for frame, _ in traceback.walk_tb(kill.__traceback__):
        # Files are read before the request is sent, and a listener runs after the answer.
        if frame.f_code.co_name in FILE_ENCODERS or frame.f_globals.get("__name__") == "locust.event":
            return
    method, url, name, params = call
    name = name or getattr(session, "request_name", None) or default_name(session, url, params)
    tally.count_interrupted(kill)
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
