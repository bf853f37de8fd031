"""Records a success of the fast path without Locust's `request` and its event, where the file would not see them.

They cost more than the rest of a request.
"""

from __future__ import annotations

import functools
from typing import Any

from locust import User
from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession
from locust.event import EventHook

from . import lazy
from .fast import Exchange
from .link import link
from .patches import Watch
from .tally import tally

SESSION_TYPES = (HttpSession, FastHttpSession)
STOCK_CONTEXT = User.context

patches: Any = None


def watch_locust() -> None:
    """Call it when our own hooks are in place."""
    global patches
    sessions = ("locust.clients.HttpSession", "locust.contrib.fasthttp.FastHttpSession")
    patches = Watch(
        *(f"{session}.{name}" for session in sessions for name in ("_build_url", "_send_request_safe_mode")),
        "locust.clients.ResponseContextManager",
        "locust.clients.ResponseContextManager.*",
        "locust.contrib.fasthttp.FastResponse.raise_for_status",
        "locust.contrib.fasthttp.ResponseContextManager",
        "locust.contrib.fasthttp.ResponseContextManager.*",
        "locust.event.EventHook.fire",
        "requests.Response.raise_for_status",
    )


def is_open(session: Any) -> bool:
    event, user, attributes = session.request_event, session.user, session.__dict__
    return (
        type(event) is EventHook
        and event._handlers == tally.listeners
        and len(event.__dict__) == 1
        and (user is None or getattr(user.context, "__func__", None) is STOCK_CONTEXT)
        and type(session) in SESSION_TYPES
        and "_send_request_safe_mode" not in attributes
        and "_build_url" not in attributes
        and (patches.unchanged_in_batch == link.batch or not patches.reason())
    )


def record(method: Any, name: Any, exchange: Exchange) -> None:
    tally.record(method, name, exchange.total.took_us / 1000, len(exchange.content), exchange.phases(), exchange)


def extend(context_manager: Any) -> None:
    """Lets Locust's class finish responses that have `akrida_call`: method, name, URL, start and `request` event."""
    stock_exit = context_manager.__exit__

    @functools.wraps(stock_exit)
    def exit_block(response: Any, kind: Any, error: Any, traceback: Any) -> Any:
        attributes = response.__dict__
        call = attributes.get("akrida_call")
        if call is None:
            return stock_exit(response, kind, error, traceback)
        exchange, verdict = attributes["akrida_exchange"], response._manual_result
        is_success = verdict is True or (verdict is None and response.status_code < 400 and "error" not in attributes)
        method, name, _, _, event = call
        if kind is None and is_success and "request_meta" not in attributes and event._handlers == tally.listeners:
            record(method, name, exchange)
            return True
        response.akrida_phases = exchange.phases()
        return stock_exit(response, kind, error, traceback)

    context_manager.__exit__ = exit_block
    lazy.add_attributes(
        context_manager,
        _entered=lambda *_: False,
        _request_event=lambda response, _: response.akrida_call[-1],
        request_meta=request_meta,
    )


def request_meta(response: Any, exchange: Exchange) -> dict[str, Any]:
    method, name, url, start_time, _ = response.akrida_call
    return {
        "request_type": method,
        "response_time": exchange.total.took_us / 1000,
        "name": name,
        "context": {},
        "response": response,
        "exception": None,
        "start_time": start_time,
        "url": url,
        "response_length": len(exchange.content),
    }
