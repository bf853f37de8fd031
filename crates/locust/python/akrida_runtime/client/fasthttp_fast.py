"""The fast path of `FastHttpUser`. It replaces geventhttpclient below Locust's own `request`."""

from __future__ import annotations

import functools
import re
import types
from time import time
from typing import Any, Callable

import geventhttpclient
from gevent import GreenletExit
from geventhttpclient import url as urls
from geventhttpclient import useragent
from geventhttpclient.client import HTTPClientPool
from geventhttpclient.header import Headers
from geventhttpclient.response import HTTPSocketPoolResponse
from locust.contrib import fasthttp
from locust.contrib.fasthttp import FastRequest, FastResponse, LocustUserAgent

from . import fast, json_body, lazy, redirects, shortcut, unanswered
from .caches import remember
from .call import Call, carry_out, clock_of_greenlet, numbers_of
from .cookies import Site
from .fast import Exchange, Form, NotFast, Redirect, split_urls
from .link import link
from .patches import Watch
from .tally import tally

# The fast path is known to reproduce the requests and responses of geventhttpclient up to this version.
NEWEST_TESTED = (2, 7)
# The position of `stream` among the arguments of `request` after the name.
STREAM_POSITION = 2
SHORTCUT_OPTIONS = frozenset(("catch_response", "data", "headers", "json"))
ENCODED_BODIES = (type(None), str, bytes)
LOCUST = vars(fasthttp)
ACCEPTED_CODINGS = "gzip, deflate, br"
SUCCESSES = frozenset(status for status in LocustUserAgent.valid_response_codes if status < 300 or status == 304)
AGENT_ATTRIBUTES = ("urlopen", "_urlopen", "_verify_status", "valid_response_codes", "response_type", "request_type")
REDIRECT_RULES = redirects.Rules(
    dict.fromkeys((301, 302, 303), ("HEAD",)), ("content-encoding", "content-length", "content-type")
)
# Older versions of geventhttpclient have other rules, and no history.
HAS_HISTORY = hasattr(FastResponse, "history")
# Since 2.7, forms are encoded as queries are, each response has a copy of its request, and the length is capitalized.
encode_query: Any = vars(urls).get("encode_params") or vars(urls).get("_encode_params")
encode_form = vars(useragent).get("urlencode", encode_query)
COPIES_REQUESTS = hasattr(FastRequest, "_snapshot")
LENGTH_NAME = "Content-Length" if numbers_of(geventhttpclient.__version__) >= (2, 7) else "content-length"
CONTENT_TYPES = {
    "form": "application/x-www-form-urlencoded; charset=utf-8",
    "text": "text/plain; charset=utf-8",
    "bytes": "application/octet-stream",
}
NO_POOL = types.SimpleNamespace(return_socket=lambda _: None, release_socket=lambda _: None)

# What unpatched code has: `patches`.
stock = types.SimpleNamespace()
forms: dict[tuple[object, ...], Form] = {}


def install() -> None:
    session_type: Any = fasthttp.FastHttpSession
    stock_request, stock_send = session_type.request, session_type._send_request_safe_mode
    # Older versions find their event elsewhere, and change the headers that they are given.
    has_shortcut = ACCEPTED_CODINGS in stock_request.__code__.co_consts and hasattr(session_type, "rename_request")

    @functools.wraps(stock_send)
    def send_request(session: Any, method: Any, url: Any, **options: Any) -> Any:
        clock = clock_of_greenlet()
        sent = clock.upcoming or send(session.client, method, url, options)
        if isinstance(sent, Call):
            sent.owner = getattr(session.client, "clientpool", None)
            return with_native_times(sent.run(lambda: stock_send(session, method, url, **options)))
        clock.add_fast_call(sent.total)
        return response_of(sent, {"akrida_exchange": sent, "akrida_phases": sent.phases()})

    @functools.wraps(stock_request)
    def request(session: Any, method: Any, url: Any, name: Any = None, *arguments: Any, **options: Any) -> Any:
        start_time = time()
        try:
            # Locust does not pass `stream` on.
            if options.get("stream") or (len(arguments) > STREAM_POSITION and arguments[STREAM_POSITION]):
                call = Call("", stock_reason="stream=True")
                return carry_out(call, stock_request, session, method, url, name, *arguments, **options)
            is_simple = has_shortcut and not arguments and options.keys() <= SHORTCUT_OPTIONS and type(url) is str
            # Versions differ in where they encode a form.
            if not is_simple or type(options.get("data")) not in ENCODED_BODIES or not shortcut.is_open(session):
                return stock_request(session, method, url, name, *arguments, **options)
            label = name or session.request_name or url
            full_url = f"{session.base_url}{url}" if url[:1] == "/" else session._build_url(url)
            sent = send(session.client, method, full_url, options_of(session, options))
            if isinstance(sent, Call):
                return carry_out(sent, stock_request, session, method, url, name, **options)
            call_fields = (method, label, full_url, start_time, session.request_event)
            if not options.get("catch_response"):
                response = response_of(sent, {"akrida_exchange": sent})
                if session.request_event._handlers == tally.listeners:
                    shortcut.record(method, label, sent)
                else:
                    # A listener was added meanwhile.
                    response.akrida_call, response.akrida_phases = call_fields, sent.phases()
                    session.request_event.fire(**shortcut.request_meta(response, sent))
                return response
            caught: Any = object.__new__(fasthttp.ResponseContextManager)
            caught.__dict__ = {"akrida_exchange": sent, "akrida_call": call_fields, "_catch_response": True}
            caught._cached_content = sent.content
            return caught
        except GreenletExit as kill:
            unanswered.record(kill, session, (method, url, name, options.get("params")), start_time)
            raise

    reads_charset = hasattr(fasthttp, "get_encoding_from_headers")
    stock_status: Callable[[Any], int] = vars(FastResponse)["status_code"].fget
    stock_text: Callable[[Any], Any] = vars(FastResponse)["text"].fget

    def status_code(response: Any) -> Any:
        exchange = response.__dict__.get("akrida_exchange")
        return stock_status(response) if exchange is None else exchange.reply.status

    def text(response: Any) -> Any:
        """Spares parsing all headers where `Content-Type` decides on the encoding."""
        attributes = response.__dict__
        exchange = attributes.get("akrida_exchange")
        if exchange is not None and reads_charset and response.encoding is None and "headers" not in attributes:
            head = exchange.reply.head
            encoding = lazy.declared_encodings.get(head) or lazy.declared_encoding(head)
            if encoding:
                response.encoding = encoding
                return str(response._cached_content, encoding, "replace")
        return stock_text(response)

    lazy.add_attributes(
        FastResponse,
        _request=lambda response, exchange: sent_request(exchange) if COPIES_REQUESTS else response.request,
        _response=parsed,
        _sent_request=lambda _, exchange: exchange.sent_head,
        headers=lambda _, exchange: Headers(lazy.headers_in(exchange.reply.head.decode())),
        request=lambda response, exchange: sent_request(vars(response).get("akrida_last", exchange)),
    )
    for name, getter in (("status_code", status_code), ("text", text)):
        setattr(FastResponse, name, property(getter))
    if has_shortcut:
        shortcut.extend(fasthttp.ResponseContextManager)
    session_type.request, session_type._send_request_safe_mode = request, send_request
    stock.patches = Watch(
        "geventhttpclient.HTTPClient.*",
        "geventhttpclient.useragent.UserAgent.*",
        "geventhttpclient.useragent._make_request",
        "locust.contrib.fasthttp.FastRequest.redirect",
        "locust.contrib.fasthttp.FastResponse.__init__",
        "locust.contrib.fasthttp.LocustUserAgent.*",
    )


def send(agent: Any, method: Any, url: Any, options: dict[str, Any]) -> Exchange | Call:
    try:
        if stock.patches.unchanged_in_batch != link.batch and stock.patches.reason():
            raise NotFast(stock.patches.reason())
        pool = agent.clientpool
        is_stock = type(agent) is LocustUserAgent and type(pool) is HTTPClientPool
        if not is_stock or not agent.__dict__.keys().isdisjoint(AGENT_ATTRIBUTES):
            raise NotFast("a custom user agent")
        payload, query = options["payload"], None if len(options) == 2 else query_of(url, options)
        full_url = url if query is None else f"{url}{'&' if '?' in url else '?'}{query}"
        origin, target = split_urls.get(full_url) or fast.split_url(full_url)
        kind, body = body_of(payload) if payload else (None, b"")
        layers = (tuple(dict.values(agent.default_headers)), tuple(options["headers"].items()))
        settings = settings_of(pool)
        key = (method, origin, kind, tuple(settings.values()), layers)
        form = forms.get(key) or remember(forms, key, make_form(method.upper(), origin, kind, settings, layers))
    except NotFast as unfit:
        return Call(str(unfit))
    except Exception:
        # Stock code raises its own error, or knows what to do.
        return Call("an unusual argument")
    jar, arguments = agent.cookiejar, (query, payload)
    sent = fast.send(form, target, body, jar, pool, None, SUCCESSES, url, arguments)
    if type(sent) is not Redirect or not HAS_HISTORY or agent.max_redirects < 1:
        return sent
    status = sent.exchange.reply.status
    if status not in agent.redirect_response_codes:
        return sent
    arguments = (None, payload if status in redirects.KEEP_BODY else None)
    return redirects.follow(sent, REDIRECT_RULES, jar, pool, None, SUCCESSES, arguments)


def settings_of(pool: Any) -> dict[str, Any]:
    """The arguments of the pool's clients, with values that can be hashed."""
    settings: dict[str, Any] = pool.client_args
    return {**settings, "headers": tuple(settings["headers"].items())} if "headers" in settings else settings


def options_of(session: Any, options: dict[str, Any]) -> dict[str, Any]:
    """What Locust's `request` passes on for these arguments."""
    headers, payload, json = options.get("headers"), options.get("data"), options.get("json")
    headers = dict(headers) if headers else {}
    if session.auth_header:
        headers["Authorization"] = session.auth_header
    if "Accept-Encoding" not in headers and "accept-encoding" not in headers:
        headers["Accept-Encoding"] = ACCEPTED_CODINGS
    if not payload and json is not None:
        payload = json_body.encode(LOCUST["unshadowed_json"].dumps, json)
        if "Content-Type" not in headers and "content-type" not in headers:
            headers["Content-Type"] = "application/json"
        if "Accept" not in headers and "accept" not in headers:
            headers["Accept"] = "application/json"
    return {"payload": payload, "headers": headers}


def response_of(exchange: Exchange, attributes: dict[str, Any]) -> Any:
    response: Any = object.__new__(FastResponse)
    response.__dict__ = attributes
    response._cached_content, response._elapsed = exchange.content, exchange.reply.first_byte_us / 1e6
    response._history = []
    if exchange.previous is not None:
        # geventhttpclient changes one request object from hop to hop.
        response._history.append(response_of(exchange.previous, {"akrida_exchange": exchange.previous}))
        response._history[0].akrida_last = exchange
    return response


def query_of(url: str, options: dict[str, Any]) -> str | None:
    for name in options:
        if name not in ("headers", "params", "payload"):
            raise NotFast(f"the argument {name}")
    if options["params"] is None:
        return None
    query: str = encode_query(options["params"])
    if type(options["params"]) not in (dict, list, str) or not query or url[-1] == "?":
        raise NotFast("unusual params")
    return query


def body_of(payload: Any) -> tuple[str, bytes]:
    if type(payload) is str:
        return "text", payload.encode()
    if type(payload) is bytes:
        return "bytes", payload
    if type(payload) is dict:
        return "form", encode_form(payload).encode()
    raise NotFast("an unusual body")


def make_form(method: str, origin: str, kind: str | None, settings: dict[str, Any], layers: Any) -> Form:
    if numbers_of(geventhttpclient.__version__) > NEWEST_TESTED:
        raise NotFast(f"geventhttpclient {geventhttpclient.__version__} is not tested")
    merged = fast.merge_headers(*layers, drops_none=False)
    lines = {key: fast.header_line(*header) for key, header in merged.items()}
    hidden, has_type = set(), "content-type" in merged
    if kind and not has_type:
        lines["content-type"] = fast.header_line("content-type", CONTENT_TYPES[kind])
    if kind == "form" or (kind == "text" and not has_type):
        lines["content-length"] = f"{LENGTH_NAME}: {fast.LENGTH}\r\n"
    lines.setdefault("cookie", fast.COOKIE_LINE)
    if "host" not in lines:
        lines["host"] = fast.header_line("Host", re.sub(":(80|443)$", "", origin.partition("://")[2]))
        hidden.add("Host")
    if "content-length" not in lines and (kind or method in ("PATCH", "POST", "PUT")):
        lines["content-length"] = f"Content-Length: {fast.LENGTH}\r\n"
        hidden.add("Content-Length")
    host = merged.get("host")
    site = Site(cookie_request, origin, host and host[1], copies_jar=False)
    return Form(method, site, list(lines.values()), hidden, (kind, *settings.items()))


def cookie_request(url: str, host_header: str | None) -> Any:
    return FastRequest(url, headers=Headers({"Host": host_header} if host_header else {}))


def with_native_times(response: Any) -> Any:
    for hop in (*getattr(response, "_history", ()), response):
        head_s = getattr(getattr(hop, "_response", None), "akrida_head_s", None)
        if head_s is not None:
            hop._elapsed = head_s
    return response


# The attributes that are made on demand.


def sent_request(exchange: Exchange) -> Any:
    query, payload = exchange.arguments
    headers = Headers(lazy.headers_in(exchange.sent_head, exchange.form.hidden))
    if "content-length" in headers:
        # Where geventhttpclient adds the length itself, it has encoded the payload.
        payload, headers["content-length"] = exchange.body, str(len(exchange.body))
    return FastRequest(exchange.url, method=exchange.form.method, headers=headers, payload=payload, params=query)


def parsed(_: object, exchange: Exchange) -> Any:
    recorded: Any = lazy.RecordedSocket(exchange.reply)
    made = HTTPSocketPoolResponse(recorded, NO_POOL, method=exchange.form.method)  # type: ignore[arg-type]
    made.read()
    made._sent_request = exchange.sent_head
    return made
