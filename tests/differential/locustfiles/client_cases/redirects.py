"""Redirects, and what is sent after them."""

import io

from .case import FAST, HTTP, add, add_all, case
from .server import CLOSE, head, redirect, reply

for code in (301, 302, 303, 307, 308):
    add(f"redirect_{code}_of_post", lambda t, code=code: t.post(redirect(t.path, status=code), json={"a": 1}))


def loop(t):
    return t.client.get(t.route(redirect(t.prefix + "loop"), name="loop"))


def after_cookie(t, answer):
    response = t.get(redirect(t.route(answer, name="second"), "Set-Cookie: a=1"))
    hops = getattr(response, "history", [])
    return [[hop.request, hop.headers.get("Set-Cookie"), hop.text] for hop in (*hops, response) if hop.headers]


add_all(
    "redirect",
    {
        "get": lambda t: t.get(redirect(t.path), params={"a": 1}, headers={"B": "2"}),
        "named": lambda t: t.get(redirect(t.path), name=t.prefix + "name"),
        "chain": lambda t: t.get(redirect(t.route(redirect(t.path, "Set-Cookie: b=2"), name="b"), "Set-Cookie: a=1")),
        "history": lambda t: [[r.content, r.request, r.history] for r in t.get(redirect(t.path)).history],
        "absolute": lambda t: t.get(redirect(t.server().url + t.path + "?a=1")),
        "sets_cookie": lambda t: t.post(redirect(t.path, "Set-Cookie: a=1; Path=/"), data={"a": "b"}, auth=("a", "b")),
        "drops_cookie_header": lambda t: t.get(redirect(t.path, "Set-Cookie: a=1"), headers={"Cookie": "b=2"}),
        "cookies_of_both": lambda t: after_cookie(t, reply(b"ok", "Set-Cookie: b=2", "Set-Cookie: a=; Max-Age=0")),
        "cookie_then_503": lambda t: after_cookie(t, reply(status="503 Busy")),
        "cookie_then_close": lambda t: after_cookie(t, (reply()[:-1], CLOSE)),
        "relative": lambda t: t.get(redirect("x/../plain?a=b c#d")),
        "non_ascii": lambda t: t.get(redirect(t.prefix + "é".encode().decode("latin-1"))),
        "not_utf8": lambda t: t.get(redirect(t.prefix + "é")),
        "without_scheme": lambda t: t.get(redirect(f"//127.0.0.1:{t.server().port}{t.path}")),
        "keeps_auth": lambda t: t.get(redirect(t.path), auth=("a", "b")),
        "other_server": lambda t: t.get(redirect(t.server("other").url + t.path, "Set-Cookie: a=1"), auth=("a", "b")),
        "other_scheme": lambda t: t.get(redirect(f"ftp://127.0.0.1:{t.closed_port()}/")),
        "invalid": lambda t: t.get(redirect("http://[")),
        "no_location": lambda t: t.get(reply(status="302 Found")),
        "empty_location": lambda t: t.get(redirect("")),
        "status_300": lambda t: t.get(redirect(t.path, status=300)),
        "to_404": lambda t: t.get(redirect(t.route(reply(status="404 Not Found"), name="missing"))),
        "to_refused": lambda t: t.get(redirect(f"http://127.0.0.1:{t.closed_port()}{t.path}")),
        "with_close": lambda t: t.get((redirect(t.path, "Connection: close"), CLOSE)),
        "with_bad_gzip": lambda t: t.get(redirect(t.path, "Content-Encoding: gzip")),
        "truncated": lambda t: t.get((redirect(t.path)[:-2], CLOSE)),
        "not_allowed": lambda t: t.get(redirect(t.path, "Set-Cookie: a=1"), allow_redirects=False),
        "not_allowed_once": lambda t: [t.get(redirect(t.path), allow_redirects=is_on) for is_on in (False, True)],
        "of_head": lambda t: t.client.head(t.route(head(f"Location: {t.path}", "Content-Length: 0", status="302 A"))),
        "of_put": lambda t: t.client.put(t.route(redirect(t.path, status=301)), data="a"),
        "of_file": lambda t: t.post(redirect(t.path, status=307), data=io.BytesIO(b"abc")),
        "of_form": lambda t: t.post(redirect(t.path, status=307), data={"a": "b"}),
    },
)
add("redirect_loop", loop, is_slow=True)
add("redirect_limit", loop, FAST, lambda _: {"max_redirects": 2})
add("redirect_limit_zero", loop, FAST, lambda _: {"max_redirects": 0})


@case(HTTP)
def redirect_limit(t):
    for t.client.max_redirects in (2, 0):
        t.see(loop(t))


@case()
def redirect_caught(t):
    with t.get(redirect(t.path), catch_response=True) as response:
        response.failure(response.url.rpartition("/")[2])
    return response
