"""Turns the settings of requests into forms, timeouts and the statuses that the fast path may take."""

from __future__ import annotations

import functools
import operator
import os
import re
import time
import types
from collections.abc import Container
from typing import Any, NamedTuple

import requests
import urllib3
from locust import clients
from requests import PreparedRequest
from requests.adapters import HTTPAdapter
from requests.auth import _basic_auth_str
from requests.structures import CaseInsensitiveDict
from requests.utils import get_netrc_auth, select_proxy

from .caches import ENTRIES_MAX, remember
from .cookies import Site
from .fast import NETWORK_ERROR
from .features import of_requests as features
from .forms import CONTENT_TYPE, COOKIE_LINE, LENGTH, ORIGIN, Form, NotFast, header_line, merge_headers
from .link import NO_TIMEOUT
from .requests_objects import cookie_request
from .requests_tls import shared_settings

CONTENT_TYPES = {"json": "application/json", "form": "application/x-www-form-urlencoded", "multipart": CONTENT_TYPE}
STOCK_ADAPTERS = (clients.LocustHttpAdapter, HTTPAdapter)
DEFAULT_ADAPTER: Any = clients.LocustHttpAdapter(pool_manager=None)
DEFAULT_POOL_SETTINGS = DEFAULT_ADAPTER.poolmanager.connection_pool_kw
# Those that `send` calls.
ADAPTER_METHODS = frozenset(vars(HTTPAdapter)) & {
    "add_headers",
    "build_connection_pool_key_attributes",
    "build_response",
    "cert_verify",
    "get_connection",
    "get_connection_with_tls_context",
    "request_url",
}
# What http.client and urllib3 add to a request that lacks it.
DEFAULT_HEADERS = {"Accept-Encoding": "identity", "User-Agent": f"python-urllib3/{vars(urllib3)['__version__']}"}
# `.netrc` is read again after this time.
ENVIRONMENT_KEPT_S = 1.0

methods_of = operator.attrgetter(*ADAPTER_METHODS)
environment = types.SimpleNamespace(variables=None, expires=0.0, by_origin={})


def pool_settings_of(adapter: Any) -> tuple[object, ...]:
    """What decides on the route besides the request."""
    kind, manager = type(adapter), adapter.poolmanager
    if (
        kind is clients.LocustHttpAdapter
        and len(adapter.__dict__) == len(DEFAULT_ADAPTER.__dict__)
        and type(manager) is urllib3.PoolManager
        and manager.connection_pool_kw == DEFAULT_POOL_SETTINGS
    ):
        return ()
    if (
        kind not in STOCK_ADAPTERS and methods_of(kind) not in map(methods_of, STOCK_ADAPTERS)
    ) or not ADAPTER_METHODS.isdisjoint(adapter.__dict__):
        raise NotFast("a custom adapter")
    if (
        type(manager) is not urllib3.PoolManager
        or manager.pool_classes_by_scheme is not urllib3.poolmanager.pool_classes_by_scheme
    ):
        raise NotFast("a custom connection pool")
    return kind.cert_verify, *shared_settings(manager).items()


class Statuses(NamedTuple):
    """Those that a caller handles, without and with errors of the network."""

    answers: frozenset[int]
    with_errors: frozenset[int]

    @classmethod
    def of(cls, answers: frozenset[int]) -> Statuses:
        return cls(answers, answers | {NETWORK_ERROR})

    def unretried(self, retries: Any, method: str) -> Container[int]:
        if retries.read is False and retries.total == 0 and retries.total is not False and not retries.status_forcelist:
            return self.with_errors if features.errors else self.answers
        return Unretried(self.answers, retries, method)


class Unretried:
    def __init__(self, statuses: frozenset[int], retries: Any, method: str) -> None:
        self.statuses, self.retries, self.method = statuses, retries, method

    def __contains__(self, status: object) -> bool:
        return status in self.statuses and not self.retries.is_retry(self.method, status, True)


def verify_by_environment(origin: str, verify: Any) -> Any:
    """What `trust_env` makes of `verify`. It scans all variables several times, so its answers are cached."""
    variables, now = vars(os.environ)["_data"], time.monotonic()
    if variables != environment.variables or now > environment.expires:
        vars(environment).update(variables=dict(variables), expires=now + ENVIRONMENT_KEPT_S, by_origin={})
    if origin not in environment.by_origin:
        settings = requests.Session().merge_environment_settings(origin, {}, None, None, None)
        is_plain = not select_proxy(origin, settings["proxies"]) and not get_netrc_auth(origin)
        remember(environment.by_origin, origin, is_plain and settings["verify"])
    roots = environment.by_origin[origin]
    if not roots:
        raise NotFast("a proxy or a login from the environment")
    return roots if roots is not True and (verify is None or verify is True) else verify


@functools.lru_cache(maxsize=ENTRIES_MAX)
def normalize(url: str) -> tuple[str, str, str]:
    """The URL as requests prepares it, its origin and its target."""
    request = PreparedRequest()
    request.prepare_url(url, None)
    return str(request.url), *split_prepared(str(request.url))


def split_prepared(url: str) -> tuple[str, str]:
    origin = ORIGIN.match(url)
    target = url[origin.end() :] if origin else ""
    if not origin or target[:1] != "/" or target[-1] == "?" or urllib3.util.url._encode_target(target) != target:
        raise NotFast("an unusual URL")
    return origin[0], target


def timeouts_of(timeout: Any) -> tuple[float, float]:
    connect, transfer = timeout if type(timeout) is tuple else (timeout, timeout)
    if not all(one is None or (type(one) in (int, float) and one > 0) for one in (connect, transfer)):
        raise NotFast("an unusual timeout")
    return connect or NO_TIMEOUT, transfer or NO_TIMEOUT


def make_form(method: str, origin: str, kind: str | None, auth: Any, shape: object, layers: Any) -> Form:
    method, merged = method.upper(), merge_headers(*layers, drops_none=True)
    if "content-length" in merged and not kind:
        raise NotFast("the header Content-Length without a body")
    lines = {key: header_line(*header) for key, header in merged.items()}
    lines.setdefault("cookie", COOKIE_LINE)
    if kind or method not in ("GET", "HEAD"):
        lines["content-length"] = f"Content-Length: {LENGTH}\r\n"
    if kind in CONTENT_TYPES:
        lines.setdefault("content-type", header_line("Content-Type", CONTENT_TYPES[kind]))
    if auth:
        lines["authorization"] = header_line("Authorization", _basic_auth_str(*auth))
    added, host = default_lines(origin, lines), merged.get("host")
    site = Site(cookie_request, origin, host and host[1], copies_jar=True)
    return Form(method, site, [*added.values(), *lines.values()], set(added), (kind, shape))


def default_lines(origin: str, given: Container[str]) -> dict[str, str]:
    """By name. They come before the request's own."""
    authority = re.sub(":443$" if origin[4] == "s" else ":80$", "", origin.partition("://")[2])
    defaults = {"Host": authority, **DEFAULT_HEADERS}
    return {name: header_line(name, value) for name, value in defaults.items() if name.lower() not in given}


def layer_of(headers: Any) -> tuple[Any, ...]:
    if type(headers) is CaseInsensitiveDict:
        return tuple(dict.values(headers._store))
    return tuple(headers.items())
