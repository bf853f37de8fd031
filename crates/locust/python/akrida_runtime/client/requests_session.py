"""Does the work of `Session.request` and `Session.send` for a session that has neither patches nor overrides."""

from __future__ import annotations

import functools
import operator
import types
from collections import OrderedDict
from datetime import timedelta
from time import perf_counter
from typing import Any

import requests
from locust import clients
from requests import sessions
from requests.hooks import dispatch_hook
from requests.sessions import SessionRedirectMixin, merge_setting

from .call import current_call
from .fast import REDIRECTS
from .features import of_requests as features
from .patches import Watch
from .raw_response import take_content
from .requests_transport import run_hop

SESSION_METHODS = ("send", "prepare_request", "get_adapter", "merge_environment_settings")
REDIRECT_METHODS = frozenset(name for name in vars(SessionRedirectMixin) if not name.startswith("__")) - {"send"}
WATCHED = (
    *(f"{owner}.{name}" for owner in ("requests.Session", "locust.clients.HttpSession") for name in SESSION_METHODS),
    *(f"locust.clients.HttpSession.{name}" for name in REDIRECT_METHODS),
)
REQUEST_OPTIONS = frozenset(("auth", "cookies", "data", "files", "headers", "hooks", "json", "params"))
OPTIONS = REQUEST_OPTIONS | {"allow_redirects", "cert", "stream", "timeout", "verify"}
SESSIONS_MODULE = vars(sessions)

methods_of = operator.attrgetter(*SESSION_METHODS)
# What unpatched code has: `methods`, `patches`.
stock = types.SimpleNamespace()


def install() -> None:
    stock_request: Any = requests.Session.request

    @functools.wraps(stock_request)
    def request(session: Any, method: Any, url: Any, *arguments: Any, **options: Any) -> Any:
        call = current_call()
        is_known = features.sessions and not arguments and OPTIONS.issuperset(options) and type(url) is str
        if (
            not is_known
            or call is None
            or call.is_reference
            or session.trust_env
            or session.proxies
            or not has_stock_redirects(session)
            or is_overridden(session)
            or stock.patches.reason_in_batch()
        ):
            return stock_request(session, method, url, *arguments, **options)
        follows = options.pop("allow_redirects", True)
        settings = {"timeout": options.pop("timeout", None), "proxies": OrderedDict()}
        for name in ("stream", "verify", "cert"):
            own, of_session = options.pop(name, None), getattr(session, name)
            settings[name] = of_session if own is None else merge_setting(own, of_session)
        options.update(data=options.get("data") or {}, params=options.get("params") or {})
        prepared = session.prepare_request(requests.Request(method.upper(), url, **options))
        return run_hop(functools.partial(send, session, follows), session, prepared, settings)

    type.__setattr__(requests.Session, "request", request)
    stock.methods, stock.patches = methods_of(clients.HttpSession), Watch(*WATCHED)


def is_overridden(session: Any) -> bool:
    by_class = type(session) is not clients.HttpSession and methods_of(type(session)) != stock.methods
    return by_class or not session.__dict__.keys().isdisjoint(SESSION_METHODS)


def has_stock_redirects(session: Any) -> bool:
    return type(session) is clients.HttpSession and session.__dict__.keys().isdisjoint(REDIRECT_METHODS)


def send(session: Any, follows: bool, request: Any, **settings: Any) -> Any:
    """Only the status of a redirect has the headers parsed, which is most of the saving."""
    began = perf_counter()
    response = session.get_adapter(request.url).send(request, **settings)
    response.elapsed = timedelta(seconds=perf_counter() - began)
    response = dispatch_hook("response", request.hooks, response, **settings)
    for hop in (*response.history, response):
        SESSIONS_MODULE["extract_cookies_to_jar"](session.cookies, request if hop is response else hop.request, hop.raw)
    if response.status_code in REDIRECTS:
        later = session.resolve_redirects(response, request, yield_requests=not follows, **settings)
        if follows:
            hops = [response, *later]
            response = hops.pop()
            response.history = hops or response.history
        else:
            response._next = next(later, None)
    if not settings["stream"]:
        take_content(response)
    return response
