"""Describes the response of an HTTP client, and the redirects before it, for `--debug-user`."""

from __future__ import annotations

import base64
import re
from typing import Any
from urllib.parse import urlsplit

from locust.contrib.fasthttp import FastResponse
from requests import Response

# As much of a body as Akrida keeps for scenario files.
BODY_BYTES_MAX = 8 * 1024 * 1024

# requests joins repeated headers with commas. Each cookie needs a line of its own to be masked.
NEXT_COOKIE = re.compile(r", (?=[^\s;,=]*=)")


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


def exchanges_of(response: Any, total_us: int | None) -> list[dict[str, Any]]:
    """Empty for the response of any other client."""
    if not isinstance(response, (Response, FastResponse)) or getattr(response, "request", None) is None:
        return []
    if history := getattr(response, "history", None):
        # The phases are those of the whole call, so they fit none of its exchanges.
        return [exchange_of(hop, None, elapsed_us(hop)) for hop in (*history, response)]
    return [exchange_of(response, getattr(response, "akrida_phases", None), total_us)]


def elapsed_us(hop: Any) -> int | None:
    elapsed = getattr(hop, "elapsed", None)
    return round(elapsed.total_seconds() * 1e6) if elapsed else None


def exchange_of(hop: Any, phases_us: tuple[int | None, ...] | None, total_us: int | None) -> dict[str, Any]:
    phases = [None if us is None else int(us) for us in phases_us or (None, None, None)]
    if hop.status_code:
        outcome: object = {"response": {"status": hop.status_code, "headers": headers_of(hop), "body": content_of(hop)}}
    else:
        outcome = {"error": repr(getattr(hop, "error", None))}
    times = dict(zip(("connect_us", "tls_us", "first_byte_us", "total_us"), (*phases, total_us)))
    return {"request": request_of(hop), "outcome": outcome, "times": times}


def request_of(hop: Any) -> dict[str, Any]:
    request = hop.request
    url = urlsplit(str(request.url))
    server = url.netloc.rpartition("@")[2]
    body = request.body if isinstance(hop, Response) else getattr(request, "payload", None)
    # FastHttpUser changes one request object from hop to hop, but keeps the head that each sent.
    head = as_text(getattr(hop, "_sent_request", None) or "").partition("\r\n\r\n")[0]
    if head:
        path = head.split(" ")[1]
        host = re.search(r"^host: (.*?)\r?$", head, re.IGNORECASE | re.MULTILINE)
        server = host[1] if host else server
    else:
        path = (url.path or "/") + (f"?{url.query}" if url.query else "")
        headers = [(as_text(name), as_text(value)) for name, value in request.headers.items()]
        if not any(name.lower() == "host" for name, _ in headers):
            headers.insert(0, ("Host", server))
        head = "\r\n".join([f"{request.method} {path} HTTP/1.1", *(f"{name}: {value}" for name, value in headers)])
    return {
        "url": f"{url.scheme}://{server}{path}" if path.startswith("/") else path,
        "head": head,
        "body": body_of(body),
    }


def headers_of(hop: Any) -> list[tuple[str, str]]:
    headers = [(as_text(name), as_text(value)) for name, value in hop.headers.items()]
    return [
        (name, line)
        for name, value in headers
        for line in (NEXT_COOKIE.split(value) if name.lower() == "set-cookie" else [value])
    ]


def content_of(hop: Any) -> dict[str, Any] | None:
    """Never reads from the connection: the body of a stream belongs to the task."""
    return body_of(getattr(hop, "_content" if isinstance(hop, Response) else "_cached_content", None))


def body_of(body: object) -> dict[str, Any] | None:
    """None for a file, a generator or a stream."""
    data = body.encode(errors="replace") if isinstance(body, str) else body
    if not isinstance(data, (bytes, bytearray)):
        return None
    return {"start": encode(bytes(data[:BODY_BYTES_MAX])), "is_truncated": len(data) > BODY_BYTES_MAX}


def as_text(value: object) -> str:
    return value.decode("latin-1") if isinstance(value, bytes) else str(value)
