"""What large projects do: headers that change, many fields and names, contexts, listeners and instrumentation."""

import enum
import itertools
from unittest import mock

import geventhttpclient
import urllib3

from .case import BOTH, FAST, HTTP, add, case
from .everyday import BROKEN, STREAMS, refused_url, sign
from .server import CLOSE, RESET, redirect, reply
from .views import attempt


class Level(str, enum.Enum):
    HIGH = "high"


VALUES = ("a", "b", "{0}", "{", "%s", "a | b", "c ", "", "d\te", "é", Level.HIGH, b"f", None, "g\r\nH: 1", "i")


def with_values(t, *steps, **arguments):
    for value in VALUES:
        t.see(attempt(t.post, *steps, headers={"X-Id": value, "accept": "a/b", "X-Last": "{1}"}, **arguments))


def with_session_values(t):
    headers = t.client.client.default_headers if t.is_fast else t.client.headers
    for value in "abc":
        headers["X-Token"] = value
        t.see(t.get(reply(b"ok", f"Set-Cookie: a={value}"), headers={"x-token": value * 2, "User-Agent": value}))
        t.see(t.get())


add("project_header_values", lambda t: with_values(t, json=1))
add("project_header_values_signed", lambda t: with_values(t, auth=sign), HTTP)
add("project_header_values_redirected", lambda t: with_values(t, redirect(t.path), data="a"))
add("project_header_values_uploaded", lambda t: with_values(t, files={"a": ("a.txt", b"b")}), HTTP)
add("project_header_values_of_session", with_session_values)
add(
    "project_empty_value_after_padded",
    lambda t: [t.see(attempt(t.post, data="x", headers={"Content-Type": value})) for value in ("a/b ", "a/b ", "")],
)
add("project_host_values", lambda t: [t.get(headers={"Host": host, "A": host}) for host in ("a", "b", "a")])

FIELDS = (
    {"a": "".join(map(chr, range(128))), "b c[d]": "ü€", "e": 1, "f": -1.5e30, "g": True, "h": None},
    {"a": ["b c", 2, None], "b": [], "c": ""},
    {"a": ("b", "c"), "ü": "d"},
    {"a": [["b", "c"]], 1: 2},
    {"a": b"\xff", "b": Level.HIGH},
    {"a": None},
    {"a": "\ud800"},
    {},
)
add("project_fields_of_form", lambda t: [t.see(attempt(t.post, data=fields)) for fields in FIELDS])
add("project_fields_of_query", lambda t: [t.see(attempt(t.get, params=fields)) for fields in FIELDS])


@case()
def project_context_is_asked_once(t):
    numbers = itertools.count()
    with mock.patch.object(t.user, "context", lambda: {"a": next(numbers), "b": len(t.log)}):
        for steps in (reply(), BROKEN, RESET, redirect(t.path)):
            t.get(steps, context={"c": 1})
            with t.post(steps, catch_response=True, context={"a": "own"}) as response:
                t.see(response.request_meta["context"])
    return next(numbers)


@case()
def project_context_raises(t):
    t.get()
    with mock.patch.object(t.user, "context", lambda: 1 // 0):
        t.get()


@case()
def project_listener_reads_response(t):
    def listener(response, **_):
        t.see([type(response).__name__, response.url, response.status_code, attempt(response.raise_for_status)])

    t.environment.events.request.add_listener(listener)
    try:
        for steps, verdict in itertools.product((reply(), BROKEN), (None, "success", "failure")):
            t.get(steps, name=t.path + "named")
            with t.get(steps, name=t.path + "named", catch_response=True) as response:
                if verdict:
                    response.success() if verdict == "success" else response.failure("on purpose")
    finally:
        t.environment.events.request.remove_listener(listener)


@case()
def project_many_names(t):
    """Rare and frequent names take different ways into the statistics."""
    stats = t.environment.stats
    total = stats.total
    before = total.num_requests, total.total_content_length
    for number in range(24):
        t.get(name=f"{t.prefix}{number % 2}")
        t.get(BROKEN if number % 5 == 0 else reply(), name=f"{t.prefix}rare{number % 3}")
    rare = stats.get(f"{t.prefix}rare1", "GET")
    return [rare.num_requests, total.num_requests - before[0], total.total_content_length - before[1]]


def instrumented(action, change=lambda arguments, keywords: None):
    """The wrapper sees each hop and its response, as those of tracing libraries do."""

    def run(t):
        owner, name = (geventhttpclient.HTTPClient, "request") if t.is_fast else (urllib3.HTTPConnectionPool, "urlopen")
        stock = getattr(owner, name)

        def wrapper(self, *arguments, **keywords):
            change(arguments, keywords)
            t.see([self.host, arguments, sorted(keywords), dict(keywords["headers"].items()), keywords["body"]])
            response = stock(self, *arguments, **keywords)
            t.see([response.status_code if t.is_fast else response.status, response.version])
            return response

        with mock.patch.object(owner, name, wrapper):
            # Patches are looked for once in a batch of replies.
            t.get()
            for _ in range(2):
                t.see(attempt(action, t))

    return run


INSTRUMENTED = {
    "post": lambda t: t.post(reply(b"ok", "Set-Cookie: a=1", "A: 1", "A: 2"), json={"a": 1}),
    "form": lambda t: t.post(data={"a": "ü"}),
    "text": lambda t: t.post(data="ü"),
    "head": lambda t: t.client.head(t.route(reply(b"ok")[:-2])),
    "redirect": lambda t: t.post(redirect(t.path, "Set-Cookie: a=1"), data="a"),
    "status": lambda t: t.get(BROKEN),
    "gzip": lambda t: t.get(STREAMS["gzip"]),
    "chunks": lambda t: t.get(STREAMS["chunks"]),
    "closing": lambda t: t.get(STREAMS["closing"]),
    "cut": lambda t: t.get(STREAMS["cut_length"]),
    "close_once": lambda t: t.get(CLOSE, reply()),
    "refused": lambda t: t.client.get(refused_url(t), name=t.path),
    "stream": lambda t: list(t.get(STREAMS["length"], stream=True).iter_content(4)),
}
for name, action in INSTRUMENTED.items():
    add(f"project_instrumented_{name}", instrumented(action))

CHANGES = {
    "header": (lambda _, keywords: keywords["headers"].update({"Trace": "1"}), BOTH),
    "headers": (lambda _, keywords: keywords.update(headers={"Trace": "1"}), BOTH),
    "body": (lambda _, keywords: keywords.update(body=b"b") if keywords["body"] else None, BOTH),
    "url": (lambda _, keywords: keywords.update(url=keywords["url"] + "?a"), HTTP),
    "preload": (lambda _, keywords: keywords.update(preload_content=True), HTTP),
}
for name, (change, clients) in CHANGES.items():
    add(f"project_instrumented_changes_{name}", instrumented(lambda t: t.post(data=b"a"), change), clients)


LARGE = bytes(range(32, 127)) * 700


@case()
def project_large_stream(t):
    for steps in (reply(LARGE), (reply(LARGE)[:-9], CLOSE)):
        sizes = []
        t.see(attempt(sizes.extend, map(len, t.get(steps, stream=True).iter_content(5000))))
        t.see(sizes)
    with t.get(reply(LARGE), stream=True, catch_response=True, context={"a": 1}) as response:
        t.see([response.request_meta, list(response.iter_content(30_000))])
    next(t.get(reply(LARGE), stream=True).iter_content(5000))


@case(HTTP)
def project_path_of_request(t):
    return [t.client.get(t.path + end).request.path_url for end in ("", "?a=b", "?", "#a", ";a?b;c", "//a", " ü")]


@case(FAST)
def project_text_after_headers(t):
    for content_type in (None, "text/plain; charset=latin-1"):
        response = t.get(reply("ü".encode(), "Content-Type: application/json"))
        t.see(response.headers["content-type"])
        if content_type:
            response.headers["content-type"] = content_type
        t.see(response.text)
