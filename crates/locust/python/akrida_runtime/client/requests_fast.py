"""The fast path of `HttpUser`. It replaces requests below Locust's own `request`, which names and judges the call."""

from __future__ import annotations

import copy
import datetime
import functools
import http.client
import operator
import re
import types
from time import time
from typing import Any, Callable, NamedTuple

import requests
import urllib3
from gevent import GreenletExit
from locust import clients
from requests import PreparedRequest, Response, models
from requests.auth import HTTPBasicAuth, _basic_auth_str
from requests.cookies import MockRequest, RequestsCookieJar
from requests.sessions import SessionRedirectMixin
from requests.structures import CaseInsensitiveDict

from . import cookies, fast, json_body, lazy, redirects, shortcut, unanswered
from .caches import remember
from .call import Call, carry_out, clock_of_greenlet
from .cookies import Site
from .fast import Exchange, Form, NotFast, Redirect, split_urls
from .link import NO_TIMEOUT, link
from .patches import Watch
from .requests_transport import logging_reason
from .tally import tally

PLAIN_OPTIONS = frozenset(("allow_redirects", "data", "headers", "json"))
FAST_OPTIONS = PLAIN_OPTIONS | {"auth", "cert", "params", "timeout", "verify"}
SESSION_METHODS = ("send", "prepare_request", "get_adapter", "merge_environment_settings")
REDIRECT_METHODS = frozenset(name for name in vars(SessionRedirectMixin) if not name.startswith("__")) - {"send"}
REDIRECT_RULES = redirects.Rules(
    {301: ("DELETE", "HEAD", "OPTIONS", "PATCH", "PUT"), 302: ("HEAD",), 303: ("HEAD",)},
    ("content-length", "content-type"),
)
WATCHED = (
    "http.client.HTTPConnection.*",
    "locust.clients.HttpSession.*",
    "locust.clients.LocustHttpAdapter.*",
    "requests.PreparedRequest.*",
    "requests.Session.*",
    "requests.adapters.HTTPAdapter.*",
    "requests.models.requote_uri",
    "requests.sessions.SessionRedirectMixin.*",
    "requests.sessions.extract_cookies_to_jar",
    "urllib3.HTTPConnectionPool.*",
    "urllib3.connection.HTTPConnection.*",
)
CONTENT_TYPES = {"json": "application/json", "form": "application/x-www-form-urlencoded"}
SUCCESSES = frozenset((*range(200, 300), 304))
# Without retries, requests does nothing about an error status.
FINAL_STATUSES = SUCCESSES | frozenset(range(400, 600))
NO_BODY = (None, None, b"")
MODELS = vars(models)

methods_of = operator.attrgetter(*SESSION_METHODS)
encode_params: Callable[[Any], Any] = models.RequestEncodingMixin._encode_params
# What unpatched code has: `adapter_attributes`, `methods`, `patches`, `pool_options`.
stock = types.SimpleNamespace()
forms: dict[tuple[object, ...], Form] = {}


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
    session_type: Any = clients.HttpSession
    stock_request, stock_send = session_type.request, session_type._send_request_safe_mode

    @functools.wraps(stock_send)
    def send_request(session: Any, method: Any, url: Any, **options: Any) -> Any:
        clock = clock_of_greenlet()
        sent = clock.upcoming or send(session, method, url, options)
        if isinstance(sent, Call):
            return sent.run(lambda: stock_send(session, method, url, **options))
        clock.add_fast_call(sent.total)
        response = object.__new__(Response)
        response.__dict__ = {
            "akrida_exchange": sent,
            "akrida_phases": sent.phases(),
            "status_code": sent.reply.status,
            "reason": reason(None, sent),
            "url": sent.url,
            "request": sent_request(None, sent),
            "history": history(None, sent),
            "_content": sent.content,
            "_content_consumed": True,
        }
        return response

    @functools.wraps(stock_request)
    def request(session: Any, method: Any, url: Any, name: Any = None, *arguments: Any, **options: Any) -> Any:
        start_time = time()
        try:
            if arguments or "context" in options or type(url) is not str or not shortcut.is_open(session):
                return stock_request(session, method, url, name, *arguments, **options)
            is_caught = options.pop("catch_response", False)
            label = session.explicit_name = name or session.request_name or name
            sent = send(
                session, method, f"{session.base_url}{url}" if url[:1] == "/" else session._build_url(url), options
            )
            if isinstance(sent, Call):
                return carry_out(sent, stock_request, session, method, url, name, is_caught, **options)
            first, status = sent.previous or sent, sent.reply.status
            response: Any = object.__new__(clients.ResponseContextManager)
            response.__dict__ = {
                "akrida_exchange": sent,
                "akrida_call": (method, label or first.target, first.url, start_time, session.request_event),
                "status_code": status,
                "_catch_response": is_caught,
                "_content": sent.content,
                "_content_consumed": True,
            }
            if not is_caught:
                if status < 400 and session.request_event._handlers == tally.listeners:
                    shortcut.record(method, label or first.target, sent)
                else:
                    response.__exit__(None, None, None)
            return response
        except GreenletExit as kill:
            unanswered.record(kill, session, (method, url, name, options.get("params")), start_time)
            raise

    lazy.add_attributes(
        Response,
        _next=lambda *_: None,
        connection=lambda _, exchange: exchange.arguments.adapter,
        cookies=received_cookies,
        elapsed=elapsed,
        encoding=encoding,
        headers=headers,
        history=history,
        raw=raw,
        reason=reason,
        request=sent_request,
        url=lambda _, exchange: exchange.url,
    )
    lazy.add_attributes(
        PreparedRequest,
        _body_position=lambda *_: None,
        _cookies=sent_cookies,
        headers=lambda _, sent: CaseInsensitiveDict(lazy.headers_in(sent.head, sent.hidden)),
        hooks=lambda *_: requests.hooks.default_hooks(),
    )
    session_type._send_request_safe_mode = send_request
    # Older versions return other types.
    if hasattr(clients.ResponseContextManager, "wrap_response"):
        shortcut.extend(clients.ResponseContextManager)
        session_type.request = request
    stock.methods, stock.patches = methods_of(session_type), Watch(*WATCHED)
    adapter = clients.LocustHttpAdapter(pool_manager=None)
    stock.adapter_attributes, stock.pool_options = len(vars(adapter)), adapter.poolmanager.connection_pool_kw


def send(session: Any, method: Any, url: Any, options: dict[str, Any]) -> Exchange | Call:
    try:
        if options.keys() <= PLAIN_OPTIONS and not session.params:
            own, auth, tls, timeouts_s = options.get("headers"), session.auth, (session.verify, session.cert), None
        else:
            url, own, auth, tls, timeouts_s = settings_of(session, url, options)
        try:
            origin, target = split_urls.get(url) or fast.split_url(url)
        except NotFast:
            url = normalized(url)
            origin, target = fast.split_url(url)
        data, json = options.get("data"), options.get("json")
        kind, shown_body, body = NO_BODY if data is None and json is None else body_of(data, json)
        if auth is not None:
            auth = credentials_of(auth)
        layers = (tuple(session.headers._store.values()), tuple(own.items()) if own else ())
        key = (method, origin, kind, auth, tls, layers)
        form = forms.get(key) or remember(forms, key, make_form(method.upper(), *key[1:]))
        adapter = adapter_of(session, origin)
    except NotFast as unfit:
        return Call(str(unfit))
    except Exception:
        # Stock code raises its own error, or knows what to do.
        return Call("an unusual argument")
    has_retries = adapter.max_retries.total or adapter.max_retries.status_forcelist
    statuses = SUCCESSES if has_retries else FINAL_STATUSES
    arguments = fast.new_tuple(Arguments, (shown_body, adapter, session.__dict__.get("explicit_name")))
    jar, manager = session.cookies, adapter.poolmanager
    sent = fast.send(form, target, body, jar, manager, timeouts_s, statuses, url, arguments)
    if type(sent) is not Redirect or has_retries or not follows_redirects(session, options):
        return sent
    arguments = Arguments(shown_body if sent.exchange.reply.status in redirects.KEEP_BODY else None, adapter, None)
    return redirects.follow(sent, REDIRECT_RULES, jar, manager, timeouts_s, statuses, arguments)


def follows_redirects(session: Any, options: dict[str, Any]) -> bool:
    is_stock = type(session) is clients.HttpSession and session.__dict__.keys().isdisjoint(REDIRECT_METHODS)
    return bool(is_stock and options.get("allow_redirects", True) and session.max_redirects > 0)


def adapter_of(session: Any, origin: str) -> Any:
    attributes, adapters = session.__dict__, session.adapters
    # Reading all of this costs as much as the rest of a request, so it is done once for each batch of replies.
    if stock.patches.unchanged_in_batch != link.batch:
        changed = logging_reason() or stock.patches.reason()
        if changed:
            raise NotFast(changed)
    is_overridden = type(session) is not clients.HttpSession and methods_of(type(session)) != stock.methods
    if is_overridden or not attributes.keys().isdisjoint(SESSION_METHODS):
        raise NotFast("a method of the session is overridden")
    if session.hooks["response"] or session.trust_env or session.proxies or session.stream:
        raise NotFast("hooks or trust_env on the session")
    adapter = adapters["https://" if origin[4] == "s" else "http://"]
    is_stock = type(adapter) is clients.LocustHttpAdapter and len(adapter.__dict__) == stock.adapter_attributes
    if len(adapters) != 2 or not is_stock:
        raise NotFast("a custom adapter")
    manager = adapter.poolmanager
    if type(manager) is not urllib3.PoolManager or manager.connection_pool_kw != stock.pool_options:
        raise NotFast("a custom connection pool")
    return adapter


def settings_of(session: Any, url: str, options: dict[str, Any]) -> tuple[str, Any, Any, Any, Any]:
    """The URL with its params, the request's headers, auth, the TLS settings and the timeouts."""
    if not options.keys() <= FAST_OPTIONS:
        check_options(options)
    if options.get("params") or session.params:
        url = with_params(url, options.get("params"), session.params)
    auth, verify, cert, timeout = map(options.get, ("auth", "verify", "cert", "timeout"))
    tls = (session.verify if verify is None else verify, session.cert if cert is None else cert)
    timeouts_s = None if timeout is None else timeouts_of(timeout)
    return url, options.get("headers"), session.auth if auth is None else auth, tls, timeouts_s


def credentials_of(auth: Any) -> Any:
    if type(auth) is HTTPBasicAuth:
        return auth.username, auth.password
    if type(auth) is not tuple:
        raise NotFast("an auth object")
    return auth


def check_options(options: dict[str, Any]) -> None:
    for name, value in options.items():
        is_default = name in ("cookies", "files", "hooks", "proxies", "stream") and not value
        if name not in FAST_OPTIONS and not is_default:
            raise NotFast(f"the argument {name}")


def with_params(url: str, own: Any, of_session: Any) -> str:
    if type(of_session) is not dict or type(own) not in (dict, list, str, type(None)) or "#" in url or url[-1] == "?":
        raise NotFast("unusual params")
    query = encode_params({**of_session, **(own or {})} if type(own) is dict or not own else own)
    return f"{url}{'&' if '?' in url else '?'}{query}" if query else url


def normalized(url: str) -> str:
    request = PreparedRequest()
    request.prepare_url(url, None)
    return str(request.url)


def body_of(data: Any, json: Any) -> tuple[str | None, Any, bytes]:
    """Its kind, the body as the request object shows it, and its bytes."""
    if not data:
        if json is None:
            return NO_BODY
        body = json_body.encode(MODELS["complexjson"].dumps, json, allow_nan=False).encode()
        return "json", body, body
    if type(data) is bytes:
        return "bytes", data, data
    if type(data) is str:
        return "text" if data.isascii() else "non-ASCII text", data, data.encode()
    text = encode_params(data) if type(data) in (dict, list) else None
    if not text:
        raise NotFast("an unusual body")
    return "form", text, text.encode()


def timeouts_of(timeout: Any) -> tuple[float, float]:
    connect, transfer = timeout if type(timeout) is tuple else (timeout, timeout)
    if not all(one is None or (type(one) in (int, float) and one > 0) for one in (connect, transfer)):
        raise NotFast("an unusual timeout")
    return connect or NO_TIMEOUT, transfer or NO_TIMEOUT


def make_form(method: str, origin: str, kind: str | None, auth: Any, tls: object, layers: Any) -> Form:
    merged = fast.merge_headers(*layers, drops_none=True)
    lines = {key: fast.header_line(*header) for key, header in merged.items()}
    lines.setdefault("cookie", fast.COOKIE_LINE)
    if kind or method not in ("GET", "HEAD"):
        lines["content-length"] = f"Content-Length: {fast.LENGTH}\r\n"
    if kind in CONTENT_TYPES:
        lines.setdefault("content-type", fast.header_line("Content-Type", CONTENT_TYPES[kind]))
    if auth:
        lines["authorization"] = fast.header_line("Authorization", _basic_auth_str(*auth))
    host = merged.get("host")
    authority = re.sub(":443$" if origin[4] == "s" else ":80$", "", origin.partition("://")[2])
    first = [] if host else [fast.header_line("Host", authority)]
    site = Site(cookie_request, origin, host and host[1], copies_jar=True)
    return Form(method, site, first + list(lines.values()), set() if host else {"Host"}, (kind, tls))


def cookie_request(url: str, host_header: str | None) -> Any:
    request = PreparedRequest()
    request.url, request.headers = url, CaseInsensitiveDict({"Host": host_header} if host_header else {})
    return MockRequest(request)


# The attributes that are made on demand.


def reason(_: object, exchange: Exchange) -> str:
    head = exchange.reply.head
    return head[len("HTTP/1.1 200 ") : head.index(b"\r")].strip().decode()


def sent_request(response: object, exchange: Exchange) -> PreparedRequest:
    request, (body, _, name) = object.__new__(PreparedRequest), exchange.arguments
    sent = fast.new_tuple(SentRequest, (exchange.sent_head, exchange.form.hidden, exchange.cookies))
    request.__dict__ = {"method": exchange.form.method, "url": exchange.url, "body": body, "akrida_exchange": sent}
    if name:
        request.__dict__["_explicit_name"] = name
    return request


def history(_: object, exchange: Exchange) -> list[Response]:
    first = exchange.previous
    if first is None:
        return []
    response = object.__new__(Response)
    response.__dict__ = {
        "akrida_exchange": first,
        "status_code": first.reply.status,
        "_content": first.content,
        "_content_consumed": True,
    }
    return [response]


def headers(_: object, exchange: Exchange) -> Any:
    made: Any = CaseInsensitiveDict()
    store = made._store
    for name, value in lazy.headers_in(exchange.reply.head.decode()):
        key = name.lower()
        store[key] = (store[key][0], f"{store[key][1]}, {value}") if key in store else (name, value)
    return made


def encoding(_: object, exchange: Exchange) -> str | None:
    return lazy.encoding_of(b", ".join(lazy.CONTENT_TYPE.findall(exchange.reply.head)))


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


def raw(_: object, exchange: Exchange) -> Any:
    recorded: Any = lazy.RecordedSocket(exchange.reply)
    parsed = http.client.HTTPResponse(recorded, method=exchange.form.method)
    parsed.begin()
    made = urllib3.HTTPResponse(
        body=parsed,
        headers=vars(urllib3.response)["HTTPHeaderDict"](parsed.msg.items()),
        status=parsed.status,
        version=parsed.version,
        reason=parsed.reason,
        preload_content=False,
        decode_content=False,
        original_response=parsed,
        request_method=exchange.form.method,
        request_url=exchange.target,
        retries=exchange.arguments.adapter.max_retries,
    )
    made.version_string = "HTTP/1.1"
    for _ in made.stream(decode_content=True):
        pass
    return made
