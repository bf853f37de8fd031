"""Compares each part of the fast path with the installed libraries at startup, and turns off those that differ.

Both make the same calls against scripted replies, without any network.
"""

from __future__ import annotations

import errno
import re
import warnings
from typing import Any, Callable

import locust
from locust.env import Environment
from locust.stats import StatsError

from . import link as wire
from . import shortcut, uncounted
from .features import Features
from .forms import WRITTEN_DIFFERENTLY
from .link import Reply, link
from .tally import tally

ORIGIN = "http://self-check.invalid"
TOOK_US = 125_000
BODY = b'{"a":\n1}'
HEADS = {
    b"/page": b"200 OK\r\nContent-Type: application/json; charset=utf-8\r\nSet-Cookie: b=2; Path=/\r\nA: 1\r\nA: 2",
    b"/moved": b"302 Found\r\nLocation: /page\r\nSet-Cookie: c=3; Path=/",
    b"/broken": b"500 Broken\r\nContent-Type: text/plain",
}
ADDRESS_OR_BOUNDARY = re.compile(r"0x[0-9a-f]+|[0-9a-f]{32}")
# Each hop is verified, and each error is learned, before the fast path takes it.
ROUNDS = 4

Probe = Callable[[Any], Any]


def post(client: Any) -> Any:
    return client.post("/page?a=1", json={"a": [1]}, headers={"B": "2"})


def get_caught(client: Any) -> Any:
    with client.get("/page", name="named", catch_response=True) as response:
        response.failure("on purpose")
    return response


def post_by_hops(client: Any) -> Any:
    if hasattr(client, "hooks"):
        hooks = {"response": lambda response, **_: response.headers.update(C="3")}
        return client.post("/moved", data={"a": "b"}, cookies={"a": "1"}, auth=("a", "b"), hooks=hooks)
    return client.post("/moved", data="a", max_retries=0)


def post_heard(client: Any) -> Any:
    """Has the arguments that Locust's `request` handles itself, and a listener."""
    heard: list[object] = []

    def listen(response: Any, context: Any, url: str, **others: Any) -> None:
        heard.append((type(response), response.url, context, url, sorted(others)))

    client.request_event.add_listener(listen)
    try:
        options = {"auth": ("a", "b"), "allow_redirects": False, "context": {"a": 1}}
        response = client.post("/moved", data={"a b": ["c/d", 1, None]}, params={"e": 1.5}, **options)
    finally:
        client.request_event.remove_listener(listen)
    response.heard = heard
    return response


def get_stream(client: Any) -> Any:
    return client.get("/page", stream=True)


def get_broken(client: Any) -> Any:
    return client.get("/broken")


def get_refused(client: Any) -> Any:
    return client.get(f"{ORIGIN}:1/page")


# In the order in which they build on each other.
PROBES: dict[str, list[Probe]] = {
    "templates": [post],
    "redirects": [lambda client: client.post("/moved", data="a")],
    "streams": [get_stream],
    "uploads": [lambda client: client.post("/page", data={"a": "b"}, files={"c": ("c.txt", b"d")})],
    "errors": [get_broken, get_refused],
    "hops": [post_by_hops],
    "preparation": [post_by_hops],
    "sessions": [post_by_hops],
    "recording": [post, get_caught, post_heard, get_stream, get_broken, get_refused],
}
VIEWS: dict[str, Probe] = {
    "type": type,
    "status": lambda response: (response.status_code, response.url),
    "headers": lambda response: list(response.headers.items()),
    "content": lambda response: (response.content, response.text),
    "history": lambda response: [(hop.status_code, hop.content) for hop in response.history],
    "request": lambda response: (response.request.url, list(response.request.headers.items()), response.request.body),
    "listener": lambda response: response.heard,
    "error": lambda response: (type(response.error), str(response.error)),
}


class Comparison:
    """One client, with the server and the listener that observe it."""

    def __init__(self, user_class: str) -> None:
        environment = Environment()
        environment.events.request.add_listener(self.on_request)
        user = type("Probe", (getattr(locust, user_class),), {"host": ORIGIN, "abstract": True})(environment)
        self.client, self.is_refusing = user.client, False
        self.sent: list[bytes] = []
        self.events: list[object] = []

    def perform(self, connection: Any, kind: int, payload: bytes, body: bytes, *_: object) -> Reply:
        if self.is_refusing:
            return wire.aborted(0, TOOK_US)._replace(fault=errno.ECONNREFUSED, flags=wire.IS_UNCONNECTED)
        if kind not in (wire.EXCHANGE, wire.STREAM):
            return wire.aborted(0)._replace(fault=0, flags=wire.HAS_ENDED)
        self.sent.append(payload + body)
        head = b"HTTP/1.1 %b\r\nContent-Length: %d\r\n\r\n" % (HEADS[re.split(b"[ ?]", payload)[1]], len(BODY))
        flags = wire.IS_EXCHANGE | wire.SETS_COOKIES | wire.KEEPS_ALIVE
        return Reply(0, len(head), len(BODY), int(head[9:12]), flags, 0, TOOK_US, 0, 0, TOOK_US, head, BODY)

    def on_request(
        self, request_type: str, name: str, response_time: float, response_length: int, exception: Any, **_: Any
    ) -> None:
        # Older versions cut the fraction off, which may be nearly 1.
        waits = round(response_time * 1000 / TOOK_US)
        self.events.append((request_type, name, waits, response_length, attempt(StatsError.parse_error, exception)))

    def record(self, method: str, name: str, length: int, exchange: Any, failure: Any) -> None:
        self.on_request(method, name, exchange.total.took_us / 1000, length, failure and failure[0])

    def observe(self, probe: Probe) -> dict[str, object]:
        jar = self.client.cookies if hasattr(self.client, "cookies") else self.client.cookiejar
        jar.clear()
        self.sent, self.events, self.is_refusing = [], [], probe is get_refused
        try:
            response = probe(self.client)
        except Exception as error:
            return {"outcome": repr(error)}
        views = {name: attempt(view, response) for name, view in VIEWS.items()}
        sent = attempt(list, self.sent)
        return {"outcome": None, "bytes": sent, "events": self.events, "cookies": repr(jar), **views}

    def find_difference(self, probe: Probe, expected: dict[str, object]) -> str | None:
        fast_before = count_fast()
        for _ in range(ROUNDS + 1):
            observed = self.observe(probe)
            if observed != expected:
                return next(name for name in expected if observed.get(name) != expected[name])
            # The first one on the fast path fills its caches.
            if count_fast() == fast_before + 2:
                break
        return None

    def check(self, switches: Features) -> None:
        user_class = switches.user_class
        offered = [name for name in PROBES if getattr(switches, name)]
        vars(switches).update(dict.fromkeys(offered, False))
        expected = {
            probe: self.observe(probe) for probe in dict.fromkeys(probe for name in offered for probe in PROBES[name])
        }
        if expected[post].get("events") != [("POST", "/page?a=1", 1, len(BODY), "'None'")]:
            return switches.give_up("connections or clock")
        for name in offered:
            setattr(switches, name, True)
            difference = next(filter(None, (self.find_difference(one, expected[one]) for one in PROBES[name])), None)
            if difference:
                setattr(switches, name, False)
                switches.warn(f"{user_class} does without the fast path's {name}", difference)
        # Each form is verified by itself, so nothing has to be turned off.
        if tally.paths["transport", WRITTEN_DIFFERENTLY]:
            switches.warn(f"some requests of {user_class} do without the fast path", "the bytes sent")


def count_fast() -> int:
    return tally.fast + tally.paths["fast", ""]


def attempt(view: Probe, subject: object) -> str:
    try:
        return ADDRESS_OR_BOUNDARY.sub("", repr(view(subject)))
    except Exception as error:
        return type(error).__name__


def run(switches: Features) -> None:
    comparison = Comparison(switches.user_class)
    vars(link).update(perform=comparison.perform)
    tally.listeners, tally.record = [comparison.on_request], comparison.record
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            comparison.check(switches)
    finally:
        del vars(link)["perform"]
        tally.listeners, tally.record, tally.is_used = None, None, False
        tally.clear()
        shortcut.failures.clear()
        uncounted.unlogged.clear()
        # Patches are looked for once in a batch, and the file is about to make some.
        link.batch += 1
