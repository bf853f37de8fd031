"""What a task does with a response."""

import copy
import pickle
import weakref

from .case import FAST, HTTP, add, add_all, case
from .replies import CHUNKED, END, GZIP, REPLIES
from .server import CLOSE, chunks, reply
from .views import ATTRIBUTES, attempt, describe

JSON = reply(b'{"a": 1,\n"b": 2}', "Content-Type: application/json", "Set-Cookie: a=1", "Link: </b>; rel=next")
MISSING = reply(b"no", status="404 Not Found")


def is_instance(response):
    from locust import clients
    from locust.contrib import fasthttp

    kinds = (clients.ResponseContextManager, fasthttp.ResponseContextManager, fasthttp.FastResponse)
    return [isinstance(response, kind) for kind in kinds]


def assign(response, **values):
    for name, value in values.items():
        setattr(response, name, value)
    return describe(response)


# Each is the first use of its response.
USES = {
    **ATTRIBUTES,
    "isinstance": is_instance,
    "class_name": lambda r: type(r).__name__,
    "header_lookup": lambda r: [r.headers["content-TYPE"], r.headers.get("x"), "LINK" in r.headers, type(r.headers)],
    "iter_content": lambda r: list(r.iter_content(5)),
    "iter_lines": lambda r: list(r.iter_lines()),
    "iter": list,
    "len": len,
    "read": lambda r: r.read(),
    "raw": lambda r: [
        r.raw.status,
        r.raw.version,
        r.raw.reason,
        list(r.raw.headers.items()),
        r.raw.read(),
        r.raw.tell(),
    ],
    "raw_state": lambda r: [r.raw.closed, r.raw.retries.total, r.raw.length_remaining, r.raw.url],
    "connection": lambda r: type(r.connection).__mro__[-3],
    "apparent_encoding": lambda r: r.apparent_encoding,
    "close": lambda r: [r.close(), r.content],
    "release": lambda r: [r.release(), r.content],
    "info": lambda r: list(r.info().items()),
    "sent_request": lambda r: [r._sent_request, r._response.version, r._response.status_message],
    "request_copy": lambda r: [r.request.copy(), r.request._cookies, r.request.hooks],
    "stream": lambda r: [r.stream.read(), r.isclosed(), r.data, r.status],
    "path_url": lambda r: r.request.path_url,
    "json_with_arguments": lambda r: r.json(parse_int=str),
    "copy": lambda r: describe(copy.copy(r)),
    "deepcopy": lambda r: describe(copy.deepcopy(r)),
    "pickle": lambda r: describe(pickle.loads(pickle.dumps(r))),
    "weakref": lambda r: weakref.ref(r)() is r,
    "same_objects": lambda r: [r.headers is r.headers, r.request is r.request, r.content is r.content],
    "missing_attribute": lambda r: hasattr(r, "missing"),
    "own_attribute": lambda r: [setattr(r, "own", 1), r.own],
    "set_encoding": lambda r: assign(r, encoding="utf-16"),
    "set_content": lambda r: assign(r, _content=b"[]"),
    "set_status": lambda r: assign(r, status_code=500),
    "success_without_catch": lambda r: r.success(),
    "failure_without_catch": lambda r: r.failure("a"),
    "with_without_catch": lambda r: r.__enter__() and None,
}
add_all("first_use", {name: lambda t, use=use: [use(t.get(JSON))] for name, use in USES.items()})


def caught(steps, block):
    def action(t):
        with t.get(steps, catch_response=True) as response:
            t.see(t.environment.stats.get(t.prefix + "0", "GET").num_requests)
            block(response)
        return response

    return action


def fail(error):
    raise error


def raise_of_locust(name):
    from locust import exception

    raise getattr(exception, name)("on purpose")


BLOCKS = {
    "nothing": lambda _: None,
    "success": lambda r: r.success(),
    "failure": lambda r: r.failure('wrong, "é"\nline'),
    "raise_for_status": lambda r: r.raise_for_status(),
}
for outcome, steps in {"200": JSON, "404": MISSING, "close": CLOSE, "truncated": REPLIES["close_in_body"]}.items():
    add_all(f"catch_{outcome}", {name: caught(steps, block) for name, block in BLOCKS.items()})

add_all(
    "catch",
    {
        "isinstance": caught(JSON, lambda r: r.failure(repr([is_instance(r), type(r).__name__]))),
        "failure_with_exception": caught(JSON, lambda r: r.failure(KeyError("a"))),
        "failure_with_other": caught(JSON, lambda r: r.failure({"a": 1})),
        "failure_then_success": caught(JSON, lambda r: [r.failure("a"), r.success()]),
        "success_then_failure": caught(MISSING, lambda r: [r.success(), r.failure("a")]),
        "raises": caught(JSON, lambda _: fail(KeyError("a"))),
        "failure_then_raises": caught(JSON, lambda r: [r.failure("a"), fail(KeyError("a"))]),
        "response_error": caught(JSON, lambda _: raise_of_locust("ResponseError")),
        "reschedule": caught(JSON, lambda _: raise_of_locust("RescheduleTask")),
        "renamed": caught(MISSING, lambda r: r.request_meta.update(name=r.request_meta["name"] + "b")),
        "other_type": caught(JSON, lambda r: r.request_meta.update(request_type="RPC", response_length=1000)),
        "no_time": caught(JSON, lambda r: r.request_meta.update(response_time=None)),
        "own_meta": caught(JSON, lambda r: r.request_meta.update(own=1, exception=KeyError("a"))),
        "context": caught(JSON, lambda r: r.request_meta["context"].update(a=1)),
        "status_changed": caught(JSON, lambda r: setattr(r, "status_code", 500)),
        "never_entered": lambda t: t.get(catch_response=True),
        "verdict_outside": lambda t: t.get(catch_response=True).success(),
    },
)


@case()
def catch_own_time(t):
    with t.get(name=t.prefix + "timed", catch_response=True) as response:
        response.request_meta["response_time"] = 1234
    entry = t.environment.stats.get(t.prefix + "timed", "GET")
    return [entry.min_response_time, entry.max_response_time, entry.total_response_time, entry.response_times]


@case()
def catch_nested(t):
    with t.get(JSON, catch_response=True) as outer, t.get(MISSING, catch_response=True) as inner:
        t.get()
        outer.failure("outer")
        inner.success()
    return outer


@case()
def catch_twice(t):
    response = t.get(JSON, catch_response=True)
    for _ in range(2):
        with response:
            pass


@case()
def rest(t):
    for steps in (JSON, MISSING, reply(b""), reply(b"not JSON"), CLOSE):
        with t.user.rest("POST", t.route(steps), json={"a": 1}) as response:
            t.see(response.js)
    with t.user.rest("GET", t.path, headers={"A": "b"}) as response:
        response.failure("on purpose")


add_all(
    "stream",
    {
        "content": lambda t: t.get(JSON, stream=True),
        "chunks": lambda t: list(t.get(CHUNKED + chunks(b"ab", b"cde") + END, stream=True).iter_content(2)),
        "truncated": lambda t: attempt(lambda: t.get(REPLIES["close_in_body"], stream=True).content),
        "of_404": lambda t: t.get(MISSING, stream=True),
    },
)
add("stream_raw", lambda t: t.get(reply(GZIP, "Content-Encoding: gzip"), stream=True).raw.read(), HTTP)
add("stream_closed_early", lambda t: t.get(CHUNKED + chunks(b"ab"), stream=True).close(), HTTP)
add("stream_lines", lambda t: list(t.client.iter_lines(t.route(JSON))), FAST)


@case(HTTP)
def request_sent_again(t):
    t.get(JSON)
    return t.client.send(t.post(json={"a": 1}).request)


@case(HTTP)
def request_has_its_name(t):
    return getattr(t.get(name=t.prefix + "name").request, "_explicit_name", None)
