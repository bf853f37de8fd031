"""Templates of requests. One is used only after stock code has written the same bytes for a request of its form."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from typing import Any, Callable

from .caches import remember
from .call import Call
from .cookies import Site
from .pools import Route

# Characters that no library quotes or unquotes. Of escapes, those of unreserved characters are unquoted.
TEXT = r"(?:[\w.~!$&'()*+,=:@/%s-]+|%%(?!2[DE]|3\d|[46][1-9A-F]|[57][\dA]|5F|7E)[\dA-F]{2})"
ORIGIN = re.compile(r"https?://(?:[a-z\d][a-z\d_.-]*(?<!\.)|\[[\da-f:]+\])(?::[1-9]\d{0,4})?(?=/|\?|$)", re.ASCII)
# Each lookahead makes its group atomic: a text that does not match is refused in linear time.
TARGET = re.compile(rf"/(?=({TEXT % ''}*))\1(?:\?(?=({TEXT % ';?'}+))\2)?", re.ASCII)
DOT_SEGMENT = re.compile(r"/\.\.?(?:[/?]|$)")
HEADER_NAME = re.compile(r"[\w.-]+", re.ASCII)
HEADER_VALUE = re.compile(r"(?!@@@)(?:[!-~][ -~]*)?")
FRAMING_HEADERS = ("expect", "transfer-encoding")
# Their values decide on more than their own line.
DECIDING_HEADERS = ("content-length", "host")
ONLY_TEXT = frozenset((str,))
# A pattern's later forms are not cached, because a value such as a request id never comes again.
CACHED_FILLS_MAX = 1024
# Stand for these in the lines of a form.
COOKIE_LINE, LENGTH, CONTENT_TYPE = "\0", "\1", "\2"
# After a failed verification, one of so many requests tries again: the cause may have been passing.
VERIFY_EVERY = 64
WRITTEN_DIFFERENTLY = "the installed libraries write this request differently"


class NotFast(Exception):
    """Stock code has to make this request."""


class Evidence:
    """What stock code has done with requests of a form. Forms with other header values share it."""

    def __init__(self) -> None:
        # Without and with cookies: where it sent the same bytes.
        self.routes: list[Route | None] = [None, None]
        # Where it has failed to connect, and so has written nothing.
        self.unreachable: Route | None = None
        # What it has raised, by the outcome on the network.
        self.errors: dict[object, BaseException] = {}
        self.failure_reason, self.skipped = "", 0


class Form:
    """Requests that differ only in their target, their cookies and the content of their body."""

    __slots__ = (
        "evidence",
        "fills",
        "hidden",
        "is_length_first",
        "lines",
        "method",
        "parts",
        "redirected",
        "shape",
        "site",
        "stated_length",
        "uses_jar",
        "values",
    )

    def __init__(self, method: str, site: Site, lines: list[str], hidden: set[str], shape: tuple[object, ...]) -> None:
        """`hidden` are the headers that the client's request object lacks. `shape` is what decides on the route."""
        self.method, self.site, self.lines, self.hidden, self.shape = method, site, lines, hidden, shape
        # By status: the form of the request after a redirect.
        self.redirected: dict[int, Form] = {}
        # Name and value of a `Content-Length` that the file has given.
        self.stated_length: tuple[str, str] | None = None
        # The lines of a pattern have the numbers of these in braces, and so have those of the forms that `fill` makes.
        self.values: tuple[str, ...] = ()
        self.fills = 0
        self.uses_jar = COOKIE_LINE in lines
        text = "".join([" HTTP/1.1\r\n", *([] if self.uses_jar else [COOKIE_LINE]), *lines, "\r\n"])
        self.is_length_first = -1 < text.find(LENGTH) < text.find(COOKIE_LINE)
        before, *middle, end = text.replace(LENGTH, COOKIE_LINE).split(COOKIE_LINE)
        # The head around the target, the cookies and the length.
        self.parts = (f"{method} ", before, "".join(middle), end)
        # A library may strip a value, or replace an empty one.
        headers = (line.partition(": ") for line in lines)
        key = (method, site, *shape, *((name, end == "\r\n", end.endswith(" \r\n")) for name, _, end in headers))
        self.evidence: Evidence = evidence_by_form.get(key) or remember(evidence_by_form, key, Evidence())

    def with_content_type(self, content_type: str) -> Form:
        """The form of a single upload, whose boundary is random."""
        lines = [line.replace(CONTENT_TYPE, content_type) for line in self.lines]
        return Form(self.method, self.site, lines, self.hidden, self.shape).fill(self.values)

    def fill(self, values: tuple[str, ...]) -> Form:
        """A pattern with the values of its headers. Any other form takes none."""
        if not values:
            return self
        made = object.__new__(Form)
        made.method, made.site, made.lines, made.hidden = self.method, self.site, self.lines, self.hidden
        made.shape, made.redirected, made.evidence = self.shape, self.redirected, self.evidence
        made.uses_jar, made.is_length_first, made.stated_length = self.uses_jar, self.is_length_first, None
        start, before, middle, end = self.parts
        made.values, made.parts = values, (start, before.format(*values), middle.format(*values), end.format(*values))
        return made


evidence_by_form: dict[tuple[object, ...], Evidence] = {}
# By the function that makes them, its arguments, and the names of the headers.
patterns: dict[tuple[object, ...], Form] = {}
split_urls: dict[str, tuple[str, str]] = {}


def add_form(forms: dict[tuple[Any, ...], Form], key: tuple[Any, ...], make: Callable[..., Form]) -> Form:
    """The result of `make(*key)`. The last argument has the headers of the session, and those of the request."""
    of_session, own = key[-1]
    names, values = zip(*of_session, *own) if of_session or own else ((), ())
    pattern_key = (make, key[:-1], names)
    pattern = patterns.get(pattern_key)
    if not are_plain(values) or (pattern is None and any(str(name).lower() in DECIDING_HEADERS for name in names)):
        form: Form = remember(forms, key, make(*key))
        return form
    if pattern is None:
        numbered = [(name, f"{{{number}}}") for number, name in enumerate(names)]
        pattern = remember(patterns, pattern_key, make(*key[:-1], (numbered,)))
    form = pattern.fill(values)
    if pattern.fills < CACHED_FILLS_MAX:
        pattern.fills += 1
        remember(forms, key, form)
    return form


def are_plain(values: Collection[Any]) -> bool:
    """Whether every library sends these values of headers as they are. It refuses a few that are."""
    if not ONLY_TEXT.issuperset(map(type, values)):
        return False
    text = f"|{'|'.join(values)}|"
    return text.isascii() and text.isprintable() and not ("| " in text or " |" in text or "||" in text or "@@@" in text)


def split_url(url: str) -> tuple[str, str]:
    """The origin and the target of a URL that every library sends as it is, unless the target begins with //."""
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


class Verification(Call):
    """Has stock code send a request, and compares its bytes with those of the template."""

    is_reference = True

    def __init__(self, evidence: Evidence, has_cookies: bool, head: bytes, body: bytes) -> None:
        super().__init__(evidence.failure_reason or "the first request of its form")
        self.evidence, self.has_cookies, self.head, self.body = evidence, has_cookies, head, body

    def learn(self, observed: Call, error: BaseException | None) -> None:
        evidence = self.evidence
        if not observed.is_native():
            evidence.failure_reason = observed.stock_reason or "no connection"
        elif observed.first is None:
            self.reason, evidence.unreachable = "no connection", observed.route
        elif observed.first[1] != self.head + self.body:
            self.reason = evidence.failure_reason = WRITTEN_DIFFERENTLY
        else:
            evidence.routes[self.has_cookies], evidence.failure_reason = observed.first[0], ""
            evidence.unreachable = None


def verify(evidence: Evidence, has_cookies: bool, head: bytes, body: bytes) -> Call:
    if evidence.failure_reason:
        evidence.skipped += 1
        if evidence.skipped % VERIFY_EVERY:
            return Call(evidence.failure_reason)
    return Verification(evidence, has_cookies, head, body)
