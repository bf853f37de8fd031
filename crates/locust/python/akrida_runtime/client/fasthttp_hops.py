"""The fast path below a user agent that runs as it is, for subclasses and instrumentation. It sends one hop."""

from __future__ import annotations

import functools
import types
from typing import Any

from geventhttpclient import HTTPClient
from geventhttpclient.client import HTTPClientPool
from geventhttpclient.header import Headers
from geventhttpclient.response import HTTPSocketPoolResponse

from . import fast
from .call import Call, current_call, hand_over
from .fast import Exchange
from .fasthttp_forms import make_hop_form, settings_key
from .fasthttp_objects import STREAM_POOL
from .features import DIFFERS
from .features import of_fasthttp as features
from .forms import TARGET, Form, NotFast, add_form
from .link import EXCHANGE, STREAM
from .patches import Watch

STATUSES = frozenset(range(200, 600))

# What unpatched code has: `patches`.
stock = types.SimpleNamespace()
forms: dict[tuple[object, ...], Form] = {}


class ByHops(Call):
    """The user agent has to run, but each of its hops may take the fast path."""


def install() -> None:
    stock_request: Any = HTTPClient.request

    @functools.wraps(stock_request)
    def request(client: Any, method: Any, request_uri: Any, body: Any = b"", headers: Any = None) -> Any:
        call = current_call()
        if (
            type(call) is not ByHops
            or call.stock_reason
            or call.replays
            or type(call.owner) is not HTTPClientPool
            or not features.hops
            or client not in call.owner.clients.values()
        ):
            return stock_request(client, method, request_uri, body, headers)
        sent = send(call, client, method, request_uri, body, headers)
        if isinstance(sent, Call):
            return hand_over(sent, call, lambda: stock_request(client, method, request_uri, body, headers))
        call.add(sent.reply, is_first_read=True)
        return parse(sent, client)

    type.__setattr__(HTTPClient, "request", request)
    below = (name for name in vars(HTTPClient) if name != "request" and not name.startswith("__"))
    stock.patches = Watch(*(f"geventhttpclient.HTTPClient.{name}" for name in below))


def send(call: Call, client: Any, method: Any, target: Any, given: Any, headers: Any) -> Exchange | Call:
    try:
        changed = stock.patches.reason_in_batch()
        if changed or (call.is_stream and not features.streams):
            raise NotFast(changed or DIFFERS)
        body = b"" if given is None else given.encode() if type(given) is str else given
        if (
            type(body) is not bytes
            or type(headers) is not Headers
            or not TARGET.fullmatch(target)
            or target[:2] == "//"
        ):
            raise NotFast("an unusual argument")
        host = f"[{client.host}]" if ":" in client.host else client.host
        origin = f"http{'s' if client.ssl else ''}://{host}:{client.port}"
        layers = (tuple(dict.values(client.default_headers)), tuple(dict.values(headers)))
        key = (method, origin, bool(body), type(given), settings_key(call.owner), layers)
        form = forms.get(key) or add_form(forms, key, make_hop_form)
        if form.stated_length is not None and form.stated_length[1] != str(len(body)):
            raise NotFast("a Content-Length that is not the body's")
    except NotFast as unfit:
        return Call(str(unfit))
    except Exception:
        # Stock code raises its own error, or knows what to do.
        return Call("an unusual argument")
    kind = STREAM if call.is_stream else EXCHANGE
    return fast.send(
        form, target, body, fast.NO_JAR, call.owner, None, STATUSES, origin + target, None, kind, decodes=False
    )


def parse(exchange: Exchange, client: Any) -> Any:
    """geventhttpclient's own response, which holds the connection until its body is read."""
    rest, reply = exchange.rest, exchange.reply
    assert rest is not None
    rest.received = reply.head + reply.body if exchange.content is None else reply.wire_bytes()
    made: Any = HTTPSocketPoolResponse(
        rest, STREAM_POOL, block_size=client.block_size, method=exchange.form.method, headers_type=client.headers_type
    )
    made._sent_request, made._body_started = exchange.sent_head, bool(exchange.body)
    made.akrida_head_s = reply.first_byte_us / 1e6
    return made
