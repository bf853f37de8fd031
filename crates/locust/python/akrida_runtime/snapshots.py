"""What a sample shows of a request of `self.client`. `samples.rs` reads what `Snapshot.render` returns."""

from __future__ import annotations

import re
from typing import Any, NamedTuple

from locust.contrib.fasthttp import ErrorResponse, FastResponse
from requests import Response

from .client.fast import Exchange
from .debug_exchanges import NEXT_COOKIE, as_text

# `UNMASKED_BYTES_MAX` in Rust is the same.
BODY_BYTES_MAX = 4096
# Of the body of a failure, for its excerpt; `BODY_BYTES_MAX` in Rust.
PAGE_BYTES_MAX = 256 * 1024
REDIRECTS_MAX = 10
HEAD_BYTES_MAX = 16384
NO_BODY = (b"", 0)
NO_PHASES = (0, 0, 0)
TRACEPARENT = re.compile(r"\r\ntraceparent: *([^\r]*)", re.IGNORECASE)


class Snapshot(NamedTuple):
    """Cheap to take, and without the response itself, which may hold a connection until it is collected."""

    method: Any
    url: Any
    # A head is its text, or the client's object with its headers.
    sent_head: Any
    sent_body: tuple[Any, int]
    # 0 without a response.
    status: int
    received_head: Any
    received_body: tuple[Any, int]
    phases_us: Any
    # Method, URL, status and request body of the hops before the last.
    redirects: Any = ()

    def render(self) -> tuple[object, ...]:
        sent = (to_text(self.method), to_text(self.url), head_bytes(self.sent_head), self.sent_body)
        phases_us = [int(us or 0) for us in self.phases_us]
        redirects = [
            (to_text(method), to_text(url), int(status), start_of(body)[0])
            for method, url, status, body in self.redirects[:REDIRECTS_MAX]
        ]
        return (*sent, self.status, head_bytes(self.received_head), self.received_body, phases_us, redirects)

    def abridge(self) -> Snapshot:
        """With only the start of its page."""
        page, size = self.received_body
        return self._replace(received_body=(page[:BODY_BYTES_MAX], size))

    def outline(self) -> tuple[object, ...]:
        """URL, status and `traceparent`, for the request log."""
        if isinstance(self.sent_head, str):
            found = TRACEPARENT.search(self.sent_head)
            traceparent = found[1] if found else None
        else:
            traceparent = self.sent_head.get("traceparent") if self.sent_head else None
        return to_text(self.url), self.status or None, to_text(as_text(traceparent)) if traceparent else None


def take_snapshot(source: Any, url: Any, length: int, is_failure: bool) -> Snapshot | None:
    """`source` is an exchange of the fast path, or the `response` of a `request` event. Reads no connection."""
    page_bytes_max = PAGE_BYTES_MAX if is_failure else BODY_BYTES_MAX
    attributes = getattr(source, "__dict__", {})
    exchange = source if type(source) is Exchange else attributes.get("akrida_exchange")
    if exchange is not None:
        sent = (exchange.form.method, exchange.url, exchange.sent_head, start_of(exchange.body))
        content = (b"", length) if exchange.content is None else start_of(exchange.content, page_bytes_max)
        hops = exchange.previous.hops() if exchange.previous else ()
        return Snapshot(
            *sent,
            exchange.reply.status,
            exchange.reply.head,
            content,
            attributes.get("akrida_phases") or exchange.phases(),
            [(hop.form.method, hop.url, hop.reply.status, hop.body) for hop in hops] or list_redirects(source),
        )
    if not isinstance(source, (Response, FastResponse, ErrorResponse)):
        return Snapshot("", url, None, NO_BODY, 0, None, NO_BODY, NO_PHASES) if isinstance(url, str) else None
    response: Any = source
    request, is_requests = getattr(response, "request", None), isinstance(response, Response)
    head = as_text(getattr(response, "_sent_request", None) or "") or getattr(request, "headers", None)
    body = start_of(getattr(request, "body" if is_requests else "payload", None))
    sent = (getattr(request, "method", ""), getattr(request, "url", url), head, body)
    content = start_of(getattr(response, "_content" if is_requests else "_cached_content", None), page_bytes_max)
    received = (int(response.status_code or 0), getattr(response, "headers", None), (content[0], content[1] or length))
    return Snapshot(*sent, *received, attributes.get("akrida_phases", NO_PHASES), list_redirects(source))


def list_redirects(response: Any) -> list[tuple[Any, Any, int, Any]]:
    """Those that a stock client has followed. Older versions of geventhttpclient keep none."""
    hops = []
    if isinstance(response, Response):
        hops = [(hop.request, hop.status_code, hop.request.body) for hop in vars(response).get("history", ())]
    elif "akrida_exchange" not in getattr(response, "__dict__", {}):
        hops = [(hop._request, hop.status_code, hop._request.payload) for hop in getattr(response, "_history", ())]
    return [(request.method, request.url, status, body) for request, status, body in hops]


def start_of(body: object, bytes_max: int = BODY_BYTES_MAX) -> tuple[bytes, int]:
    """The start and the size. Nothing of a file, a generator or a stream."""
    data = body.encode(errors="replace") if isinstance(body, str) else body
    return (bytes(data[:bytes_max]), len(data)) if isinstance(data, (bytes, bytearray)) else NO_BODY


def head_bytes(head: Any) -> bytes:
    """As in HTTP/1.1. The first line is not read."""
    if not isinstance(head, (str, bytes)):
        lines = [""]
        for name, value in head.items() if head else ():
            is_cookie = as_text(name).lower() == "set-cookie"
            values = NEXT_COOKIE.split(as_text(value)) if is_cookie else [as_text(value)]
            lines.extend(" ".join(f"{as_text(name)}: {one}".splitlines()) for one in values)
        head = "\r\n".join(lines)
    return bytes((head.encode(errors="replace") if isinstance(head, str) else head)[:HEAD_BYTES_MAX])


def to_text(value: object) -> str:
    """Bounded, and without lone surrogates, which cannot be sent. The parent needs the end of an exception's text."""
    text = str(value)
    if len(text) > BODY_BYTES_MAX:
        text = text[: BODY_BYTES_MAX - 2] + text[-2:]
    return text if text.isascii() else text.encode(errors="replace").decode()
