"""Streams, hooks, uploads and failures. Each case repeats its call, so that the fast path has learned it."""

import gc
import io
import os
from unittest import mock

import gevent
from gevent.event import Event
from requests.adapters import HTTPAdapter
from urllib3 import PoolManager, Retry

from .case import BOTH, FAST, HTTP, add, case
from .replies import CHUNKED, END, GZIP
from .server import CLOSE, HOLD, RESET, chunks, head, redirect, reply
from .views import attempt

LINES = b"data: 1\n\ndata: 22\n\n"
BROKEN = reply(b"broken", "Set-Cookie: a=1", status="500 Oops")
PAUSE_S = 0.005


def add_repeated(name, action, clients=BOTH):
    add(name, lambda t: [t.see(attempt(action, t)) for _ in range(2)], clients)


STREAMS = {
    "length": reply(LINES, "Set-Cookie: a=1"),
    "empty": reply(b""),
    "late_body": (head(f"Content-Length: {len(LINES)}"), PAUSE_S, LINES[:5], PAUSE_S, LINES[5:]),
    "chunks": (CHUNKED, PAUSE_S, chunks(LINES[:9]), PAUSE_S, chunks(LINES[9:]) + END),
    "split_size": (CHUNKED + chunks(b"a") + b"00a", PAUSE_S, b"\r\n0123456789\r\n" + END),
    "extension": CHUNKED + chunks(LINES) + b"1;a=b\r\nx\r\n0\r\nTrailer: 1\r\n\r\n",
    "bad_size": CHUNKED + chunks(LINES) + b"zz\r\n",
    "cut_chunk": (CHUNKED + chunks(LINES)[:-8], CLOSE),
    "cut_length": (reply(LINES)[:-3], CLOSE),
    "until_close": (head(version="1.0") + LINES, CLOSE),
    "closing": (reply(LINES, "Connection: close"), CLOSE),
    "gzip": reply(GZIP, "Content-Encoding: gzip"),
    "no_content": head(status="204 None"),
}


def read_mixed(response):
    pieces = response.iter_content(4)
    yield next(pieces, None)
    yield [response.raw.status, response.raw.tell()]
    yield from pieces


READERS = {
    "lines": (lambda response: response.iter_lines(), HTTP),
    "pieces": (lambda response: response.iter_content(4), BOTH),
    "as_they_come": (lambda response: response.iter_content(None), HTTP),
    "mixed": (read_mixed, HTTP),
}


def read_stream(t, steps, read):
    """A pause lasts until `get` has returned: a body that came with the head would leave its connection reusable."""
    returned = Event()
    if isinstance(steps, tuple):
        steps = tuple((returned, step) if step == PAUSE_S else step for step in steps)
    response = t.get(steps, stream=True)
    returned.set()
    return [t.see(piece) for piece in read(response)]


for name, steps in STREAMS.items():
    for reader, (read, clients) in READERS.items():
        add(f"streamed_{name}_{reader}", lambda t, steps=steps, read=read: read_stream(t, steps, read), clients)


@case(HTTP)
def streamed_event_comes_before_the_end(t):
    gate = Event()
    for line in t.get((CHUNKED + chunks(b"first\n"), gate, chunks(b"last\n") + END), stream=True).iter_lines():
        t.see(line)
        gate.set()


@case(HTTP, is_slow=True)
def streamed_never_read_disconnects(t):
    t.get((CHUNKED + chunks(LINES), HOLD), stream=True)
    number = t.log[-1]["connection"]
    gc.collect()
    t.until(lambda: number not in t.server().open_connections)


@case(HTTP)
def streamed_raw_decoded(t):
    raw = t.get(STREAMS["gzip"], stream=True).raw
    raw.decode_content = True
    return raw.read()


add(
    "streamed_timeout",
    lambda t: t.get((CHUNKED + chunks(LINES), HOLD), stream=True, timeout=0.5).content,
    HTTP,
    is_slow=True,
)
add_repeated("streamed_redirect", lambda t: t.get(redirect(t.path), stream=True))


def sign(request):
    request.headers["Signature"] = f"{request.method} {request.path_url} {request.body} {request.headers.get('Cookie')}"
    return request


def hooked(t, hook, *steps, **arguments):
    return t.get(*steps, hooks={"response": lambda response, **_: hook(response)}, **arguments)


def refused_url(t):
    return f"http://127.0.0.1:{t.closed_port()}{t.path}?n={len(t.round.get('seen', ()))}"


def chain(t, last):
    second = redirect(t.route(last, name="last"), "Set-Cookie: b=2; Path=/", status=307)
    response = t.post(redirect(t.route(second, name="second"), "Set-Cookie: a=1; Path=/"), data="a")
    t.see([[hop.request, hop.content, hop.history, getattr(hop, "next", None)] for hop in response.history])
    return response


def mounted(t, *steps, **settings):
    t.client.mount("http://", t.shared.setdefault(t.user, HTTPAdapter(**settings)))
    return t.get(*steps)


def trusting(t, **variables):
    t.client.trust_env = True
    with mock.patch.dict(os.environ, variables):
        return t.get()


class FlakyFile(io.BytesIO):
    def read(self):
        self.read = super().read
        raise OSError("only the first time")


def upload(t, *steps, url=None, kind=io.BytesIO, **arguments):
    """Observations mask the boundary, so this compares the header's with the body's and with earlier ones."""
    file = kind(b"read once")
    response = t.client.post(url or t.route(*steps or [reply()]), files=iter([("a", ("ä.txt", file))]), **arguments)
    for hop in (*response.history, response):
        boundary = hop.request.headers.get("Content-Type", "").partition("boundary=")[2].encode()
        t.see([boundary and hop.request.body.count(boundary), boundary in t.shared, file.tell()])
        t.shared[boundary] = True
    return response


def judged(t, url, verdict):
    with t.client.get(url, name=t.path, catch_response=True) as response:
        verdict(response)
    return response


for name, action in {
    "hook_sees": lambda t: hooked(t, t.see, redirect(t.path, "Set-Cookie: a=1")),
    "hook_reads_raw": lambda t: hooked(t, lambda response: t.see(response.raw.read())),
    "hook_raises": lambda t: hooked(t, lambda response: [response.content, 1 // 0]),
    "hook_raises_for_status": lambda t: hooked(
        t, lambda response: response.content and response.raise_for_status(), BROKEN
    ),
    "hook_with_gzip": lambda t: hooked(t, t.see, STREAMS["gzip"]),
    "hook_with_stream": lambda t: list(hooked(t, lambda _: None, STREAMS["chunks"], stream=True).iter_lines()),
    "auth_object": lambda t: t.post(BROKEN, json={"a": 1}, auth=sign, cookies={"a": "own", "b": "2"}),
    "upload": lambda t: [upload(t, data=data) for data in (None, {"b": [1, 2]}, [("b", "2")])],
    "upload_redirected": lambda t: [upload(t, redirect(t.path, status=status)) for status in (302, 307)],
    "upload_failing": lambda t: [upload(t, RESET), upload(t, url=refused_url(t)), attempt(upload, t, kind=FlakyFile)],
    "upload_with_type": lambda t: [upload(t, headers={"content-type": value}) for value in ("a/b", None, b"a/b")],
    "upload_invalid": lambda t: [t.post(files={"a": (file := io.BytesIO(b"a"))}, headers={"A": 1}), file.tell()],
    "upload_with_body": lambda t: [attempt(upload, t, data="a"), attempt(upload, t, json=1)],
    "open_file": lambda t: t.post(data=io.BytesIO(b"read once")),
    "auth_object_refused": lambda t: t.client.get(refused_url(t), auth=sign),
    "refused_stream": lambda t: list(t.client.get(refused_url(t), stream=True).iter_lines()),
    "retry_after": lambda t: mounted(t, reply(b"", "Retry-After: 0", status="429 Slow"), reply(), max_retries=2),
    "unretried_status": lambda t: mounted(t, BROKEN, max_retries=Retry(2, status_forcelist=[503])),
    "blocking_pool": lambda t: [mounted(t, steps, pool_maxsize=1, pool_block=True) for steps in (reply(), RESET)],
    "environment": lambda t: [trusting(t), trusting(t, http_proxy=t.server("proxy").url)],
}.items():
    add_repeated(f"everyday_{name}", action, HTTP)

for name, action in {
    "files": lambda t: t.post(files={"a": ("a.txt", io.BytesIO(b"read once"))}, data={"b": "2"}),
    "files_500": lambda t: t.post(BROKEN, files={"a": ("a.txt", io.BytesIO(b"read once"))}),
    "large_bodies": lambda t: [t.post(data=t.shared.setdefault(n, b"%d" % n * 40_000)) for n in (1, 1, 2, 3, 4, 5, 1)],
    "stated_length": lambda t: t.post(data=b"abc", headers={"Content-Length": "3"}),
    "blank_headers": lambda t: t.get(headers={"A": "Bearer ", "B": ""}),
    "two_slashes": lambda t: t.client.get("/" + t.path),
    "chain": lambda t: chain(t, reply()),
    "chain_to_500": lambda t: chain(t, BROKEN),
    "version_1_0": lambda t: t.get((head("Content-Length: 2", version="1.0") + b"ok", CLOSE)),
    "500": lambda t: t.get(BROKEN, name=t.path),
    "500_caught": lambda t: judged(t, t.route(BROKEN), lambda _: None),
    "own_failure": lambda t: judged(t, t.path, lambda response: response.failure("on purpose")),
    "reset": lambda t: t.post(RESET, name=t.path),
    "refused": lambda t: t.client.get(refused_url(t), name=t.path),
    "refused_caught": lambda t: judged(t, refused_url(t), lambda _: None),
}.items():
    add_repeated(f"everyday_{name}", action)

add_repeated("everyday_arguments_of_requests", lambda t: [t.get(timeout=5), t.post(json=1, verify=False)], FAST)
add_repeated("everyday_log_of_500", lambda t: t.get(BROKEN).error.http_log, FAST)


@case()
def stats_held_while_requests_fail(t):
    stats, path = t.environment.stats, t.route(BROKEN)
    t.client.get(path)
    entry, error = stats.get(path, "GET"), list(stats.errors.values())[-1]
    for read in (lambda: error.occurrences, lambda: vars(entry)["num_failures"], lambda: entry.total_content_length):
        for _ in range(3):
            t.client.get(path)
        t.see(read())
    return [type(entry), sum(entry.num_fail_per_sec.values())]


@case(settings=lambda _: {"concurrency": 1, "pool_manager": PoolManager(maxsize=1, block=True)})
def time_of_waiting_for_the_pool(t):
    def time_ms(steps):
        with t.get(steps, catch_response=True) as response:
            return response.request_meta["response_time"]

    gate = Event()
    first, second = gevent.spawn(time_ms, (gate, reply())), gevent.spawn(time_ms, reply())
    t.until(lambda: t.log)
    gevent.sleep(0.05)
    gate.set()
    return [first.get() > 45, second.get() > 45]
