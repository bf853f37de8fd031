"""Turns what a locustfile can see into JSON that is the same in each run."""

import hashlib
import re
from collections.abc import Mapping
from datetime import timedelta
from http.cookiejar import CookieJar

import requests
from geventhttpclient.useragent import CompatRequest, CompatResponse

RESPONSES = (requests.Response, CompatResponse)
# Addresses of objects, and boundaries of multipart bodies.
RANDOM = re.compile(r"0x[0-9a-f]{8,}|\b[0-9a-f]{32}\b")
MAX_TEXT_LENGTH = 2000

ATTRIBUTES = {
    name: lambda response, name=name: getattr(response, name)
    for name in (
        *("status_code", "reason", "ok", "error", "url", "encoding", "content", "text", "history", "cookies"),
        *("request", "links", "is_redirect", "is_permanent_redirect", "next", "elapsed", "request_meta"),
    )
} | {
    "headers": lambda response: response.headers and list(response.headers.items()),
    "json": lambda response: response.json(),
    "raise_for_status": lambda response: response.raise_for_status(),
    "repr": repr,
    "bool": bool,
}


def attempt(function, *arguments, **keywords):
    try:
        return function(*arguments, **keywords)
    except Exception as error:
        return {"raises": error}


def describe(response):
    return {name: plain(attempt(read, response)) for name, read in ATTRIBUTES.items()}


def plain(value):
    if value is None or isinstance(value, (bool, int, float)):
        return value
    if isinstance(value, (bytes, bytearray)):
        return f"{type(value).__name__} {plain(value.decode('latin-1'))}"
    if isinstance(value, str):
        if len(value) <= MAX_TEXT_LENGTH:
            return RANDOM.sub("<random>", value)
        # The head of a request has the port near its start.
        tail = hashlib.sha1(value[MAX_TEXT_LENGTH:].partition("\r\nHost: ")[0].encode(errors="replace")).hexdigest()
        return f"{plain(value[:200])}... {len(value)} characters, {tail}"
    if isinstance(value, AttributeError):
        return "AttributeError"
    if isinstance(value, BaseException):
        # In some versions of geventhttpclient `repr` raises.
        return plain([f"{type(value).__module__}.{type(value).__name__}", attempt(repr, value), str(value)])
    if isinstance(value, RESPONSES):
        return plain({"status_code": value.status_code, "url": value.url, "headers": ATTRIBUTES["headers"](value)})
    if isinstance(value, (requests.PreparedRequest, CompatRequest)):
        body = value.body if isinstance(value, requests.PreparedRequest) else value.payload
        return plain([value.method, value.url, value.headers and list(value.headers.items()), body])
    if isinstance(value, CookieJar):
        return [[c.domain, c.path, c.name, c.value, c.secure, c.discard, bool(c.expires), c._rest] for c in value]
    if isinstance(value, timedelta):
        return "some time" if value else "no time"
    if isinstance(value, Mapping):
        return {str(key): plain(without_time(key, item)) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return list(map(plain, value))
    return plain(repr(value))


def without_time(key, value):
    if key in ("response_time", "start_time") and isinstance(value, (int, float)):
        return f"{type(value).__name__} of {'today' if value > 1e9 else 'a duration' if value >= 0 else value}"
    return value


def flatten(value, path=""):
    """Maps the path of each leaf to its value, so that a difference can be named."""
    if not (isinstance(value, dict) and value):
        return {path: value}
    return {name: leaf for key, item in value.items() for name, leaf in flatten(item, f"{path}/{key}").items()}
