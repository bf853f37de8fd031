"""What the fast paths of the two clients share: a request from a template, and a response that is parsed on demand.

A template is used only after stock code has written the same bytes for a request of its form.
"""

from __future__ import annotations

import importlib.util
import re
import zlib
from collections.abc import Container, Iterable
from time import perf_counter
from typing import Any, Callable, NamedTuple

from gevent import GreenletExit, get_hub

from . import cookies, sockets
from .caches import remember
from .call import Call, Replay, untested_reason
from .cookies import Site
from .link import EXCHANGE, IS_ENCODED, PAYLOAD_BYTES_MAX, SETS_COOKIES, Reply, aborted_since, link
from .pools import Route, pool_of
from .tally import tally

REDIRECTS = (301, 302, 303, 307, 308)
# Characters that no library quotes or unquotes. Of escapes, those of unreserved characters are unquoted.
TEXT = r"(?:[\w.~!$&'()*+,=:@/%s-]+|%%(?!2[DE]|3\d|[46][1-9A-F]|[57][\dA]|5F|7E)[\dA-F]{2})"
ORIGIN = re.compile(r"https?://(?:[a-z\d][a-z\d_.-]*(?<!\.)|\[[\da-f:]+\])(?::[1-9]\d{0,4})?(?=/|\?|$)", re.ASCII)
# Each lookahead makes its group atomic: a text that does not match is refused in linear time.
TARGET = re.compile(rf"/(?!/)(?=({TEXT % ''}*))\1(?:\?(?=({TEXT % ';?'}+))\2)?", re.ASCII)
DOT_SEGMENT = re.compile(r"/\.\.?(?:[/?]|$)")
HEADER_NAME = re.compile(r"[\w.-]+", re.ASCII)
HEADER_VALUE = re.compile(r"(?!@@@)[!-~](?:[ -~]*[!-~])?")
FRAMING_HEADERS = ("content-length", "expect", "transfer-encoding")
CONTENT_ENCODING = re.compile(rb"\r\ncontent-encoding: *([^\r]*)", re.IGNORECASE)
# Stand for these in the lines of a form.
COOKIE_LINE, LENGTH = "\0", "\1"
NO_COOKIES: list[Any] = []


new_tuple = tuple.__new__
brotli: Any = importlib.import_module("brotli") if importlib.util.find_spec("brotli") else None
DECODING_ERRORS = (zlib.error, brotli.error if brotli else zlib.error)


class NotFast(Exception):
    """Stock code has to make this request."""


class Form:
    """Requests that differ only in their target, their cookies and the content of their body."""

    __slots__ = (
        "hidden",
        "is_length_first",
        "lines",
        "method",
        "parts",
        "redirected",
        "routes",
        "shape",
        "site",
        "uses_jar",
    )

    def __init__(self, method: str, site: Site, lines: list[str], hidden: set[str], shape: tuple[object, ...]) -> None:
        """`hidden` are the headers that the client's request object lacks. `shape` is what decides on the route."""
        self.method, self.site, self.lines, self.hidden, self.shape = method, site, lines, hidden, shape
        # By status: the form of the request after a redirect.
        self.redirected: dict[int, Form] = {}
        self.uses_jar = COOKIE_LINE in lines
        text = "".join([" HTTP/1.1\r\n", *([] if self.uses_jar else [COOKIE_LINE]), *lines, "\r\n"])
        self.is_length_first = -1 < text.find(LENGTH) < text.find(COOKIE_LINE)
        before, *middle, end = text.replace(LENGTH, COOKIE_LINE).split(COOKIE_LINE)
        # The head around the target, the cookies and the length.
        self.parts = (f"{method} ", before, "".join(middle), end)
        key = (method, site, *shape, *(line.partition(":")[0] for line in lines))
        # Without and with cookies: where stock code sent the same bytes. Shared by forms with other header values.
        self.routes: list[Route | None] = verified.get(key) or remember(verified, key, [None, None])


verified: dict[tuple[object, ...], list[Route | None]] = {}
split_urls: dict[str, tuple[str, str]] = {}


def split_url(url: str) -> tuple[str, str]:
    """The origin and the target of a URL that every library sends as it is."""
    origin = ORIGIN.match(url) if type(url) is str else None
    target = url[origin.end() :] if origin else ""
    if not origin or not TARGET.fullmatch(target) or ("/." in target and DOT_SEGMENT.search(target)):
        raise NotFast("a URL that needs quoting or normalizing")
    parts: tuple[str, str] = remember(split_urls, url, (origin[0], target))
    return parts


def merge_headers(*layers: Iterable[tuple[Any, Any]], drops_none: bool) -> dict[str, tuple[str, str]]:
    """By lower-case name. A later layer replaces a header in its place."""
    merged = {str(name).lower(): (name, value) for layer in layers for name, value in layer}
    merged = {key: header for key, header in merged.items() if not drops_none or header[1] is not None}
    for key, (name, value) in merged.items():
        is_text = type(name) is str and type(value) is str
        if not is_text or not HEADER_NAME.fullmatch(name) or not HEADER_VALUE.fullmatch(value):
            raise NotFast("a header that is not plain text")
        if key in FRAMING_HEADERS:
            raise NotFast(f"the header {name}")
    return merged


def header_line(name: str, value: str) -> str:
    return f"{name}: {value}\r\n"


class Exchange(NamedTuple):
    """A request that the fast path has completed. The attributes of its response are made of this."""

    form: Form
    url: str
    target: str
    sent_head: str
    body: bytes
    cookies: list[Any]
    reply: Reply
    content: bytes
    # What the client makes its request object of besides.
    arguments: Any
    # `reply`, with the times of the whole call.
    total: Reply
    # The redirect that led to it.
    previous: Exchange | None

    def phases(self) -> tuple[int, int, int]:
        """Connect, TLS and first byte in microseconds; 0 where there was no such phase."""
        total = self.total
        return total.connect_us, total.tls_us, total.first_byte_us


class Redirect(Call):
    """A regular response with the status of a redirect."""

    def __init__(self, exchange: Exchange) -> None:
        super().__init__("a redirect")
        self.exchange = exchange


def cookie_line(form: Form, target: str, jar: Any) -> tuple[str, list[Any]]:
    """The line of the head, which may be empty, and the cookies of the jar."""
    in_jar = cookies.cookies_in(jar)
    try:
        header = cookies.header_of(jar, in_jar, form.site, target)
    except (AttributeError, TypeError):
        header = None
    if header is None:
        raise NotFast("an unusual cookie or cookie policy")
    return header and f"Cookie: {header}\r\n", in_jar


def send(
    form: Form,
    target: str,
    body: bytes,
    jar: Any,
    owner: Any,
    timeouts_s: tuple[float, float] | None,
    statuses: Container[int],
    url: str,
    arguments: object,
) -> Exchange | Call:
    """Returns a call for stock code if that has to send the request, or to read its reply."""
    line, in_jar = "", NO_COOKIES
    if type(jar) not in cookies.JARS:
        return Call("a custom cookie jar")
    if jar._cookies and form.uses_jar:
        try:
            line, in_jar = cookie_line(form, target, jar)
        except NotFast as unfit:
            return Call(str(unfit))
    start, lines, middle, end = form.parts
    if form.is_length_first:
        head = f"{start}{target}{lines}{len(body)}{middle}{line}{end}"
    else:
        head = f"{start}{target}{lines}{line}{middle}{len(body) if middle else ''}{end}"
    request, route = head.encode() + body, form.routes[line != ""]
    if len(request) > PAYLOAD_BYTES_MAX:
        return Call("a request above 1 MiB")
    if route is None or get_hub() is not link.hub:
        return Verification(form, line != "", request)
    pool = pool_of(owner, route)
    if not pool.idle and (sockets.patches.reason() or route.server in sockets.failed_handshakes):
        return Call("")
    connection, (connect_s, transfer_s) = pool.acquire(), timeouts_s or route.timeouts_s
    began = perf_counter()
    try:
        reply = link.perform(connection, EXCHANGE, request, connect_s, transfer_s)
    except GreenletExit:
        pool.release(connection)
        raise
    except BaseException as error:
        # Stock code counts some of these as failures.
        call = Call("an exception in the waiting greenlet")
        call.replays.append(Replay(pool, connection, aborted_since(began), error))
        return call
    flags = reply.flags
    content = None if reply.status not in statuses else decode(reply) if flags & IS_ENCODED else reply.body
    if content is None:
        if reply.status in REDIRECTS:
            call = Redirect(Exchange(form, url, target, head, body, in_jar, reply, reply.body, arguments, reply, None))
        else:
            call = Call(replay_reason(reply, statuses))
        call.replays.append(Replay(pool, connection, reply, None))
        return call
    pool.release(connection)
    if flags & SETS_COOKIES:
        cookies.store(jar, form.site, target, reply.head)
    tally.fast += 1
    return new_tuple(Exchange, (form, url, target, head, body, in_jar, reply, content, arguments, reply, None))


class Verification(Call):
    """Has stock code send a request, and compares its bytes with those of the template."""

    def __init__(self, form: Form, has_cookies: bool, expected: bytes) -> None:
        super().__init__(untested_reason() or "the first request of its form")
        self.form, self.has_cookies, self.expected = form, has_cookies, expected

    def run(self, send: Callable[[], Any]) -> Any:
        def send_and_compare() -> Any:
            response = send()
            if self.first is None:
                self.reason = "no connection"
            elif self.first[1] != self.expected:
                self.reason = "the installed libraries write this request differently"
            elif self.is_native() and not untested_reason():
                self.form.routes[self.has_cookies] = self.first[0]
            return response

        return super().run(send_and_compare)


def decode(reply: Reply) -> bytes | None:
    """None for other codings, and for broken bodies: stock code has the errors."""
    codings = CONTENT_ENCODING.findall(reply.head)
    try:
        if codings == [b"gzip"]:
            decoder = zlib.decompressobj(16 + zlib.MAX_WBITS)
            content = decoder.decompress(reply.body)
            return content if decoder.eof and not decoder.unused_data else None
        return brotli.decompress(reply.body) if codings == [b"br"] and brotli and reply.body else None
    except DECODING_ERRORS:
        return None


def replay_reason(reply: Reply, statuses: Container[int]) -> str:
    if reply.status in statuses:
        return "a content coding other than gzip and br, or a broken one"
    if reply.status:
        return "a redirect" if 300 <= reply.status < 400 else "an error status"
    return "a network error" if reply.fault or not reply.body else "an irregular response, or one above 8 MiB"
