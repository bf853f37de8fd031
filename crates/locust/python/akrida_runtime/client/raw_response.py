"""`response.raw` on the fast path. It iterates over a well-formed body itself, and becomes urllib3's otherwise."""

from __future__ import annotations

import http.client
import re
from collections.abc import Iterator
from typing import Any

import urllib3
from requests import Response

from . import lazy
from .fast import Exchange
from .link import IS_ENCODED, KEEPS_ALIVE, WAS_CHUNKED
from .sockets import NativeSocket

CHUNK_SIZE = re.compile(rb"([0-9a-fA-F]{1,5})\r\n")
# urllib3 buffers larger pieces better.
PIECE_BYTES_MAX = 1024 * 1024
NEW_ATTRIBUTES = frozenset(("akrida_exchange", "akrida_head_s", "akrida_is_read"))
StockResponse: Any = urllib3.HTTPResponse


class RawResponse(StockResponse):  # type: ignore[misc]
    """Until `convert` it has none of the attributes of its base."""

    akrida_read_bytes = akrida_chunk_left = 0

    def __init__(self, exchange: Exchange, is_read: bool) -> None:
        self.akrida_exchange, self.akrida_is_read = exchange, is_read
        self.akrida_head_s = exchange.reply.first_byte_us / 1e6

    def __getattr__(self, name: str) -> Any:
        # Tracing libraries read these two of each response.
        reply = self.akrida_exchange.reply
        if name == "status":
            return reply.status
        if name == "version":
            return 11 if reply.head.startswith(b"HTTP/1.1") else 10
        convert(self)
        return getattr(self, name)

    def __del__(self) -> None:
        """The base would close it, and so convert it. An unread stream's connection closes by itself."""

    def release_conn(self) -> None:
        if self.akrida_exchange.rest is not None and not self.akrida_is_read:
            self.close()

    def close(self) -> None:
        self.akrida_is_closed = True
        if self.akrida_exchange.rest is not None:
            self.akrida_exchange.rest.close()

    def stream(self, amt: Any = 65536, decode_content: Any = None) -> Iterator[bytes]:
        exchange, attributes = self.akrida_exchange, self.__dict__
        flags, is_sized = exchange.reply.flags, type(amt) is int and 0 < amt <= PIECE_BYTES_MAX
        if self.akrida_is_read:
            return
        assert exchange.rest is not None
        if exchange.content is not None:
            if decode_content:
                # Only a hook could tell the size of the pieces.
                exchange.rest.received = b""
                finish(self, exchange.rest)
                yield from [exchange.content] if exchange.content else []
                return
        elif (is_sized or amt is None) and not flags & IS_ENCODED and has_body(exchange):
            read = read_chunk if flags & WAS_CHUNKED else read_piece
            while type(self) is RawResponse and "akrida_is_closed" not in attributes:
                if self.akrida_is_read:
                    return
                piece = read(self, exchange.rest, amt)
                if piece is None:
                    break
                if piece:
                    yield piece
        convert(self)
        yield from self.stream(amt, decode_content=decode_content)


def take_content(response: Any) -> None:
    """Does what reading `content` does, without the generators if the body has come whole and is untouched."""
    raw = response.raw
    if type(response) is Response and is_untouched(raw) and response._content is False and response.status_code:
        rest, content = raw.akrida_exchange.rest, raw.akrida_exchange.content
        if content is not None and not response._content_consumed:
            rest.received, response._content = b"", content
            finish(raw, rest)
    _ = response.content


def is_untouched(raw: Any) -> bool:
    return type(raw) is RawResponse and raw.__dict__.keys() == NEW_ATTRIBUTES and not raw.akrida_is_read


def has_body(exchange: Exchange) -> bool:
    return exchange.form.method != "HEAD" and exchange.reply.status not in (204, 304)


def fill(rest: NativeSocket, count: int) -> bool:
    """Waits until so many bytes are unread. False if the connection ends or fails first."""
    while len(rest.received) - rest.offset < count:
        if rest.fault or rest.has_ended:
            return False
        try:
            rest.receive()
        except BaseException:
            rest.close()
            raise
    return True


def read_piece(raw: RawResponse, rest: NativeSocket, amount: int | None) -> bytes | None:
    """None, with nothing taken, where urllib3 has to go on."""
    length = lazy.content_length(raw.akrida_exchange.reply.head)
    if length is None:
        return None
    count = min(amount or length, length - raw.akrida_read_bytes)
    if count > PIECE_BYTES_MAX or not fill(rest, count):
        return None
    piece = rest.received[rest.offset : rest.offset + count]
    rest.offset += count
    raw.akrida_read_bytes += count
    if raw.akrida_read_bytes == length:
        finish(raw, rest)
    return piece


def read_chunk(raw: RawResponse, rest: NativeSocket, amount: int | None) -> bytes | None:
    """The same for a chunk, or a part of one."""
    left, skipped, data = raw.akrida_chunk_left, 0, rest.received
    if not left and (whole := CHUNK_SIZE.match(data, rest.offset)):
        # Nearly all chunks have arrived whole, and fit into a piece.
        start, count = whole.end(), int(whole[1], 16)
        if 0 < count <= (amount or count) and data[start + count : start + count + 2] == b"\r\n":
            rest.offset = start + count + 2
            return data[start : start + count]
    if not left:
        size = fill(rest, 3) and CHUNK_SIZE.match(rest.received, rest.offset)
        if not size:
            return None
        left, skipped = int(size[1], 16), len(size[0])
    count, line_end = (amount, b"") if amount and amount < left else (left, b"\r\n")
    if not fill(rest, skipped + count + len(line_end)):
        return None
    start = rest.offset + skipped
    if not rest.received.startswith(line_end, start + count):
        return None
    rest.offset, raw.akrida_chunk_left = start + count + len(line_end), left - count
    if not left:
        finish(raw, rest)
    return rest.received[start : start + count]


def finish(raw: RawResponse, rest: NativeSocket) -> None:
    raw.akrida_is_read, rest.is_closed = True, not raw.akrida_exchange.reply.flags & KEEPS_ALIVE
    rest.release()


class Lease:
    """The connection and the pool that urllib3's response has."""

    def __init__(self, rest: NativeSocket, pool_text: str) -> None:
        self.sock, self.close, self.description = rest, rest.close, pool_text

    def _put_conn(self, _: object) -> None:
        self.sock.release()

    def __str__(self) -> str:
        return self.description


def convert(raw: Any) -> None:
    """Makes it urllib3's own, at the same place in the body."""
    if type(raw) is not RawResponse:
        return
    own, exchange, is_closed = dict(raw.__dict__), raw.akrida_exchange, "akrida_is_closed" in raw.__dict__
    is_read, read_bytes, chunk_left = raw.akrida_is_read, raw.akrida_read_bytes, raw.akrida_chunk_left
    rest, reply, method, lease = exchange.rest, exchange.reply, exchange.form.method, None
    source: Any = lazy.RecordedSocket(reply)
    if rest is not None and not is_read and not is_closed:
        host, port, tls = rest.pool.route.server
        source, lease = rest, Lease(rest, f"HTTP{'S' if tls else ''}ConnectionPool(host={host!r}, port={port})")
        if exchange.content is None:
            rest.unread(reply.head)
        else:
            rest.received = reply.wire_bytes()
    parsed = http.client.HTTPResponse(source, method=method)
    parsed.begin()
    if lease and parsed.will_close:
        lease.close()
    raw.__class__ = StockResponse
    StockResponse.__init__(
        raw,
        body=parsed,
        headers=vars(urllib3.response)["HTTPHeaderDict"](parsed.msg.items()),
        status=parsed.status,
        version=parsed.version,
        reason=parsed.reason,
        preload_content=False,
        decode_content=False,
        original_response=parsed,
        request_method=method,
        request_url=exchange.target,
        retries=exchange.arguments.adapter.max_retries,
        pool=lease,
        connection=lease,
    )
    raw.version_string, raw.chunk_left, raw._fp_bytes_read = "HTTP/1.1", chunk_left or None, read_bytes
    if parsed.length:
        raw.length_remaining = parsed.length = parsed.length - read_bytes
    if is_read and (rest is None or exchange.content is not None):
        for _ in raw.stream(decode_content=True):
            pass
    elif is_read or is_closed:
        parsed.close()
    raw.__dict__.update(own)
