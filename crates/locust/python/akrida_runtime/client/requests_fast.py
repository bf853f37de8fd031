"""The fast path of `HttpUser` for a whole call. It replaces requests, and Locust's `request` where no one can tell."""

from __future__ import annotations

import functools
import types
from time import time
from typing import Any, Callable

from locust import clients
from requests import Response, models
from requests.adapters import HTTPAdapter
from requests.auth import HTTPBasicAuth

from . import (
    cookies,
    fast,
    json_body,
    redirects,
    requests_hops,
    requests_objects,
    requests_session,
    requests_uploads,
    shortcut,
    unanswered,
    uncounted,
    url_encoding,
)
from .call import WAIT_MIN_US, Call, carry_out, clock_of_greenlet
from .fast import Exchange, Redirect
from .features import DIFFERS
from .features import of_requests as features
from .forms import Form, NotFast, add_form, split_url, split_urls
from .link import EXCHANGE, STREAM
from .patches import Watch
from .requests_forms import (
    Statuses,
    layer_of,
    make_form,
    normalize,
    pool_settings_of,
    timeouts_of,
    verify_by_environment,
)
from .requests_objects import Arguments, response_of
from .requests_session import has_stock_redirects, is_overridden
from .requests_transport import logging_reason
from .shortcut import NO_CONTEXT
from .stock_path import SKIPPED, note_call
from .tally import tally

PLAIN_OPTIONS = frozenset(("allow_redirects", "data", "files", "headers", "json"))
FAST_OPTIONS = PLAIN_OPTIONS | {"auth", "cert", "cookies", "params", "stream", "timeout", "verify"}
REDIRECT_RULES = redirects.Rules(
    {301: ("DELETE", "HEAD", "OPTIONS", "PATCH", "PUT"), 302: ("HEAD",), 303: ("HEAD",)},
    ("content-length", "content-type"),
    lambda last, keeps_body: Arguments(last.body if keeps_body else None, last.adapter, None),
)
WATCHED = (
    *requests_hops.WATCHED,
    *requests_hops.PREPARATION_WATCHED,
    *requests_uploads.WATCHED,
    "locust.clients.HttpSession.*",
    "locust.clients.LocustHttpAdapter.send",
    "requests.Session.*",
    "requests.adapters.HTTPAdapter.send",
    "requests.sessions.SessionRedirectMixin.*",
    "requests.sessions.extract_cookies_to_jar",
)
STATUSES = Statuses.of(frozenset(range(200, 600)) - fast.REDIRECTS)
# Requests with these stay on the fast path hop by hop, which is no reason to report.
HOP_OPTIONS, BY_HOPS = ("hooks", "proxies"), ""
NO_BODY = (None, None, b"")
MODELS = vars(models)


encode_params: Callable[[Any], Any] = functools.partial(url_encoding.encode, models.RequestEncodingMixin._encode_params)
# What unpatched code has: `patches`.
stock = types.SimpleNamespace()
forms: dict[tuple[object, ...], Form] = {}


def install() -> None:
    session_type: Any = clients.HttpSession
    stock_request, stock_send = session_type.request, session_type._send_request_safe_mode
    caught_type = clients.ResponseContextManager

    @functools.wraps(stock_send)
    def send_request(session: Any, method: Any, url: Any, **options: Any) -> Any:
        clock = clock_of_greenlet()
        sent = clock.upcoming or send(session, method, url, options)
        if isinstance(sent, Call):
            if type(files := options.get("files")) is requests_uploads.Upload:
                sent.began -= files.took_s
            response = sent.run(lambda: stock_send(session, method, url, **options))
            note_call(session, sent)
            return response
        tally.fast += 1
        clock.add_fast_call(sent.total)
        response = response_of(sent, caught_type if sent.error else Response)
        response.akrida_phases, response.request = sent.phases(), requests_objects.sent_request(None, sent)
        if sent.previous is None and not sent.error:
            # Locust reads these at once.
            response.__dict__.update(history=[], url=sent.url, reason=requests_objects.reason(None, sent))
        return response

    @functools.wraps(stock_request)
    def request(session: Any, method: Any, url: Any, name: Any = None, *arguments: Any, **options: Any) -> Any:
        start_time = time()
        try:
            if (
                arguments
                or type(url) is not str
                or not features.recording
                or session.stream
                or not shortcut.is_open(session)
            ):
                return stock_request(session, method, url, name, *arguments, **options)
            is_caught, context = options.pop("catch_response", False), options.pop("context", NO_CONTEXT)
            label = session.explicit_name = name or session.request_name or name
            sent = send(
                session, method, f"{session.base_url}{url}" if url[:1] == "/" else session._build_url(url), options
            )
            if isinstance(sent, Call):
                return carry_out(sent, stock_request, session, method, url, name, is_caught, context, **options)
            tally.fast += 1
            first, status = sent.hops()[0] if sent.previous else sent, sent.reply.status
            is_whole = sent.content is not None or not options.get("stream")
            event, context = session.request_event, shortcut.context_of(session.user, context)
            call = (method, label or first.target, first.url, start_time, context, event)
            # As `response_of`, whose dictionary would have to grow.
            response: Any = object.__new__(caught_type)
            response.__dict__ = {
                "akrida_exchange": sent,
                "akrida_call": call,
                "status_code": status,
                "_catch_response": is_caught,
                "_content": is_whole and sent.content,
                "_content_consumed": is_whole,
            }
            if is_caught or not shortcut.record(response, call, sent, 0 < status < 400):
                uncounted.begin_block(response, (call[1], method))
                if not is_caught:
                    response.__exit__(None, None, None)
            return response
        except BaseException as error:
            unanswered.record(error, session, (method, url, name, options.get("params")), start_time)
            raise

    requests_objects.install()
    requests_hops.install()
    requests_session.install()
    requests_uploads.install()
    session_type._send_request_safe_mode = send_request
    features.offer("templates", "redirects", "streams", "uploads", "preparation", "hops", "sessions")
    # Older versions return other types.
    if hasattr(caught_type, "wrap_response"):
        features.offer("errors", "recording")
        shortcut.extend(caught_type, frozenset(range(200, 400)))
        unanswered.replace_request(session_type, request)
    else:
        unanswered.replace_request(session_type)
    stock.patches = Watch(*WATCHED, also=logging_reason)


def send(session: Any, method: Any, url: Any, options: dict[str, Any]) -> Exchange | Call:
    if session.akrida_skips_fast_path:
        return Call(SKIPPED)
    try:
        changed = stock.patches.reason_in_batch()
        if changed or not features.templates:
            return Call(changed or DIFFERS, features.unfit_reason)
        if is_overridden(session):
            raise NotFast("a method of the session is overridden")
        if session.hooks["response"] or session.proxies:
            return Call(BY_HOPS)
        if PLAIN_OPTIONS.issuperset(options) and not session.params and not session.stream:
            auth, verify, cert, timeouts_s, operation = session.auth, None, session.cert, None, EXCHANGE
        else:
            url, auth, verify, cert, timeouts_s, operation = settings_of(session, url, options)
        if auth is not None:
            auth = credentials_of(auth)
        try:
            origin, target = split_urls.get(url) or split_url(url)
        except NotFast:
            url, origin, target = normalize(url)
        if session.trust_env:
            verify = verify_by_environment(origin, verify)
        data, json, own, adapters = options.get("data"), options.get("json"), options.get("headers"), session.adapters
        adapter = (
            adapters["https://" if origin[4] == "s" else "http://"] if len(adapters) == 2 else session.get_adapter(url)
        )
        if adapter.send.__func__ is not HTTPAdapter.send:
            return Call(BY_HOPS)
        files = options.get("files")
        kind, shown_body, body = NO_BODY if data is json is files is None else body_of(data, json, files)
        shape = (session.verify if verify is None else verify, cert, target[1:2] == "/", pool_settings_of(adapter))
        key = (method, origin, kind, auth, shape, (layer_of(session.headers), tuple(own.items()) if own else ()))
        form = forms.get(key) or add_form(forms, key, make_form)
        statuses = STATUSES.unretried(adapter.max_retries, form.method)
        own_cookies = options.get("cookies")
        jar = cookies.merged(session.cookies, own_cookies) if own_cookies else session.cookies
        # Last, because stock code reads no file for a request that it refuses.
        if files:
            upload = options["files"] = requests_uploads.Upload(files, data)
            if upload.took_s * 1e6 >= WAIT_MIN_US:
                # A `Call` reports its waits in Python.
                return Call(BY_HOPS)
            body, content_type = upload.unwrap()
            shown_body, form = body, form.with_content_type(content_type)
    except NotFast as unfit:
        return Call(str(unfit))
    except Exception:
        # Stock code raises its own error, or knows what to do.
        return Call("an unusual argument")
    arguments = fast.new_tuple(Arguments, (shown_body, adapter, session.__dict__.get("explicit_name")))
    sent = fast.send(form, target, body, jar, adapter.poolmanager, timeouts_s, statuses, url, arguments, operation)
    if own_cookies:
        if not isinstance(sent, Call):
            redirects.store_cookies(session.cookies, [sent])
        return sent
    return after_redirect(sent, session, adapter, options, timeouts_s) if type(sent) is Redirect else sent


def after_redirect(
    call: Redirect, session: Any, adapter: Any, options: dict[str, Any], timeouts_s: Any
) -> Exchange | Call:
    retries, jar, limit = adapter.max_retries, session.cookies, session.max_redirects
    is_stock = has_stock_redirects(session)
    if not (
        features.redirects and is_stock and limit > 0 and fast.REDIRECTS.isdisjoint(retries.status_forcelist or ())
    ):
        return call
    if not options.get("allow_redirects", True):
        # Stock code prepares the next request at once, which fails for some locations.
        locations = redirects.LOCATION.findall(call.exchange.reply.head)
        is_plain = len(locations) == 1 and (
            redirects.destination_of(call.exchange) or requests_hops.is_plain(locations[0].decode())
        )
        return redirects.accept(call, jar) if is_plain else call
    if len(session.adapters) != 2:
        return call
    # The method may change on the way, so any status that could be retried is left to stock code.
    retried = (*(retries.status_forcelist or ()), *(retries.RETRY_AFTER_STATUS_CODES if retries.total else ()))
    return redirects.follow(
        call, REDIRECT_RULES, jar, adapter.poolmanager, timeouts_s, statuses_without(retried), limit
    )


@functools.lru_cache(maxsize=64)
def statuses_without(retried: tuple[int, ...]) -> frozenset[int]:
    return STATUSES.answers.difference(retried)


def settings_of(session: Any, url: str, options: dict[str, Any]) -> tuple[str, Any, Any, Any, Any, int]:
    """The URL with its params, auth, the request's own `verify`, the certificate, the timeouts and the operation."""
    for name in options.keys() - FAST_OPTIONS:
        if name not in HOP_OPTIONS or options[name]:
            raise NotFast(BY_HOPS)
    if options.get("params") or session.params:
        url = with_params(url, options.get("params"), session.params)
    auth, verify, cert, timeout, stream = map(options.get, ("auth", "verify", "cert", "timeout", "stream"))
    is_stream = session.stream if stream is None else stream
    if is_stream and not features.streams:
        raise NotFast(DIFFERS)
    auth, cert = session.auth if auth is None else auth, session.cert if cert is None else cert
    return url, auth, verify, cert, None if timeout is None else timeouts_of(timeout), STREAM if is_stream else EXCHANGE


def credentials_of(auth: Any) -> Any:
    if type(auth) is HTTPBasicAuth:
        return auth.username, auth.password
    if type(auth) is not tuple:
        raise NotFast(BY_HOPS)
    return auth


def with_params(url: str, own: Any, of_session: Any) -> str:
    if type(of_session) is not dict or type(own) not in (dict, list, str, type(None)) or "#" in url or url[-1] == "?":
        raise NotFast("unusual params")
    query = encode_params({**of_session, **(own or {})} if type(own) is dict or not own else own)
    return f"{url}{'&' if '?' in url else '?'}{query}" if query else url


def body_of(data: Any, json: Any, files: Any) -> tuple[str | None, Any, bytes]:
    """Its kind, the body as the request object shows it, and its bytes. Of an upload, only the kind."""
    if files:
        if not features.uploads or json is not None or type(data) not in (dict, list, type(None)):
            raise NotFast(BY_HOPS)
        return "multipart", None, b""
    if not data:
        if json is None:
            return NO_BODY
        body = json_body.encode(MODELS["complexjson"].dumps, json, allow_nan=False).encode()
        return "json", body, body
    if type(data) is bytes:
        return "bytes", data, data
    if type(data) is str:
        return "text" if data.isascii() else "non-ASCII text", data, data.encode()
    if type(data) in requests_hops.FILE_TYPES:
        raise NotFast(BY_HOPS)
    text = encode_params(data) if type(data) in (dict, list) else None
    if not text:
        raise NotFast("an unusual body")
    return "form", text, text.encode()
