"""Records a request of the fast path without Locust's `request`, and without its event unless the file listens.

They cost more than the rest of a request.
"""

from __future__ import annotations

import functools
from collections.abc import Container
from typing import Any

from locust import User
from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession, FastResponse
from locust.event import EventHook
from locust.stats import StatsError

from . import lazy, uncounted
from .caches import remember
from .fast import Exchange
from .patches import Watch
from .tally import tally

SESSION_TYPES = (HttpSession, FastHttpSession)
STOCK_CONTEXT = User.context
NO_CONTEXT: dict[str, Any] = {}

patches: Any = None
# What Locust has made of an outcome, and its text: by the type of response, the name, and the status line or error.
failures: dict[tuple[object, ...], tuple[BaseException, str]] = {}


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
    event, attributes = session.request_event, session.__dict__
    return (
        type(event) is EventHook
        and len(event.__dict__) == 1
        and type(session) in SESSION_TYPES
        and "_send_request_safe_mode" not in attributes
        and "_build_url" not in attributes
        and not patches.reason_in_batch()
    )


def context_of(user: Any, given: Any) -> Any:
    """What the event gets. None stands for an empty one, which few requests need."""
    if given is NO_CONTEXT and (user is None or getattr(user.context, "__func__", None) is STOCK_CONTEXT):
        return None
    return {**user.context(), **given} if user else given


def record(response: Any, call: tuple[Any, ...], exchange: Exchange, is_success: bool, verdict: Any = None) -> bool:
    """False if Locust has to: for the file's listeners, and for the first failure of its kind."""
    method, name, _, _, _, event = call
    if event._handlers != tally.listeners:
        return False
    failure = None
    if not is_success:
        failure = (
            (verdict, StatsError.parse_error(verdict)) if verdict else failures.get(kind_of(response, name, exchange))
        )
        if failure is None:
            return False
        response.akrida_failure = failure[0]
    tally.record(method, name, length_of(exchange), exchange, failure)
    if tally.is_paired:
        tally.count_response(method, name, response)
    return True


def kind_of(response: Any, name: Any, exchange: Exchange) -> tuple[object, ...]:
    return type(response), name, exchange.error or exchange.reply.head.partition(b"\r")[0]


def learn(response: Any, meta: dict[str, Any]) -> None:
    """Call it when Locust has judged a response that the file has not changed."""
    error, exchange = meta["exception"], response.akrida_exchange
    if error and exchange.url not in (text := StatsError.parse_error(error)):
        remember(failures, kind_of(response, meta["name"], exchange), (error, text))


def length_of(exchange: Exchange) -> int:
    return (lazy.content_length(exchange.reply.head) or 0) if exchange.content is None else len(exchange.content)


def extend(context_manager: Any, successes: Container[int]) -> None:
    """Lets Locust's class finish responses that have `akrida_call`: method, name, URL, start, context and event."""
    stock_exit = context_manager.__exit__

    @functools.wraps(stock_exit)
    def exit_block(response: Any, kind: Any, error: Any, traceback: Any) -> Any:
        attributes = response.__dict__
        call = attributes.get("akrida_call")
        if call is None:
            return stock_exit(response, kind, error, traceback)
        exchange, verdict = attributes["akrida_exchange"], response._manual_result
        status = exchange.reply.status
        is_plain = kind is None and "request_meta" not in attributes
        is_unjudged = (
            verdict is None and attributes.get("status_code", status) == status and attributes.get("error") is None
        )
        is_success = verdict is True or (is_unjudged and status in successes)
        if is_plain and (verdict or is_unjudged) and record(response, call, exchange, is_success, verdict):
            uncounted.end_block(response)
            return True
        is_typical = is_plain and is_unjudged and "reason" not in attributes
        response.akrida_phases = exchange.phases()
        result = stock_exit(response, kind, error, traceback)
        if is_typical:
            learn(response, response.request_meta)
        return result

    context_manager.__exit__ = exit_block
    lazy.add_attributes(
        context_manager,
        _entered=lambda *_: False,
        _request_event=lambda response, _: response.akrida_call[-1],
        request_meta=request_meta,
    )


def recorded_failure(response: Any) -> Any:
    """One that stands for all of its kind belongs to another response."""
    error = response.__dict__.get("akrida_failure")
    if getattr(error, "response", response) is response or error is response.__dict__.get("_manual_result"):
        return error
    return getattr(response, "error", None) or type(error)(*error.args, response=response)


def request_meta(response: Any, exchange: Exchange) -> dict[str, Any]:
    method, name, url, start_time, context, _ = response.akrida_call
    meta = {
        "request_type": method,
        "response_time": exchange.total.took_us / 1000,
        "name": name,
        "context": {} if context is None else context,
        "response": response,
        "exception": recorded_failure(response),
        "start_time": start_time,
        "url": url,
        "response_length": length_of(exchange),
    }
    # A listener may write its arguments as columns, in their order.
    if isinstance(response, FastResponse):
        meta["response_time"] = meta.pop("response_time")
    return meta
