"""Bounds the caches of the fast path, whose keys come from the locustfile."""

from __future__ import annotations

from typing import Any

ENTRIES_MAX = 4096


def remember(cache: dict[Any, Any], key: object, value: Any) -> Any:
    """A full cache starts empty, which costs a lookup less than keeping the order of use."""
    if len(cache) >= ENTRIES_MAX:
        cache.clear()
    cache[key] = value
    return value
