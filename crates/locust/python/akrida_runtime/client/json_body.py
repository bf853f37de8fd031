"""Encodes the `json` argument with an encoder that is made once. `json.dumps` makes one for each call."""

from __future__ import annotations

import json
from typing import Any, Callable

STOCK_DUMPS = json.dumps


def make_encoder() -> Callable[[Any, int], Any] | None:
    """It refuses NaN, and does not look for cycles, so that it keeps no state. PyPy has none."""
    parts = vars(json.encoder)
    try:
        quote, default = parts["encode_basestring_ascii"], json.JSONEncoder().default
        made: Callable[[Any, int], Any] = parts["c_make_encoder"](
            None, default, quote, None, ": ", ", ", False, False, False
        )
    except (KeyError, TypeError):
        return None
    return made


encode_chunks = make_encoder()


def encode(dumps: Callable[..., str], value: Any, **options: Any) -> str:
    """The result of `dumps(value, **options)`, where the options say no more than whether NaN is allowed."""
    if dumps is STOCK_DUMPS and encode_chunks is not None:
        try:
            return "".join(encode_chunks(value, 0))
        except (RecursionError, ValueError):
            pass
    return dumps(value, **options)
