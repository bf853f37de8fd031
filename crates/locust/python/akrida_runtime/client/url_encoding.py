"""Encodes the fields of a query or a form. The libraries take several times as long for the same text."""

from __future__ import annotations

from typing import Any, Callable
from urllib.parse import quote_plus

# By ASCII code.
ESCAPES = [quote_plus(chr(code)) for code in range(128)]
SCALARS = frozenset((str, int, float, bool))


def encode(stock: Callable[[Any], Any], fields: Any) -> Any:
    """The result of `stock(fields)`, for a function that repeats the name for a list and leaves out None."""
    if type(fields) is not dict:
        return stock(fields)
    pairs = []
    for name, given in fields.items():
        if type(name) is not str or not name.isascii():
            return stock(fields)
        quoted = name if name.isidentifier() else name.translate(ESCAPES)
        for value in given if type(given) is list else (given,):
            if type(value) in SCALARS:
                text = str(value)
                pairs.append(f"{quoted}={text.translate(ESCAPES) if text.isascii() else quote_plus(text)}")
            elif value is not None:
                return stock(fields)
    return "&".join(pairs)
