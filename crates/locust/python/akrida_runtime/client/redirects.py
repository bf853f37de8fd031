"""Follows one redirect within an origin on the fast path. Stock code follows all others."""

from __future__ import annotations

import re
from collections.abc import Container
from typing import Any, NamedTuple

from . import cookies, fast
from .call import Call, Replay
from .fast import Exchange, Form, NotFast, Redirect, split_urls
from .link import IS_ENCODED, SETS_COOKIES
from .pools import Pool

LOCATION = re.compile(rb"\r\n(?i:location): *([^\r]*)")
KEEP_BODY = (307, 308)
# geventhttpclient closes the connection of a redirect that it has not read in one block.
RESPONSE_BYTES_MAX = 4096


class Rules(NamedTuple):
    """What a client does at a redirect that drops the body."""

    # The methods that stay as they are, by status. Others become GET.
    kept_methods: dict[int, Container[str]]
    body_headers: tuple[str, ...]


def follow(
    call: Redirect, rules: Rules, jar: Any, owner: Any, timeouts_s: Any, statuses: Container[int], arguments: Any
) -> Exchange | Call:
    """`arguments` are those of the second exchange. The call that is returned replays what has been received."""
    first = call.exchange
    form, reply = first.form, first.reply
    destination = destination_of(first)
    if destination is None:
        return call
    (url, target), (pool, connection, _, _) = destination, call.replays.pop()
    pool.release(connection)
    second_form = form.redirected.get(reply.status) or redirected(form, reply.status, rules)
    body = first.body if reply.status in KEEP_BODY else b""
    # If stock code takes over, it must find the jar as it was for the first request.
    second_jar = jar
    if reply.flags & SETS_COOKIES:
        second_jar = cookies.copy_of(jar)
        cookies.store(second_jar, form.site, first.target, reply.head)
    try:
        second = fast.send(second_form, target, body, second_jar, owner, timeouts_s, statuses, url, arguments)
    except BaseException:
        store_cookies(jar, first)
        raise
    if isinstance(second, Call):
        # The connection has served the second request, so the replay must not release it again.
        second.replays.insert(0, Replay(Pool(pool.route), connection.as_closed(), reply, None))
        return second
    if second_jar is not jar:
        store_cookies(jar, first)
        store_cookies(jar, second)
    return fast.new_tuple(Exchange, (*second[:-2], reply.followed_by(second.reply), first))


def destination_of(exchange: Exchange) -> tuple[str, str] | None:
    """The URL and the target, if the redirect is plain."""
    reply, origin = exchange.reply, exchange.form.site.origin
    locations = LOCATION.findall(reply.head)
    if len(locations) != 1 or reply.flags & IS_ENCODED or len(reply.head) + len(reply.body) > RESPONSE_BYTES_MAX:
        return None
    location = locations[0].decode()
    url = origin + location if location[:1] == "/" else location
    try:
        other_origin, target = split_urls.get(url) or fast.split_url(url)
    except NotFast:
        return None
    return (url, target) if other_origin == origin else None


def redirected(form: Form, status: int, rules: Rules) -> Form:
    """Both clients remove `Cookie`, and append the jar's to the headers of the request object."""
    keeps_body = status in KEEP_BODY
    removed = ("cookie", fast.COOKIE_LINE, *(() if keeps_body else rules.body_headers))
    lines = [line for line in form.lines if line.partition(":")[0].lower() not in removed]
    shown = [at for at, line in enumerate(lines) if line.partition(":")[0] not in form.hidden]
    lines.insert(shown[-1] + 1 if shown else len(lines), fast.COOKIE_LINE)
    method = form.method if keeps_body or form.method in rules.kept_methods[status] else "GET"
    made = form.redirected[status] = Form(method, form.site, lines, form.hidden, (*form.shape, status, form.method))
    return made


def store_cookies(jar: Any, exchange: Exchange) -> None:
    if exchange.reply.flags & SETS_COOKIES:
        cookies.store(jar, exchange.form.site, exchange.target, exchange.reply.head)
