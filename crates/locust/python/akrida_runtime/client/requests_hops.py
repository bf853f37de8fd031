"""The fast path below a session that runs as it is, for hooks, auth objects, files, subclasses and instrumentation.

It replaces two steps, each by itself: preparing a request, and sending a prepared one. If `urlopen` of urllib3's pools
is wrapped, as by tracing libraries, the adapter and the wrapper run, and the request is sent below them.
"""

from __future__ import annotations

import functools
import io
import types
from typing import Any, Callable, NamedTuple

import requests
import urllib3
from requests import PreparedRequest, sessions
from requests.adapters import HTTPAdapter
from requests.models import RequestEncodingMixin
from requests.structures import CaseInsensitiveDict
from requests.utils import select_proxy

from . import cookies, fast
from .caches import remember
from .call import Call, current_call, hand_over
from .cookies import Site
from .fast import Exchange
from .features import DIFFERS
from .features import of_requests as features
from .forms import ONLY_TEXT, Form, NotFast, are_plain, merge_headers, split_url, split_urls
from .link import EXCHANGE, PAYLOAD_BYTES_MAX, SETS_COOKIES, STREAM
from .patches import Watch
from .raw_response import RawResponse, is_untouched
from .requests_forms import (
    ADAPTER_METHODS,
    Statuses,
    default_lines,
    layer_of,
    pool_settings_of,
    split_prepared,
    timeouts_of,
)
from .requests_objects import Arguments, SentRequest, cookie_request, error_of, response_of
from .requests_transport import logging_reason

STATUSES = Statuses.of(frozenset(range(200, 600)))
# Below the adapter, errors are those of urllib3.
STATUSES_OF_POOL = Statuses(STATUSES.answers, STATUSES.answers)
POOL = "urllib3.HTTPConnectionPool"
# What `HTTPAdapter.send` uses.
WATCHED = (
    *(
        f"{adapter}.{name}"
        for adapter in ("requests.adapters.HTTPAdapter", "locust.clients.LocustHttpAdapter")
        for name in ADAPTER_METHODS
    ),
    "http.client.HTTPConnection.*",
    f"{POOL}.*",
    "urllib3.connection.HTTPConnection.*",
)
WATCHED_BELOW_URLOPEN = (
    *(name for name in WATCHED if name != f"{POOL}.*"),
    *(f"{POOL}.{name}" for name in vars(urllib3.HTTPConnectionPool) if name != "urlopen" and name[:2] != "__"),
)
# The adapter gives these to `urlopen` for each request. Older versions leave out the last.
POOL_SWITCHES = dict.fromkeys(("redirect", "assert_same_host", "preload_content", "decode_content", "chunked"), False)
PREPARATION_WATCHED = ("requests.PreparedRequest.*", "requests.models.requote_uri")
FILE_TYPES = (io.BufferedReader, io.BytesIO)

# What unpatched code has: `sending`, `below_urlopen`, `preparation`.
patches = types.SimpleNamespace()
forms: dict[tuple[object, ...], Form] = {}
# By the session's headers and the names of the request's.
prepared_headers: dict[tuple[object, ...], Any] = {}


class Hop(NamedTuple):
    """The arguments of `HTTPAdapter.send`."""

    adapter: Any
    request: Any
    stream: Any = False
    timeout: Any = None
    verify: Any = True
    cert: Any = None
    proxies: Any = None


def install() -> None:
    stock_prepare, stock_send = requests.Session.prepare_request, HTTPAdapter.send
    stock_extract = vars(sessions)["extract_cookies_to_jar"]

    @functools.wraps(stock_prepare)
    def prepare_request(session: Any, request: Any) -> Any:
        call = current_call()
        if (
            call is None
            or call.is_reference
            or not features.preparation
            or session.trust_env
            or patches.preparation.reason_in_batch()
        ):
            return stock_prepare(session, request)
        try:
            prepared = prepare_head(session, request)
        except Exception:
            # Stock code raises its own error, or knows what to do.
            prepared = None
        if prepared is None:
            return stock_prepare(session, request)
        if request.data or request.files or request.json is not None:
            prepared.prepare_body(request.data, request.files, request.json)
        else:
            prepared.prepare_content_length(None)
        if request.auth is not None or session.auth is not None:
            prepared.prepare_auth(sessions.merge_setting(request.auth, session.auth), request.url)
        prepared.prepare_hooks(sessions.merge_hooks(request.hooks, session.hooks))
        return prepared

    @functools.wraps(stock_send)
    def send_hop(adapter: Any, request: Any, *arguments: Any, **options: Any) -> Any:
        call = current_call()
        if (
            call is None
            or call.is_reference
            or call.stock_reason
            or call.replays
            or call.owner is not adapter.poolmanager
        ):
            return stock_send(adapter, request, *arguments, **options)
        if (changed := patches.sending.reason_in_batch()) and not patches.below_urlopen.reason_in_batch():
            call.hop, call.reason = Hop(adapter, request, *arguments, **options), call.reason or changed
            try:
                return stock_send(adapter, request, *arguments, **options)
            finally:
                call.hop = None
        if type(request.body) in FILE_TYPES and (content := read_file(request)):
            return send_as_bytes(request, content, lambda: send_hop(adapter, request, *arguments, **options))
        sent = Call(changed) if changed else send(STATUSES, adapter, request, *arguments, **options)
        if isinstance(sent, Call):
            return hand_over(sent, call, lambda: stock_send(adapter, request, *arguments, **options))
        call.add(sent.reply, is_first_read=True)
        if sent.error:
            raise error_of(sent, request)
        return response_around(RawResponse(sent, is_read=False), request)

    @functools.wraps(stock_extract)
    def extract_cookies(jar: Any, request: Any, raw: Any) -> None:
        if type(raw) is not RawResponse or type(jar) not in cookies.JARS:
            stock_extract(jar, request, raw)
        elif (exchange := raw.akrida_exchange).reply.flags & SETS_COOKIES:
            cookies.store(jar, exchange.form.site, exchange.target, exchange.reply.head)

    type.__setattr__(requests.Session, "prepare_request", prepare_request)
    type.__setattr__(HTTPAdapter, "send", send_hop)
    vars(sessions).update(extract_cookies_to_jar=extract_cookies)
    install_path_url()
    install_below_adapter()
    patches.sending, patches.preparation = Watch(*WATCHED, also=logging_reason), Watch(*PREPARATION_WATCHED)
    patches.below_urlopen = Watch(*WATCHED_BELOW_URLOPEN, also=logging_reason)


def install_path_url() -> None:
    """Locust and auth objects ask for it, and stock code parses the URL each time."""
    stock = vars(RequestEncodingMixin)["path_url"].fget

    @functools.wraps(stock)
    def path_url(request: Any) -> Any:
        parts = split_urls.get(request.url) if type(request.url) is str else None
        return parts[1] if parts else stock(request)

    type.__setattr__(RequestEncodingMixin, "path_url", property(path_url))


def install_below_adapter() -> None:
    stock_urlopen: Any = urllib3.HTTPConnectionPool.urlopen
    stock_build = HTTPAdapter.build_response

    @functools.wraps(stock_urlopen)
    def urlopen(pool: Any, *arguments: Any, **options: Any) -> Any:
        call = current_call()
        if call is None or call.hop is None or call.address != (pool.host, pool.port):
            return stock_urlopen(pool, *arguments, **options)
        hop, call.hop = call.hop, None
        if len(arguments) > 2 or not is_unchanged(hop, dict(zip(("method", "url"), arguments), **options)):
            return stock_urlopen(pool, *arguments, **options)
        sent = send(STATUSES_OF_POOL, *hop)
        if isinstance(sent, Call):
            return hand_over(sent, call, lambda: stock_urlopen(pool, *arguments, **options))
        call.add(sent.reply, is_first_read=True)
        return RawResponse(sent, is_read=False)

    @functools.wraps(stock_build)
    def build_response(adapter: Any, req: Any, resp: Any) -> Any:
        return response_around(resp, req) if is_untouched(resp) else stock_build(adapter, req, resp)

    type.__setattr__(urllib3.HTTPConnectionPool, "urlopen", urlopen)
    type.__setattr__(HTTPAdapter, "build_response", build_response)


def is_unchanged(hop: Hop, given: dict[str, Any]) -> bool:
    """Whether `urlopen` has the arguments that the adapter gave it. Its headers may have been changed in place."""
    request, timeout = hop.request, given.pop("timeout", None)
    objects = {"body": request.body, "headers": request.headers, "retries": hop.adapter.max_retries}
    return (
        all(given.pop(name, given) is one for name, one in objects.items())
        and type(timeout) is urllib3.Timeout
        and (timeout._connect, timeout._read) in (hop.timeout, (hop.timeout, hop.timeout))
        and timeout.total is None
        and {"chunked": False, **given} == {**POOL_SWITCHES, "method": request.method, "url": request.path_url}
    )


def response_around(raw: RawResponse, request: Any) -> Any:
    response = response_of(raw.akrida_exchange)
    response.__dict__.update(request=request, raw=raw, url=request.url, history=[], _next=None)
    return response


def read_file(request: Any) -> bytes | None:
    """The rest of the file that is its body, if that has the declared length and fits into one operation."""
    file, declared = request.body, str(request.headers.get("content-length"))
    if not declared.isdecimal() or int(declared) > PAYLOAD_BYTES_MAX or file.closed or not file.seekable():
        return None
    content: bytes = file.read(int(declared) + 1)
    if len(content) == int(declared):
        return content
    file.seek(-len(content), io.SEEK_CUR)
    return None


def send_as_bytes(request: Any, content: bytes, send_request: Callable[[], Any]) -> Any:
    """The file ends up as stock code leaves it: read, unless there was no connection."""
    file, request.body = request.body, content
    try:
        return send_request()
    except requests.ConnectionError:
        file.seek(-len(content), io.SEEK_CUR)
        raise
    finally:
        request.body = file


def prepare_head(session: Any, request: Any) -> Any:
    """Method, URL, headers and cookies. It has no side effects, so stock code can start again."""
    prepared: Any = PreparedRequest()
    prepared.method, prepared.url = request.method.upper(), request.url
    if request.params or session.params or not is_plain(request.url):
        prepared.prepare_url(request.url, sessions.merge_setting(request.params, session.params))
    origin, target = split(prepared.url)
    own = dict(request.headers.items())
    # Plain values, which may change with each request, are put in afterwards.
    is_filled = bool(own) and ONLY_TEXT.issuperset(map(type, own)) and are_plain(own.values())
    layers = (layer_of(session.headers), tuple(own if is_filled else own.items()))
    store = prepared_headers.get(layers)
    if store is None:
        prepared.prepare_headers(
            sessions.merge_setting(request.headers, session.headers, dict_class=CaseInsensitiveDict)
        )
        store = remember(prepared_headers, layers, prepared.headers._store)
    prepared.headers = object.__new__(CaseInsensitiveDict)
    store = prepared.headers._store = store.copy()
    if is_filled:
        store.update({name.lower(): (name, value) for name, value in own.items()})
    jar = session.cookies
    if type(jar) not in cookies.JARS:
        return None
    if request.cookies:
        jar = cookies.merged(jar, request.cookies)
    in_jar = cookies.cookies_in(jar)
    if in_jar and "cookie" not in store:
        header = cookies.header_of(jar, in_jar, site_of(origin, store), target)
        if header is None:
            return None
        if header:
            prepared.headers["Cookie"] = header
    del prepared._cookies
    prepared.akrida_exchange = SentRequest("", set(), in_jar)
    return prepared


def is_plain(url: str) -> bool:
    try:
        return url in split_urls or bool(split_url(url))
    except NotFast:
        return False


def split(url: str) -> tuple[str, str]:
    return split_urls[url] if is_plain(url) else split_prepared(url)


def site_of(origin: str, store: Any) -> Site:
    return Site(cookie_request, origin, store["host"][1] if "host" in store else None, True)


def send(
    taken: Statuses,
    adapter: Any,
    request: Any,
    stream: Any = False,
    timeout: Any = None,
    verify: Any = True,
    cert: Any = None,
    proxies: Any = None,
) -> Exchange | Call:
    try:
        if not features.hops or (stream and not features.streams):
            raise NotFast(DIFFERS)
        if proxies and select_proxy(request.url, proxies):
            raise NotFast("a proxy")
        (origin, target), store, given = split(request.url), request.headers._store, request.body
        body = b"" if given is None else given.encode() if type(given) is str else given
        if type(body) is not bytes or (given is not None and "content-length" not in store):
            raise NotFast("an unusual body")
        text = "\r\n".join(map(": ".join, store.values()))
        names, values = zip(*store.values())
        if not text.isascii() or not "".join(values).isprintable() or "@@@" in text:
            raise NotFast("a header that is not plain text")
        is_wide = type(given) is str and not given.isascii()
        key = (
            request.method,
            origin,
            names,
            store.get("host"),
            is_wide,
            target[1:2] == "/",
            verify,
            cert,
            pool_settings_of(adapter),
        )
        form = forms.get(key) or remember(forms, key, make_form(request.method, origin, store, key))
        timeouts_s = None if timeout is None else timeouts_of(timeout)
    except NotFast as unfit:
        return Call(str(unfit))
    except Exception:
        return Call("an unusual argument")
    head = f"{form.parts[0]}{target} HTTP/1.1\r\n{''.join(form.lines)}{text}\r\n\r\n"
    statuses, arguments = (
        taken.unretried(adapter.max_retries, form.method),
        fast.new_tuple(Arguments, (given, adapter, None)),
    )
    kind = STREAM if stream else EXCHANGE
    return fast.send(
        form, target, body, fast.NO_JAR, adapter.poolmanager, timeouts_s, statuses, request.url, arguments, kind, head
    )


def make_form(method: str, origin: str, store: Any, shape: tuple[object, ...]) -> Form:
    """It has only the lines that are added, because the values of the others may change with each request."""
    added = default_lines(origin, merge_headers(store.values(), drops_none=False))
    return Form(method, site_of(origin, store), list(added.values()), set(added), shape)
