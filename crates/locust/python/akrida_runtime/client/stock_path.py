"""Lowers the cost of the stock path, on which Akrida records more of each request than Locust does.

A session that keeps taking it no longer tries the fast path, and stock code is spared work whose result is known.
"""

from __future__ import annotations

import functools
import math
from http.cookiejar import CookieJar
from typing import Any, Callable

from geventhttpclient.client import HTTPClient
from geventhttpclient.header import Headers
from geventhttpclient.url import URL
from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession

from .caches import remember
from .call import Call
from .cookies import JARS
from .forms import TARGET

STOCK_CALLS_MIN = 8
SKIPPED = "a request after several on the stock path"


def install() -> None:
    for session_type in (HttpSession, FastHttpSession):
        type.__setattr__(session_type, "akrida_stock_calls", 0)
        type.__setattr__(session_type, "akrida_skips_fast_path", False)
    skip_absent_cookies()
    reuse_header_lines()
    for name in ("host", "port"):
        if isinstance(stock := vars(URL).get(name), property) and stock.fget and "_parsed" in dir(URL):
            setattr(URL, name, property(by_authority(stock.fget), stock.fset, stock.fdel, stock.__doc__))


def note_call(session: Any, call: Call) -> None:
    """For one that stock code has carried out. A session that can use Akrida's connections at all keeps trying."""
    session.akrida_stock_calls += 1 if call.stock_reason else -math.inf
    session.akrida_skips_fast_path = session.akrida_stock_calls >= STOCK_CALLS_MIN


def skip_absent_cookies() -> None:
    stock_add, stock_extract = CookieJar.add_cookie_header, CookieJar.extract_cookies

    @functools.wraps(stock_add)
    def add_cookie_header(jar: Any, request: Any) -> None:
        if type(jar) not in JARS or jar._cookies:
            stock_add(jar, request)

    @functools.wraps(stock_extract)
    def extract_cookies(jar: Any, response: Any, request: Any) -> None:
        if type(jar) not in JARS or jar._policy.rfc2965 or response.info().get_all("Set-Cookie", []):
            stock_extract(jar, response, request)

    type.__setattr__(CookieJar, "add_cookie_header", add_cookie_header)
    type.__setattr__(CookieJar, "extract_cookies", extract_cookies)


def reuse_header_lines() -> None:
    """What geventhttpclient writes after the target does not depend on that."""
    stock: Callable[..., str] = HTTPClient._build_request
    known: dict[object, str] = {}

    @functools.wraps(stock)
    def build_request(client: Any, method: Any, target: Any, body: Any = b"", headers: Any = None, **more: Any) -> str:
        defaults, start = client.default_headers, f"{method} {target} "
        is_plain = type(headers) is type(defaults) is Headers and type(body) is bytes and not client.use_proxy
        if not (is_plain and type(target) is str and TARGET.fullmatch(target)) or target[1:2] == "/":
            return stock(client, method, target, body, headers, **more)
        fields = (*dict.values(defaults), *dict.values(headers))
        key = (method, client.host, client.port, client.version, len(body), fields, *more.values())
        try:
            return start + known[key]
        except (KeyError, TypeError):
            # A repeated header is a list.
            pass
        head = stock(client, method, target, body, headers, **more)
        if head.startswith(start) and all(type(field) is tuple and type(field[1]) is str for field in fields):
            remember(known, key, head[len(start) :])
        return head

    type.__setattr__(HTTPClient, "_build_request", build_request)


def by_authority(stock: Callable[[Any], object]) -> Callable[[Any], object]:
    """geventhttpclient parses the host and the port of each request five times."""
    known: dict[object, object] = {}

    def read(url: Any) -> object:
        key = url._parsed[:2]
        return known[key] if key in known else remember(known, key, stock(url))

    return read
