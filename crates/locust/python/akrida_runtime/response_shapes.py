"""Counts the responses that pass by their shape. `ResponseHistory` in Rust says why."""

from __future__ import annotations

import contextlib
import re
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

HTML_TYPE = re.compile(rb"\ncontent-type:[ \t]*text/html", re.IGNORECASE)

if TYPE_CHECKING:
    # By status, size and the path to which redirects have led: how many, and whether they are HTML.
    Shapes = dict[tuple[int, int, "str | None"], list[int]]


def count_exchange(shapes: Shapes, exchange: Any, length: int) -> None:
    """For a request of the fast path. This runs for each."""
    key = exchange.reply.status, length, exchange.previous and exchange.target.partition("?")[0]
    if known := shapes.get(key):
        known[0] += 1
    else:
        shapes[key] = [1, HTML_TYPE.search(exchange.reply.head) is not None]


def count_response(shapes: Shapes, response: Any, length: int, url: Any) -> None:
    """For any other request. A file's own client may report any object."""
    with contextlib.suppress(Exception):
        if 0 < (status := int(response.status_code)) < 1000:
            key = status, max(int(length), 0), find_landing(response, url)
            if known := shapes.get(key):
                known[0] += 1
            else:
                shapes[key] = [1, (response.headers.get("content-type") or "").lower().startswith("text/html")]


def find_landing(response: Any, url: Any) -> str | None:
    # Locust changes the URL of a response.
    last_url = getattr(getattr(response, "request", None), "url", url)
    # geventhttpclient keeps no history, and changes the request itself.
    if last_url == url or not getattr(response, "history", True):
        return None
    last_path = urlsplit(str(last_url)).path
    return last_path if hasattr(response, "history") or last_path != urlsplit(str(url)).path else None
