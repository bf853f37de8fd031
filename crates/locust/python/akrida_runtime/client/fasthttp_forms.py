"""Turns the settings of geventhttpclient into forms."""

from __future__ import annotations

import re
import types
from typing import Any

from geventhttpclient.header import Headers
from locust.contrib.fasthttp import FastRequest

from .cookies import Site
from .fasthttp_objects import CONTENT_TYPES, LENGTH_NAME
from .fasthttp_transport import has_own_tls
from .forms import COOKIE_LINE, LENGTH, Form, header_line, merge_headers

# The kind of a body that gets no further header but its length.
ENCODED = "encoded"

last_settings: tuple[dict[str, Any], frozenset[tuple[str, Any]]] = ({}, frozenset())


def settings_of(pool: Any) -> dict[str, Any]:
    """The arguments of the pool's clients, with values that can be hashed."""
    settings: dict[str, Any] = pool.client_args
    if has_own_tls(settings):
        # They do not decide on the route, and each user may have its own.
        settings = {**settings, "ssl_context_factory": None, "ssl_options": None}
    return {**settings, "headers": tuple(settings["headers"].items())} if "headers" in settings else settings


def settings_key(pool: Any) -> frozenset[tuple[str, Any]]:
    """Most pools have the same settings as the last one. They get the same object, which is quick to look up."""
    global last_settings
    arguments, (last_arguments, key) = pool.client_args, last_settings
    if arguments != last_arguments:
        key = frozenset(settings_of(pool).items())
        # A method would keep its user, and so the connections, alive.
        if not isinstance(arguments.get("ssl_context_factory"), types.MethodType):
            last_settings = {name: one.copy() if isinstance(one, dict) else one for name, one in arguments.items()}, key
    return key


def make_form(method: str, origin: str, kind: str | None, *arguments: Any) -> Form:
    """The last of `arguments` has the headers, and the others decide on the route."""
    method, (*shape, layers) = method.upper(), arguments
    merged = merge_headers(*layers, drops_none=False)
    lines = {key: header_line(*header) for key, header in merged.items()}
    stated = merged.get("content-length")
    if stated:
        lines["content-length"] = f"{LENGTH_NAME}: {LENGTH}\r\n"
    hidden, has_type = set(), "content-type" in merged
    if kind in CONTENT_TYPES and not has_type:
        lines["content-type"] = header_line("content-type", CONTENT_TYPES[kind])
    if kind == "form" or (kind == "text" and not has_type):
        lines["content-length"] = f"{LENGTH_NAME}: {LENGTH}\r\n"
    lines.setdefault("cookie", COOKIE_LINE)
    if "host" not in lines:
        lines["host"] = header_line("Host", re.sub(":(80|443)$", "", origin.partition("://")[2]))
        hidden.add("Host")
    if "content-length" not in lines and (kind or method in ("PATCH", "POST", "PUT")):
        lines["content-length"] = f"Content-Length: {LENGTH}\r\n"
        hidden.add("Content-Length")
    host = merged.get("host")
    site = Site(cookie_request, origin, host and host[1], copies_jar=False)
    form = Form(method, site, list(lines.values()), hidden, (kind, *shape))
    form.stated_length = stated
    return form


def make_hop_form(method: str, origin: str, has_body: bool, *arguments: Any) -> Form:
    """For a request to which the user agent has added its headers and cookies."""
    return make_form(method, origin, ENCODED if has_body else None, *arguments)


def cookie_request(url: str, host_header: str | None) -> Any:
    return FastRequest(url, headers=Headers({"Host": host_header} if host_header else {}))
