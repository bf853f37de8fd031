"""Each argument of a request, with usual and unusual values."""

import io
import tempfile
from collections import OrderedDict
from decimal import Decimal
from enum import Enum
from operator import attrgetter
from types import MappingProxyType

from requests.auth import HTTPBasicAuth, HTTPDigestAuth
from requests.structures import CaseInsensitiveDict

from .case import FAST, HTTP, add, add_all, case
from .server import head, redirect, reply
from .views import attempt

# As an installed library would do it: a file that names the socket gets no fast path.
find_socket = attrgetter("raw connection sock".replace(" ", "."))


class Word(str, Enum):
    VALUE = "value"


def each(send, *values):
    """Values of one form follow a plain one, so that whatever was remembered about the form meets all of them."""

    def action(t):
        for value in values:
            t.see(attempt(send, t, value))

    return action


def each_url(*tails):
    return each(lambda t, tail: t.client.get(t.prefix + tail), *tails)


def each_get(argument, *values):
    return each(lambda t, value: t.get(**{argument: value}), *values)


def each_post(argument, *values, **others):
    return each(lambda t, value: t.post(**{argument: value}, **others), *values)


for verb in ("get", "post", "put", "patch", "delete", "options", "head"):
    add(f"method_{verb}", lambda t, verb=verb: getattr(t.client, verb)(t.path))
for verb in ("get", "put", "patch", "delete"):
    add(f"method_{verb}_with_body", lambda t, verb=verb: getattr(t.client, verb)(t.path, data="a", json={"b": 1}))

add_all(
    "method",
    {
        "other": each(lambda t, method: t.client.request(method, t.path), "get", "Post", "PURGE", "TRACE"),
        "invalid": each(lambda t, method: t.client.request(method, t.path), "A B", "GÉT", None),
        "keywords": lambda t: t.client.request(method="GET", url=t.path),
        "url_keyword": lambda t: t.client.get(url=t.path),
        "positional": lambda t: [
            t.client.post(t.path, "data"),
            attempt(t.client.post, t.path, None, {"a": 1}),
            t.client.put(t.path, b"data"),
            t.client.request("GET", t.path, t.prefix + "name"),
        ],
        "head_with_length": lambda t: t.client.head(t.route(head("Content-Length: 5"))),
        "head_chunked": lambda t: t.client.head(t.route(head("Transfer-Encoding: chunked"))),
        "head_in_lower_case": lambda t: t.client.request("head", t.route(head("Content-Length: 5"))),
    },
)

add_all(
    "url",
    {
        "query": each_url("a?b=1&c=2", "a?", "a?b", "a?b=1?c", "a?b=/../c", "a?b=1&&c=;"),
        "fragment": each_url("a#b", "a?b#c", "a#"),
        "space": each_url("a b", "a?b=c d", "a ", "a+b"),
        "non_ascii": each_url("é", "a?b=€", "😀"),
        "percent": each_url("%41%7e", "%2f%2F", "%c3%a9", "100%", "%zz", "a?b=%41%2f", "a?b=%"),
        "dots": each_url("a/../b", "a/./b", "a/..", "a/.", "a//b", "a/%2e%2e/b", ".a/..b"),
        "punctuation": each_url("!$&'()*+,=:@~", "a;b", "a;", '[]{}|^`<>"', "a\\b", "a?b[]={}|^`'\""),
        "control": each_url("a\tb", "a\r\nb", "a\n", "a\x7fb"),
        "long": lambda t: t.client.get(t.prefix + "a" * 70_000, name=t.path).status_code,
        "absolute": lambda t: t.client.get(t.server().url + t.path),
        "other_server": lambda t: [t.get(), t.client.get(t.server("other").url + t.path), t.get()],
        "upper_case": lambda t: t.client.get(f"HTTP://LOCALHOST:{t.server().port}{t.path}"),
        "credentials": lambda t: t.client.get(f"http://a%40:b@127.0.0.1:{t.server().port}{t.path}"),
        "other_scheme": lambda t: t.create_user(host=f"ws://127.0.0.1:{t.server().port}").client.get(t.path),
        "no_path": each(lambda t, url: t.client.get(url, name=t.path), "", "?a=1", "/", "//a", "#a"),
        "invalid": each(lambda t, url: t.client.get(url, name=t.path), "http://[", "http://127.0.0.1:x", None, b"/a"),
    },
)

add_all(
    "params",
    {
        "dict": each_get("params", {"a": "1"}, {"a": "b c&é/~*"}, {"a": 1.5}, {"a": True}, {"a": b"\xff"}, {}),
        "none_and_lists": each_get(
            "params", {"a": "1"}, {"a": None}, {"a": [1, None, "x"]}, {"a": []}, {"a": {"b": 1}}
        ),
        "other_types": each_get("params", [("a", 1), ("a", 2)], "a=b c", b"a=1", None, {"a": Word.VALUE}, {1: 2}),
        "with_query": each(lambda t, tail: t.client.get(t.path + tail, params={"b": 2}), "?a=1", "?", "#c", "?b=1"),
        "with_body": lambda t: t.post(params={"a": 1}, data={"b": 2}),
    },
)

add_all(
    "headers",
    {
        "order": each_get("headers", {"B": "1", "a": "2"}, {"a": "2", "B": "1"}, {"b": "1", "A": "2"}, {}, None),
        "values": each_get("headers", *({"X-A": value} for value in ("a", "b", "", "a  b\t", "é", "%s {0}", "a"))),
        "invalid_values": each_get("headers", *({"X-A": v} for v in ("a", " a", "a\r\nB: c", "a\n", "€", "a\0", "a"))),
        "value_types": each_get("headers", *({"X-A": v} for v in ("a", None, b"b", 1, True, ["a", "b"], Word.VALUE))),
        "names": each_get("headers", {"a b": "1"}, {"a:": "1"}, {"": "1"}, {b"A": "1"}, {"é": "1"}, {"x_y": "1"}),
        "twice": each_get("headers", {"X-A": "1", "x-a": "2"}),
        "defaults": each_get("headers", {"user-agent": "a", "ACCEPT": "b"}, {"ACCEPT-ENCODING": "identity"}),
        "skipped": each_get("headers", {"User-Agent": "a"}, {"User-Agent": "@@@SKIP_HEADER@@@"}),
        "defaults_removed": each_get("headers", {"User-Agent": "a"}, {"User-Agent": None}, {"Accept-Encoding": None}),
        "host": each_get("headers", {"Host": "a.invalid"}, {"Host": "b.invalid:1"}, {"host": "c.invalid"}),
        "connection": each_get("headers", *({"Connection": value} for value in ("keep-alive", "close", "Upgrade"))),
        "content_length": each_post("headers", {"Content-Length": "3"}, {"content-length": "03"}, data="abc"),
        "content_length_no_body": each_get("headers", {"Content-Length": "0"}),
        "content_type": each_post("headers", *({"Content-Type": v} for v in ("a/b", "", None)), json={"a": "é"}),
        "content_type_of_text": each_post("headers", {"content-type": "a/b"}, {"content-type": ""}, data="é"),
        "content_type_of_form": each_post("headers", {"CONTENT-TYPE": "a/b"}, data={"a": "b"}),
        "mappings": each_get(
            "headers", OrderedDict(A="1"), CaseInsensitiveDict({"A": "2"}), MappingProxyType({"A": "3"}), [("A", "4")]
        ),
        "large": lambda t: t.get(headers={"X-A": "a" * 100_000}).status_code,
    },
)

add_all(
    "data",
    {
        "text": each_post("data", "a", "é€", "", "a" * 100_000, "\ud800", Word.VALUE),
        "bytes": each_post("data", b"a", b"", b"\0\xff\r\n\r\n", bytes(range(256)) * 4096),
        "buffers": each_post("data", bytearray(b"abc"), memoryview(b"abc")),
        "form": each_post("data", {"a": "1"}, {"a": "b c&é"}, {"a": None}, {"a": [1, 2]}, {"a": {"b": 1}}, {}),
        "pairs": each_post("data", [("a", 1), ("a", 2)], []),
        "number": each_post("data", 0, 1),
        "empty_with_json": each_post("data", "", b"", {}, None, json={"a": 1}),
        "bytes_io": lambda t: t.post(data=io.BytesIO(b"abc")),
        "generator": lambda t: t.post(data=(part for part in (b"ab", b"", b"cde"))),
        "generator_raises": lambda t: t.post(data=(b"a" * (1 // n) for n in (1, 0))) and None,
        "files": lambda t: t.post(files={"f": ("a.txt", io.BytesIO(b"abc"), "text/plain")}, data={"a": "b"}),
    },
)

add_all(
    "json",
    {
        "values": each_post("json", {"a": [1, 2.5, None]}, {"é": "€😀"}, {1: 2}, [1], "a", 10**30),
        "falsy": each_post("json", {"a": 1}, {}, [], 0, False, "", None),
        "invalid": each_post("json", {"a": 1}, {"a": float("nan")}, {"a": Decimal(1)}, {"a": b"b"}, {"a": 1}),
    },
)

add_all(
    "argument",
    {
        "auth": each_get("auth", ("a", "b"), ("a", "é"), (b"a", b""), ("a", "€"), None, (), ["c", "d"]),
        "auth_and_header": lambda t: t.get(auth=("a", "b"), headers={"authorization": "Bearer c"}),
        "name": each(lambda t, name: t.get(name=name and t.prefix + name), "a", "b", 'é, "c"', "", None),
        "context": each_get("context", {"a": 1}, {}, None),
        "unknown": lambda t: [attempt(t.get, colour="red"), attempt(t.post, colour="red")],
        "defaults": lambda t: t.get(name=None, catch_response=False, stream=False, allow_redirects=True, data=None),
        "timeout": each_get("timeout", 60, 60.5, (60, 60), (None, 60), None, 0, -1, "1", (1, 2, 3), True),
        "timeout_huge": each_get("timeout", 60, 10**6, 1e30, float("inf"), float("nan")),
    },
)

add_all(
    "argument",
    {
        "auth_object": lambda t: t.get(auth=HTTPBasicAuth("a", "b")),
        "auth_function": lambda t: t.get(auth=lambda request: request.headers.update(A=request.path_url) or request),
        "auth_digest": lambda t: t.get(
            reply(b"no", 'WWW-Authenticate: Digest realm="a", nonce="b"', status="401 Unauthorized"),
            reply(),
            auth=HTTPDigestAuth("a", "b"),
        ),
        "hook": lambda t: t.get(hooks={"response": lambda response, **rest: t.see([response, rest])}),
        "hook_raises": lambda t: t.get(hooks={"response": lambda *_, **__: 1 // 0}),
        "hook_reads_raw": lambda t: t.get(hooks={"response": lambda response, **_: t.see(response.raw.read(1))}),
        "hook_reads_peer": lambda t: t.get(
            hooks={"response": lambda response, **_: t.see(repr(find_socket(response).getpeername()))}
        ),
        "hook_sends": lambda t: t.get(hooks={"response": lambda *_, **__: t.see(t.post(data="from the hook"))}),
        "verify_without_tls": each_get("verify", True, False, "missing.pem"),
        "cert_without_tls": each_get("cert", None, "missing.pem"),
    },
    HTTP,
)

add_all(
    "argument",
    {
        "max_retries": lambda t: t.get(reply(status="503 Busy"), reply(), max_retries=1),
        "max_redirects": each(lambda t, limit: t.get(redirect(t.path), max_redirects=limit), 0, 1),
    },
    FAST,
)


@case()
def data_file(t):
    with tempfile.TemporaryFile() as file:
        file.write(b"abc" * 10_000)
        file.seek(0)
        return t.post(data=file).status_code


@case()
def arguments_changed_afterwards(t):
    headers, body, params, context = {"A": "1"}, {"b": 1}, {"c": "1"}, {"d": 1}
    first = t.post(headers=headers, json=body, params=params, context=context)
    t.see([headers, body, params, context])
    headers["A"], body["b"], params["c"], context["d"] = "2", 2, "2", 2
    t.see(t.post(headers=headers, json=body, params=params, context=context))
    return first
