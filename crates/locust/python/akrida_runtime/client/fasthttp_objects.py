"""The responses, requests and errors of `FastHttpUser` on the fast path. Most attributes are made on demand."""

from __future__ import annotations

import copy
import re
import types
from typing import Any, Callable

import geventhttpclient
from geventhttpclient.header import Headers
from geventhttpclient.response import HTTPSocketPoolResponse
from locust.contrib import fasthttp
from locust.contrib.fasthttp import FastRequest, FastResponse, LocustUserAgent

from . import lazy
from .call import Call, Replay
from .fast import Exchange
from .link import IS_ENCODED, WAS_CHUNKED, aborted
from .pools import Pool
from .sockets import NativeSocket

VALID_STATUSES = LocustUserAgent.valid_response_codes
# Since 2.7, each response has a copy of its request.
COPIES_REQUESTS = hasattr(FastRequest, "_snapshot")
# Versions differ in whether they capitalize a length that they are given.
LENGTH_NAME = re.findall(
    "(?i)content-length",
    geventhttpclient.HTTPClient("host.invalid")._build_request("PUT", "/", b"a", {"content-length": "1"}),
)[0]
STORES_PAIRS = list(dict.items(Headers({"A": "b"}))) == [("a", ("A", "b"))]
CONTENT_TYPES = {
    "form": "application/x-www-form-urlencoded; charset=utf-8",
    "text": "text/plain; charset=utf-8",
    "bytes": "application/octet-stream",
}
PARSED_AHEAD_BYTES_MIN = 16 * 1024
NO_POOL = types.SimpleNamespace(return_socket=lambda _: None, release_socket=lambda _: None)
STREAM_POOL: Any = types.SimpleNamespace(return_socket=NativeSocket.release, release_socket=NativeSocket.close)


class SizedResponse(HTTPSocketPoolResponse):
    """A stream of a known length. It parses a large part that has arrived at once, and not for each piece.

    The end waits for its turn, because that releases the connection.
    """

    akrida_unparsed_bytes = 0

    def _receive(self, size: int) -> None:
        rest: Any = self._sock
        ahead = min(len(rest.received) - rest.offset, self.akrida_unparsed_bytes - size) if rest else 0
        buffered = len(self._body_buffer)
        super()._receive(max(size, ahead) if ahead >= PARSED_AHEAD_BYTES_MIN else size)
        self.akrida_unparsed_bytes -= len(self._body_buffer) - buffered


def open_stream(exchange: Exchange) -> tuple[Exchange | Call, Any]:
    """The parser reads what has come of the body with the head. If that is broken, stock code has the error."""
    rest = exchange.rest
    assert rest is not None
    rest.unread(exchange.reply.head)
    try:
        length = lazy.content_length(exchange.reply.head) or 0
        if length < PARSED_AHEAD_BYTES_MIN or exchange.reply.flags & WAS_CHUNKED:
            return exchange, parse(exchange, rest, STREAM_POOL)
        made = parse(exchange, rest, STREAM_POOL, SizedResponse)
        made.akrida_unparsed_bytes = length - len(made._body_buffer)
        return exchange, made
    except Exception:
        rest.close()
        call = Call("an irregular response")
        call.replays.append(Replay(Pool(rest.pool.route), rest.connection, exchange.reply, None))
        return call, None


def find_body_type() -> Any:
    """Some versions return a `bytearray`."""
    reply = aborted(0)._replace(head=b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n", body=b"a")
    response_type: Any = HTTPSocketPoolResponse
    return type(FastResponse(response_type(lazy.RecordedSocket(reply), NO_POOL)).content)


BODY_TYPE = find_body_type()


def content_of(exchange: Exchange) -> Any:
    reply = exchange.reply
    return exchange.content if exchange.error or reply.flags & IS_ENCODED else BODY_TYPE(reply.body)


def response_of(exchange: Exchange, attributes: dict[str, Any]) -> Any:
    response: Any = object.__new__(fasthttp.ErrorResponse if exchange.error else FastResponse)
    response.__dict__ = attributes
    if exchange.error:
        return response
    reply, rest, content = exchange.reply, exchange.rest, exchange.content
    response._elapsed, response._history = reply.first_byte_us / 1e6, []
    if rest is None:
        response._cached_content = content_of(exchange)
    if exchange.previous is not None and content is not None and reply.status in VALID_STATUSES:
        # geventhttpclient changes one request object from hop to hop.
        response._history = [
            response_of(hop, {"akrida_exchange": hop, "akrida_last": exchange}) for hop in exchange.previous.hops()
        ]
    return response


def attach_stream(response: Any, opened: Any) -> None:
    response._response, response.headers, response._is_stream_consumed = opened, opened._headers_index, False


def with_native_times(response: Any) -> Any:
    for hop in (*getattr(response, "_history", ()), response):
        head_s = getattr(getattr(hop, "_response", None), "akrida_head_s", None)
        if head_s is not None:
            hop._elapsed = head_s
    return response


def sent_request(exchange: Exchange) -> Any:
    query, payload, _, _ = exchange.arguments
    sent, stated = lazy.headers_in(exchange.sent_head, exchange.form.hidden), exchange.form.stated_length
    headers = Headers([stated if stated and header[0] == LENGTH_NAME else header for header in sent])
    if "content-length" in headers and (not stated or headers.get("content-type") == CONTENT_TYPES["text"]):
        # Where geventhttpclient adds the length itself, it has encoded the payload.
        payload, headers["content-length"] = exchange.body, str(len(exchange.body))
    return FastRequest(exchange.url, method=exchange.form.method, headers=headers, payload=payload, params=query)


def unsent_request(exchange: Exchange) -> Any:
    """Locust makes another one for an error of the network."""
    *_, agent, options = exchange.arguments
    given = {name: options.get(name) for name in ("headers", "payload", "params")}
    return agent._make_request(exchange.url, method=exchange.form.method, **given)


def error_of(response: Any, exchange: Exchange) -> Any:
    error: Any
    if exchange.error:
        error = copy.copy(exchange.error)
        error.request = sent_request(exchange)
    elif exchange.reply.status in VALID_STATUSES:
        raise AttributeError(f"{type(response).__name__!r} object has no attribute 'error'")
    else:
        url = exchange.url if exchange.arguments[0] is None else response.request.url
        error = status_error(exchange.arguments[2], exchange.reply.status, url)
        error.response, error.akrida_exchange = response, exchange
    return error


def status_error(agent: Any, status: int, url: str) -> BaseException:
    try:
        agent._verify_status(status, url=url)
    except Exception as error:
        return error
    raise AttributeError(f"the status {status} is no error")


def http_log(error: Any, exchange: Exchange) -> Any:
    return exchange.arguments[2]._conversation_str(error.request.url, error.response, payload=error.request.payload)


def headers_of(head: bytes) -> Any:
    made, entries = dict.__new__(Headers), lazy.entries_in(head)
    dict.update(made, entries)
    if dict.__len__(made) < len(entries) or not STORES_PAIRS:
        return Headers([header for _, header in entries])
    return made


def parsed(_: object, exchange: Exchange) -> Any:
    if exchange.error:
        return None
    made = parse(exchange, lazy.RecordedSocket(exchange.reply), NO_POOL)
    made.read()
    return made


def parse(exchange: Exchange, source: Any, pool: Any, kind: Any = HTTPSocketPoolResponse) -> Any:
    made = kind(source, pool, method=exchange.form.method)
    made._sent_request = exchange.sent_head
    return made


def install_attributes() -> None:
    reads_charset = hasattr(fasthttp, "get_encoding_from_headers")
    stock_status: Callable[[Any], int] = vars(FastResponse)["status_code"].fget
    stock_text: Callable[[Any], Any] = vars(FastResponse)["text"].fget

    def status_code(response: Any) -> Any:
        exchange = response.__dict__.get("akrida_exchange")
        return stock_status(response) if exchange is None else exchange.reply.status

    def text(response: Any) -> Any:
        """Spares parsing all headers, and the same `Content-Type` again, where that decides on the encoding."""
        attributes = response.__dict__
        exchange = attributes.get("akrida_exchange")
        if exchange is not None and exchange.content is not None and reads_charset and response.encoding is None:
            if "headers" not in attributes:
                found = lazy.CONTENT_TYPE.findall(exchange.reply.head)
                content_type = found[0].decode() if len(found) == 1 else None
            else:
                content_type = type(response.headers) is Headers and response.headers.get("content-type")
            if type(content_type) is str and (encoding := lazy.encoding_of(content_type)):
                response.encoding = encoding
                return str(response._cached_content, encoding, "replace")
        return stock_text(response)

    lazy.add_attributes(
        FastResponse,
        _request=lambda response, exchange: sent_request(exchange) if COPIES_REQUESTS else response.request,
        _response=parsed,
        _sent_request=lambda _, exchange: exchange.sent_head,
        headers=lambda _, exchange: None if exchange.error else headers_of(exchange.reply.head),
        error=error_of,
        request=lambda response, exchange: (
            unsent_request(exchange) if exchange.error else sent_request(vars(response).get("akrida_last", exchange))
        ),
    )
    for name, getter in (("status_code", status_code), ("text", text)):
        setattr(FastResponse, name, property(getter))
