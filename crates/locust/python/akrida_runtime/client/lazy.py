"""Attributes that a response of the fast path gets when they are first read. Most never are."""

from __future__ import annotations

import functools
import io
import re
from collections.abc import Container
from typing import Any, Callable

from requests.structures import CaseInsensitiveDict
from requests.utils import get_encoding_from_headers

from .caches import remember
from .link import Reply

CACHED_LINE_CHARS_MAX = 256
CONTENT_TYPE = re.compile(rb"\r\n(?i:content-type): *([^\r]*)")
CONTENT_LENGTH = re.compile(rb"\r\n(?i:content-length): *(\d+)")


@functools.lru_cache(maxsize=256)
def content_length(head: bytes) -> int | None:
    found = CONTENT_LENGTH.search(head)
    return int(found[1]) if found else None


def headers_in(head: str, hidden: Container[str] = ()) -> list[tuple[str, str]]:
    """The headers of a regular head."""
    lines = [line.partition(":") for line in head.split("\r\n")[1:-2]]
    return [(name, value.lstrip()) for name, _, value in lines if name not in hidden]


class Entries(dict):  # type: ignore[type-arg]
    """By line: a header as the mappings of both clients store it. Most lines are the same in each response."""

    def __missing__(self, line: str) -> tuple[str, tuple[str, str]]:
        name, _, value = line.partition(":")
        entry = name.lower(), (name, value.lstrip())
        if len(line) <= CACHED_LINE_CHARS_MAX:
            remember(self, line, entry)
        return entry


entry_of = Entries().__getitem__


def entries_in(head: bytes) -> list[tuple[str, tuple[str, str]]]:
    """The headers of a regular head, each with its name in lower case."""
    return list(map(entry_of, head.decode().split("\r\n")[1:-2]))


@functools.lru_cache(maxsize=256)
def encoding_of(content_type: str) -> str | None:
    return get_encoding_from_headers(CaseInsensitiveDict({"content-type": content_type}))


class RecordedSocket:
    """Gives a stock parser a response that has been received."""

    def __init__(self, reply: Reply) -> None:
        self.file = io.BytesIO(reply.wire_bytes())
        self.recv, self.close = self.file.read, self.file.close

    def makefile(self, _: str) -> io.BytesIO:
        return self.file


class Lazy:
    """An attribute of a stock class that objects of the fast path get when it is first read."""

    def __init__(self, name: str, make: Callable[[Any, Any], object], *default: object) -> None:
        self.name, self.make, self.default = name, make, default

    def __get__(self, instance: object, owner: type) -> object:
        source = None if instance is None else instance.__dict__.get("akrida_exchange")
        if source is not None:
            value = instance.__dict__[self.name] = self.make(instance, source)
            return value
        if self.default:
            return self.default[0]
        raise AttributeError(f"{owner.__name__!r} object has no attribute {self.name!r}")


def add_attributes(owner: type, **makers: Callable[[Any, Any], object]) -> None:
    for name, make in makers.items():
        has_default = name in vars(owner)
        setattr(owner, name, Lazy(name, make, *([vars(owner)[name]] if has_default else [])))
