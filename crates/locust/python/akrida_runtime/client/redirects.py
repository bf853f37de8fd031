"""Follows redirects within an origin on the fast path. Stock code follows all others."""

from __future__ import annotations

import re
from collections.abc import Container
from typing import Any, Callable, NamedTuple

from . import cookies, fast
from .call import Call, Replay
from .fast import Exchange, Redirect
from .forms import COOKIE_LINE, Form, NotFast, split_url, split_urls
from .link import IS_ENCODED, SETS_COOKIES
from .pools import Pool

LOCATION = re.compile(rb"\r\n(?i:location): *([^\r]*)")
KEEP_BODY = (307, 308)
# geventhttpclient closes the connection of a redirect that it has not read in one block.
RESPONSE_BYTES_MAX = 4096
HOPS_MAX = 10


class Rules(NamedTuple):
    """What a client does at a redirect that drops the body."""

    # The methods that stay as they are, by status. Others become GET.
    kept_methods: dict[int, Container[str]]
    body_headers: tuple[str, ...]
    # Makes the `arguments` of the next exchange, from those of the last one and whether the body is kept.
    next_arguments: Callable[[Any, bool], Any]


def follow(
    call: Call, rules: Rules, jar: Any, owner: Any, timeouts_s: Any, statuses: Container[int], limit: int
) -> Exchange | Call:
    """A call that is returned replays all that has been received."""
    replays: list[Replay] = []
    last: Exchange | None = None
    sent: Exchange | Call = call
    # If stock code takes over, it must find the jar as it was for the first request.
    hop_jar = jar
    while isinstance(sent, Call):
        if (
            not isinstance(sent, Redirect)
            or len(replays) >= min(limit, HOPS_MAX)
            or not (destination := destination_of(sent.exchange))
        ):
            sent.replays[:0] = replays
            return sent
        last, (url, target), (pool, connection, reply, _) = chain(last, sent.exchange), destination, sent.replays.pop()
        pool.release(connection)
        # The connection serves the next request, so a replay must not release it again.
        replays.append(Replay(Pool(pool.route), connection.as_closed(), reply, None))
        if hop_jar is jar and reply.flags & SETS_COOKIES:
            hop_jar = cookies.copy_of(jar)
        store_cookies(hop_jar, [last])
        form = last.form.redirected.get(reply.status) or redirected(last.form, reply.status, rules)
        form, keeps_body = form.fill(last.form.values), reply.status in KEEP_BODY
        body, arguments = last.body if keeps_body else b"", rules.next_arguments(last.arguments, keeps_body)
        try:
            sent = fast.send(form, target, body, hop_jar, owner, timeouts_s, statuses, url, arguments)
        except BaseException:
            store_cookies(jar, last.hops())
            raise
    last = chain(last, sent)
    if hop_jar is not jar:
        store_cookies(jar, last.hops())
    return last


def chain(previous: Exchange | None, exchange: Exchange) -> Exchange:
    if previous is None:
        return exchange
    return fast.new_tuple(Exchange, (*exchange[:-2], previous.total.followed_by(exchange.reply), previous))


def accept(call: Redirect, jar: Any) -> Exchange | Call:
    """Takes a redirect as the response, for a caller that does not follow it."""
    exchange = call.exchange
    if exchange.reply.flags & IS_ENCODED:
        return call
    pool, connection, reply, _ = call.replays.pop()
    pool.release(connection)
    store_cookies(jar, [exchange])
    return exchange._replace(content=reply.body)


def destination_of(exchange: Exchange) -> tuple[str, str] | None:
    """The URL and the target, if the redirect is plain."""
    reply, origin = exchange.reply, exchange.form.site.origin
    locations = LOCATION.findall(reply.head)
    if len(locations) != 1 or reply.flags & IS_ENCODED or len(reply.head) + len(reply.body) > RESPONSE_BYTES_MAX:
        return None
    location = locations[0].decode()
    url = origin + location if location[:1] == "/" else location
    try:
        other_origin, target = split_urls.get(url) or split_url(url)
    except NotFast:
        return None
    return (url, target) if other_origin == origin and target[:2] != "//" else None


def redirected(form: Form, status: int, rules: Rules) -> Form:
    """Both clients remove `Cookie`, and append the jar's to the headers of the request object."""
    keeps_body = status in KEEP_BODY
    removed = ("cookie", COOKIE_LINE, *(() if keeps_body else rules.body_headers))
    lines = [line for line in form.lines if line.partition(":")[0].lower() not in removed]
    shown = [at for at, line in enumerate(lines) if line.partition(":")[0] not in form.hidden]
    lines.insert(shown[-1] + 1 if shown else len(lines), COOKIE_LINE)
    method = form.method if keeps_body or form.method in rules.kept_methods[status] else "GET"
    made = form.redirected[status] = Form(method, form.site, lines, form.hidden, (*form.shape, status, form.method))
    return made


def store_cookies(jar: Any, exchanges: list[Exchange]) -> None:
    for exchange in exchanges:
        if exchange.reply.flags & SETS_COOKIES:
            cookies.store(jar, exchange.form.site, exchange.target, exchange.reply.head)
