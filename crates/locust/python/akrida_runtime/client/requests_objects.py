"""The responses, requests and errors of requests on the fast path. Most of their attributes are made on demand."""

from __future__ import annotations

import copy
import datetime
from collections import OrderedDict
from typing import Any, NamedTuple

import requests
from locust import clients
from requests import PreparedRequest, Response
from requests.cookies import MockRequest, RequestsCookieJar
from requests.structures import CaseInsensitiveDict
from urllib3.exceptions import MaxRetryError

from . import cookies, fast, lazy
from .fast import Exchange
from .raw_response import RawResponse


class Arguments(NamedTuple):
    # As the request object shows it.
    body: Any
    adapter: Any
    explicit_name: str | None


class SentRequest(NamedTuple):
    """What a request object needs of its exchange, which cannot be pickled."""

    head: str
    hidden: set[str]
    cookies: list[Any]


def install() -> None:
    lazy.add_attributes(
        Response,
        _next=next_request,
        connection=lambda _, exchange: exchange.arguments.adapter,
        cookies=received_cookies,
        elapsed=elapsed,
        encoding=encoding,
        headers=headers,
        history=history,
        raw=lambda _, exchange: None if exchange.error else RawResponse(exchange, is_read=exchange.rest is None),
        reason=reason,
        request=sent_request,
        url=lambda _, exchange: None if exchange.error else exchange.url,
    )
    lazy.add_attributes(
        PreparedRequest,
        _body_position=lambda *_: None,
        _cookies=sent_cookies,
        headers=lambda _, sent: CaseInsensitiveDict(lazy.headers_in(sent.head, sent.hidden)),
        hooks=lambda *_: requests.hooks.default_hooks(),
    )
    if "error" in vars(clients.ResponseContextManager):
        lazy.add_attributes(
            clients.ResponseContextManager,
            error=lambda response, exchange: exchange.error and error_of(exchange, response.request),
        )


def response_of(exchange: Exchange, kind: Any = Response) -> Any:
    response, is_whole = object.__new__(kind), exchange.rest is None and not exchange.error
    response.__dict__ = {
        "akrida_exchange": exchange,
        "status_code": exchange.reply.status,
        "_content": is_whole and exchange.content,
        "_content_consumed": is_whole,
    }
    return response


def error_of(exchange: Exchange, request: PreparedRequest) -> BaseException:
    """The error of an earlier request, with this one in its place. Both have the same cause."""
    (inner,) = exchange.error.args
    if type(inner) is MaxRetryError:
        earlier, inner = inner, MaxRetryError(inner.pool, exchange.target, inner.reason)
        inner.__cause__, inner.__context__ = earlier.__cause__, earlier.__context__
    error: BaseException = type(exchange.error)(inner, request=request)
    error.__context__ = inner
    return error


def next_request(response: Any, exchange: Exchange) -> Any:
    if exchange.reply.status not in fast.REDIRECTS or (exchange.content is None and exchange.previous is None):
        return None
    session: Any = requests.Session()
    session.trust_env, earlier = False, response.history
    following = next(session.resolve_redirects(response, response.request, yield_requests=True), None)
    response.history = earlier
    return following


def cookie_request(url: str, host_header: str | None) -> Any:
    request = PreparedRequest()
    request.url, request.headers = url, CaseInsensitiveDict({"Host": host_header} if host_header else {})
    return MockRequest(request)


def reason(_: object, exchange: Exchange) -> str | None:
    head = exchange.reply.head
    return head[len("HTTP/1.1 200 ") : head.index(b"\r")].strip().decode() if head else None


def sent_request(response: object, exchange: Exchange) -> PreparedRequest:
    request, (body, _, name) = object.__new__(PreparedRequest), exchange.arguments
    sent = fast.new_tuple(SentRequest, (exchange.sent_head, exchange.form.hidden, exchange.cookies))
    request.__dict__ = {"method": exchange.form.method, "url": exchange.url, "body": body, "akrida_exchange": sent}
    if name:
        request.__dict__["_explicit_name"] = name
    return request


def history(_: object, exchange: Exchange) -> list[Response]:
    return [redirect_of(hop) for hop in exchange.hops()[:-1]]


def redirect_of(exchange: Exchange) -> Any:
    response = response_of(exchange)
    response._content = exchange.reply.body
    return response


def headers(_: object, exchange: Exchange) -> Any:
    made: Any = object.__new__(CaseInsensitiveDict)
    entries = lazy.entries_in(exchange.reply.head)
    store = made._store = OrderedDict(entries)
    if len(store) < len(entries):
        store.clear()
        for key, (name, value) in entries:
            store[key] = (store[key][0], f"{store[key][1]}, {value}") if key in store else (name, value)
    return made


def encoding(_: object, exchange: Exchange) -> str | None:
    return lazy.encoding_of(b", ".join(lazy.CONTENT_TYPE.findall(exchange.reply.head)).decode())


def received_cookies(_: object, exchange: Exchange) -> RequestsCookieJar:
    jar = RequestsCookieJar()
    cookies.store(jar, exchange.form.site, exchange.target, exchange.reply.head)
    return jar


def sent_cookies(_: object, sent: SentRequest) -> RequestsCookieJar:
    jar = RequestsCookieJar()
    for cookie in sent.cookies:
        jar.set_cookie(copy.copy(cookie))
    return jar


def elapsed(_: object, exchange: Exchange) -> datetime.timedelta:
    return datetime.timedelta(microseconds=exchange.reply.first_byte_us)
