"""Cookies that a server sets, and jars that a locustfile changes."""

import time
from http.cookiejar import CookieJar, DefaultCookiePolicy

from requests.cookies import RequestsCookieJar, create_cookie

from .case import HTTP, add, add_all, case
from .server import reply

PAST, FUTURE = "Thu, 01 Jan 1970 00:00:01 GMT", "Fri, 01 Jan 2100 00:00:00 GMT"


def setting(*cookies, status="200 OK"):
    return reply(b"ok", *(f"Set-Cookie: {cookie}" for cookie in cookies), status=status)


def in_turn(*cookies):
    """Reads no jar until the end: the next request must show the change by itself."""

    def action(t):
        responses = [t.get(setting(cookie)) for cookie in cookies]
        t.get()
        return [[response.request, getattr(response, "cookies", None)] for response in responses]

    return action


add_all(
    "cookie",
    {
        "rotation": in_turn("a=1", "a=2", "b=1", "a=3", "b=2"),
        "rotation_with_attributes": in_turn(*(f"a={n}; Path=/; HttpOnly; SameSite=Lax; Max-Age=600" for n in range(3))),
        "rotation_of_odd_values": in_turn(
            *(f"a={value}; Path=/" for value in ("1", "2", '"b c"', "3", "", "b c", "b,c", "é", "b\\c", " 4 ", "5"))
        ),
        "rotation_after_deletion": in_turn(*("a=1; Path=/", "a=2; Path=/; Max-Age=0", "b=1; Path=/") * 2),
        "rotation_with_expires": in_turn(*(f"a={n}; Path=/; Expires={(FUTURE, PAST)[n == 2]}" for n in range(4))),
        "attributes_change": in_turn("a=1", "a=2; HttpOnly", "a=3; Secure", "a=4", f"a=5; Expires={FUTURE}", "a=6"),
        "values": in_turn("a=1", 'a="b c"', "a=", "a=b=c", "a= b ", "a=b,c", "a=é", "a", "a=1", "=b", 'a="b;c"', ""),
        "deletion": in_turn("a=1", "a=2", "a=; Max-Age=0", "a=3", f"a=4; Expires={PAST}", "a=5", "a=6; Max-Age=-1"),
        "domains": in_turn("a=1; Domain=127.0.0.1", "a=2", "b=1; Domain=other.invalid", "b=2; Domain=other.invalid"),
        "same_name": in_turn("a=1; Path=/", "a=2", "a=3; Path=/", "a=4; Path=/elsewhere", "a=5"),
        "version": in_turn("a=1; Version=1", "a=b c; Version=1", "b=1; Port", "c=1; Max-Age=x"),
        "several": lambda t: [t.get(setting("b=1", "a=2", "b=3")), t.get()],
        "header_in_lower_case": lambda t: [
            t.get(reply(b"ok", "set-cookie: a=1", "Set-Cookie2: b=2; Version=1")),
            t.get(),
        ],
        "of_failure": lambda t: [t.get(setting("a=1", status="500 Oops")), t.get()],
        "and_header": lambda t: [t.get(setting("a=1")), t.get(headers={"Cookie": "b=2"}), t.get()],
        "and_host_header": lambda t: [t.get(setting("a=1"), headers={"Host": "a.invalid"}), t.get()],
        "other_port": lambda t: [t.get(setting("a=1")), t.client.get(t.server("other").url + t.path)],
        "other_host": lambda t: [t.get(setting("a=1")), t.client.get(f"http://localhost:{t.server().port}{t.path}")],
        "other_user": lambda t: [t.get(setting("a=1")), t.create_user().client.get(t.path)],
    },
)
add(
    "cookie_of_localhost",
    in_turn("a=1", "a=2", "b=1; Domain=localhost", "b=2; Domain=localhost"),
    settings=lambda t: {"host": f"http://localhost:{t.server().port}"},
)
add("cookie_argument", lambda t: [t.get(setting("a=1")), t.get(cookies={"a": "2", "b": "3"}), t.get()], HTTP)


@case()
def cookie_paths(t):
    t.get(setting("root=1; Path=/", f"deep=1; Path={t.prefix}a", f"slash=1; Path={t.prefix}a/"))
    for directory in ("a", "b"):
        t.client.get(t.route(setting(f"default={directory}"), name=f"{directory}/set"))
    for tail in ("a", "a/", "a/b", "ab", "b/c", "a?b", "c?/a/", "a;b", "%61/b"):
        t.client.get(t.prefix + tail)


@case(is_slow=True)
def cookie_expires(t):
    t.get(setting("a=1; Max-Age=2"))
    t.get()
    expires = next(iter(t.jar)).expires
    t.until(lambda: time.time() > expires)
    return t.get()


@case()
def cookie_jar_changed(t):
    t.get(setting("a=1; Path=/"))
    cookie = next(iter(t.jar))
    for change in (
        lambda: None,
        lambda: setattr(cookie, "value", "changed"),
        lambda: setattr(cookie, "secure", True),
        lambda: setattr(cookie, "secure", False),
        lambda: setattr(cookie, "expires", 1),
        lambda: t.jar.set_cookie(create_cookie("b", "2")),
        lambda: t.jar.set_cookie(create_cookie("b", "3")),
        lambda: t.jar.clear("", "/", "b"),
        lambda: t.jar.set_cookie(create_cookie("c", "4", domain="127.0.0.1")),
        t.jar.clear,
    ):
        change()
        t.get()


@case()
def cookie_kept_by_the_task(t):
    t.get(setting("a=1"))
    first = t.get(setting("a=2"))
    kept = next(iter(t.jar))
    t.get(setting("a=3"))
    t.see(kept.value)
    return first


@case()
def cookie_policy(t):
    t.get(setting("a=1"))
    t.get(setting("a=2"))
    t.jar.set_policy(DefaultCookiePolicy(blocked_domains=["127.0.0.1"]))
    t.get(setting("a=3"))
    t.get()
    t.jar.set_policy(DefaultCookiePolicy())


@case()
def cookie_jar_replaced(t):
    t.get(setting("a=1"))
    for jar in (RequestsCookieJar(), CookieJar()):
        if t.is_fast:
            t.client.client.cookiejar = jar
        else:
            t.client.cookies = jar
        t.get(setting("b=2"))
        t.get()
        t.see(jar)


@case()
def cookie_jar_shared(t):
    other = t.create_user().client
    if t.is_fast:
        other.client.cookiejar = t.jar
    else:
        other.cookies = t.jar
    for value in range(3):
        t.get(setting(f"a={value}"))
        other.get(t.path)


@case(HTTP)
def cookie_jar_as_dict(t):
    t.client.cookies["a"] = "1"
    t.get()
    t.client.cookies.update({"a": "2", "b": "3"})
    t.get()
    del t.client.cookies["a"]
    t.get(setting("c=4"))
    return t.client.cookies.get_dict()
