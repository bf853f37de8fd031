"""Settings of sessions and of user classes, and greenlets that share a session."""

import gc
import os
from unittest import mock

import gevent
import requests
from gevent.event import Event
from geventhttpclient.client import HTTPClientPool
from requests.adapters import HTTPAdapter
from requests.auth import HTTPBasicAuth
from urllib3 import PoolManager, Retry

from .case import FAST, HTTP, add, case
from .server import CLOSE, HOLD, reply
from .views import attempt

BUSY = reply(status="503 Busy")


def changing(*changes):
    """A request after each change. The responses are read last, and must show the session as it was."""

    def action(t):
        responses = [t.get()]
        for change in changes:
            change(t.client)
            responses += [attempt(t.get), attempt(t.post, json={"a": 1}, headers={"B": "own"})]
        return [getattr(response, "request", response) for response in responses]

    return action


def setting(name, *values, of=lambda client: client):
    return changing(*(lambda client, value=value: setattr(of(client), name, value) for value in values))


for name, action in {
    "headers_changed": changing(
        lambda c: c.headers.update({"A": "1", "b": "2"}),
        lambda c: c.headers.update({"a": "3"}),
        lambda c: c.headers.update({"Accept": None, "Content-Type": "a/b"}),
        lambda c: c.headers.update({"a": c.headers.pop("a")}),
        lambda c: c.headers.update({"A": "a\nb"}),
        lambda c: c.headers.clear(),
    ),
    "headers_replaced": setting("headers", {"A": "1"}, {"A": "2", "Cookie": "a=1"}, None, {}),
    "params": setting("params", {"a": "1"}, {"a": None}, [("b", 1)], {}),
    "params_changed": changing(lambda c: c.params.update(a=[1]), lambda c: c.params["a"].append(2)),
    "auth": setting("auth", ("a", "b"), ("a", "c"), HTTPBasicAuth("d", "e"), None),
    "auth_changed": changing(
        lambda c: setattr(c, "auth", HTTPBasicAuth("a", "b")), lambda c: setattr(c.auth, "password", "c")
    ),
    "hooks": changing(
        lambda c: c.hooks["response"].append(lambda response, **_: setattr(response, "status_code", 500)),
        lambda c: c.hooks["response"].clear(),
    ),
    "stream": setting("stream", True, False),
    "closed": changing(lambda c: c.close()),
    "no_adapter": changing(lambda c: c.adapters.clear()),
}.items():
    add(f"session_{name}", action, HTTP)

for name, action in {
    "auth_header": setting("auth_header", "Bearer a", "Bearer b", None),
    "headers_changed": changing(
        lambda c: c.client.default_headers.update({"A": "1", "b": "2"}),
        lambda c: c.client.default_headers.update({"a": "3"}),
        lambda c: c.client.default_headers.clear(),
    ),
    "valid_codes": setting("valid_response_codes", frozenset([404]), frozenset([200]), of=lambda c: c.client),
    "no_jar": setting("cookiejar", None, of=lambda c: c.client),
    "closed": changing(lambda c: c.client.clientpool.close()),
}.items():
    add(f"session_{name}", action, FAST)

for name, host in {
    "with_path": lambda t: t.server().url + "/base",
    "with_slash": lambda t: t.server().url + "/",
    "with_query": lambda t: t.server().url + "/?a=",
    "with_credentials": lambda t: t.server().url.replace("//", "//a%40:b@"),
    "with_user_only": lambda t: t.server().url.replace("//", "//a@"),
    "by_name": lambda t: f"http://LocalHost:{t.server().port}",
    "mapped_ipv6": lambda t: f"http://[::ffff:127.0.0.1]:{t.server().port}",
    "short_address": lambda t: f"http://127.1:{t.server().port}",
}.items():
    add(f"host_{name}", lambda t: t.get(), settings=lambda t, host=host: {"host": host(t)})

add(
    "default_headers",
    lambda t: [t.get(), t.post(json=1), t.get(headers={"a": "2"}), t.post(data="a")],
    FAST,
    lambda _: {"default_headers": {"A": "1", "user-agent": "b", "Content-Type": "a/b", "Accept-Encoding": "c"}},
)
add("max_retries_status", lambda t: [t.get(BUSY, reply()), t.get(BUSY)], FAST, lambda _: {"max_retries": 2})
add("max_retries_close", lambda t: [t.get(CLOSE), t.post(CLOSE)], FAST, lambda _: {"max_retries": 1, "concurrency": 1})
add(
    "user_context",
    lambda t: [t.get(), t.get(context={"b": 2, "c": 3})],
    settings=lambda t: {"context": lambda _: {"a": len(t.log), "b": 1}},
)
add("user_context_raises", lambda t: t.get(), settings=lambda _: {"context": lambda _: 1 // 0})


@case()
def base_url_changed(t):
    for url in (t.server("other").url, t.server().url + "/base", t.server().url):
        t.client.base_url = url
        t.see(t.get())


@case()
def rename_request(t):
    with t.client.rename_request(t.prefix + "renamed"):
        t.get(BUSY)
        t.get(name=t.prefix + "own")
    t.get()


@case()
def request_name(t):
    for name in (t.prefix + "renamed", None):
        t.client.request_name = name
        t.get()


@case()
def listener_added_and_removed(t):
    def listener(response, **arguments):
        t.see(response)
        t.see(list(arguments))

    t.get()
    t.environment.events.request.add_listener(listener)
    try:
        t.get()
    finally:
        t.environment.events.request.remove_listener(listener)
    t.get()


@case()
def request_event_replaced(t):
    t.get()
    with mock.patch.object(t.client, "request_event", mock.Mock(fire=lambda **arguments: t.see(arguments))):
        t.get()


@case()
def request_wrapped(t):
    request = t.client.request
    with mock.patch.object(t.client, "request", lambda *a, **k: t.see([a, k]) or request(*a, **k)):
        t.get()
        t.post(json=1)
    t.get()


@case()
def session_subclass(t):
    class Session(type(t.client)):
        def _build_url(self, path):
            return super()._build_url(path) + "?signed"

    t.get()
    with mock.patch.object(t.client, "__class__", Session):
        return t.get()


@case(HTTP)
def session_send(t):
    t.get()
    return t.client.send(t.client.prepare_request(requests.Request("PUT", t.server().url + t.path, data="a")))


@case(HTTP)
def session_send_wrapped(t):
    send = t.client.send
    t.get()
    with mock.patch.object(t.client, "send", lambda request, **k: t.see([request, k]) or send(request, **k)):
        t.get()


@case(HTTP)
def session_trusts_environment(t):
    t.get()
    with mock.patch.dict(os.environ, http_proxy=t.server("proxy").url):
        for t.client.trust_env in (False, True, False):
            t.get()


@case(HTTP)
def adapter_with_retries(t):
    t.get()
    t.client.mount("http://", HTTPAdapter(max_retries=Retry(2, status_forcelist=[503])))
    return [t.get(BUSY, reply()), t.get(CLOSE, reply()), t.get(BUSY).error, t.post(BUSY)]


@case(HTTP)
def adapter_given_retries(t):
    t.get()
    t.client.get_adapter("http://").max_retries = Retry(2, status_forcelist=[503])
    return [t.get(BUSY, reply()), t.get(CLOSE, reply()), t.get(BUSY).error]


@case(HTTP)
def adapter_for_a_path(t):
    class Adapter(HTTPAdapter):
        def add_headers(self, request, **_):
            request.headers["A"] = "from the adapter"

    t.get()
    t.client.mount(t.server().url + t.prefix + "own", Adapter())
    return [t.client.get(t.prefix + "own"), t.get()]


def shared_pool(t):
    name, pool = ("client_pool", HTTPClientPool(concurrency=1)) if t.is_fast else ("pool_manager", PoolManager())
    return {name: t.shared.setdefault(name, pool)}


add("shared_pool", lambda t: [t.get(), t.create_user().client.get(t.path)], settings=shared_pool)


@case(is_slow=True)
def many_servers(t):
    """requests keeps the connections of ten hosts."""
    for number in [*range(12), 0, 11]:
        t.client.get(t.server(f"server {number}").url + t.path, name=t.path)


def concurrently(count, at_once):
    """The requests arrive in order and are answered in reverse, as far as the pool allows."""

    def action(t):
        gates, greenlets = [Event() for _ in range(count)], []
        for number, gate in enumerate(gates):
            greenlets.append(gevent.spawn(t.get, (gate, reply(b"answer %d" % number))))
            t.until(lambda number=number: len(t.log) >= min(number + 1, at_once))
        for number in [*reversed(range(at_once)), *range(at_once, count)]:
            gates[number].set()
            t.see(greenlets[number].get().content)

    return action


add("concurrent", concurrently(3, 3))
add("concurrent_beyond_pool", concurrently(12, 12), HTTP)
add("concurrent_beyond_pool", concurrently(3, 2), FAST, lambda _: {"concurrency": 2})


def interrupted(interrupt):
    """The server answers the abandoned request after all. No later request may get that answer."""

    def action(t):
        gate = Event()
        greenlet = gevent.spawn(attempt, t.get, (gate, reply(b"abandoned"), HOLD))
        t.until(lambda: t.log)
        interrupt(greenlet)
        gate.set()
        t.see(greenlet.value)
        return [t.get(reply(b"own %d" % number)).content for number in range(2)]

    return action


add("greenlet_killed", interrupted(lambda greenlet: greenlet.kill()))
add("greenlet_gets_exception", interrupted(lambda greenlet: greenlet.kill(KeyError("a"))))


@case()
def gevent_timeout(t):
    timeout, task = gevent.Timeout(), gevent.getcurrent()
    try:
        t.see(t.get((lambda _: gevent.kill(task, timeout) or (), HOLD)))
    except gevent.Timeout as error:
        t.see(error is timeout)
    return t.get(reply(b"own")).content


@case(HTTP)
def session_params_and_own(t):
    t.client.params = {"a": "1", "b": "2"}
    for own in ({"b": "3", "c": "4"}, {"a": None}, [("c", "4")], "c=4", [], ""):
        t.get(params=own)


@case(FAST)
def close_reaches_the_server(t):
    t.get()
    number = t.log[-1]["connection"]
    t.client.client.clientpool.close()
    t.until(lambda: number not in t.server().open_connections)


@case(is_slow=True)
def dropped_user_disconnects(t):
    t.create_user().client.get(t.path)
    number = t.log[-1]["connection"]
    t.users.pop()
    gc.collect()
    t.until(lambda: number not in t.server().open_connections)


@case(is_slow=True)
def repeated_large_body(t):
    echo, body = t.route(lambda request: reply(request["body"])), bytes(range(251)) * 4000
    return [t.client.post(echo, data=body).content == body for _ in range(8)]


@case(is_slow=True)
def concurrent_large_bodies(t):
    echo = t.route(lambda request: reply(request["body"]))
    bodies = [bytes([number]) * 900_000 for number in range(8)]
    client = t.client
    responses = [greenlet.get() for greenlet in [gevent.spawn(client.post, echo, data=body) for body in bodies]]
    # Which request has which connection is open.
    t.log.clear()
    (client.client.clientpool if t.is_fast else client).close()
    t.server().used_connections = 0
    return [response.content == body for response, body in zip(responses, bodies)]
