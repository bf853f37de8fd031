"""Reads and writes real cookie jars on the fast path. `http.cookiejar` decides each new case, once."""

from __future__ import annotations

import functools
import operator
import re
import time
import types
from http.cookiejar import Cookie, CookieJar, DefaultCookiePolicy
from typing import Any, Callable, NamedTuple

from requests.cookies import RequestsCookieJar, create_cookie

from .caches import ENTRIES_MAX, remember

JARS = (CookieJar, RequestsCookieJar)
SET_COOKIE = re.compile(r"\r\nset-cookie: *([^=;\r]*)(=?[^;\r]*)([^\r]*)", re.IGNORECASE)
PLAIN_VALUE = re.compile(r"=[\w.~+/=%:|-]*")
MAX_AGE = re.compile(r"; *max-age=([1-9]\d*)(?:;|$)", re.IGNORECASE)

cookie_of = functools.lru_cache(maxsize=ENTRIES_MAX)(create_cookie)
rules_of = operator.attrgetter("__class__", *vars(DefaultCookiePolicy()))
DEFAULT_RULES = rules_of(DefaultCookiePolicy())
scope_of = operator.attrgetter("domain", "path", "name", "secure", "version", "port", "domain_specified")


class Site(NamedTuple):
    """What decides on cookies besides the path."""

    # Gives the request object for a URL and a `Host` header, as the client passes it to its jar.
    make_request: Callable[[str, str | None], Any]
    origin: str
    host_header: str | None
    # requests sends from a copy of the jar, so expired cookies stay in it.
    copies_jar: bool


# By site and the scopes of all cookies: their paths other than "/", and by matching paths the positions of those sent.
selections: dict[tuple[Any, ...], tuple[list[str], dict[tuple[str, ...], list[int]]]] = {}
# By site, name and the text of the attributes: the fields of a cookie, and its Max-Age.
prototypes: dict[tuple[Site, str, str], tuple[dict[str, Any], int | None]] = {}


def has_default_policy(jar: Any) -> bool:
    return type(jar._policy) is DefaultCookiePolicy and rules_of(jar._policy) == DEFAULT_RULES


def cookies_in(jar: Any) -> list[Cookie]:
    return [cookie for paths in jar._cookies.values() for names in paths.values() for cookie in names.values()]


def copy_of(jar: Any) -> Any:
    """It shares the policy and the cookie objects."""
    copy = object.__new__(type(jar))
    domains = {domain: {path: dict(names) for path, names in paths.items()} for domain, paths in jar._cookies.items()}
    copy.__dict__ = {**jar.__dict__, "_cookies": domains}
    return copy


def merged(jar: Any, own: Any) -> Any:
    """A copy with the argument `cookies` of a request."""
    copy = copy_of(jar)
    for cookie in own if type(own) in JARS else [cookie_of(name, own[name]) for name in own]:
        copy._cookies.setdefault(cookie.domain, {}).setdefault(cookie.path, {})[cookie.name] = cookie
    return copy


def header_of(jar: Any, cookies: list[Cookie], site: Site, target: str) -> str | None:
    """The value of `Cookie`, which may be empty; None if stock code has to make it."""
    if not has_default_policy(jar):
        return None
    key = (site, *map(scope_of, cookies))
    known = selections.get(key)
    if known is None:
        if any(cookie.version or "%" in cookie.path for cookie in cookies):
            return None
        known = remember(selections, key, (list({cookie.path for cookie in cookies} - {"/", ""}), {}))
    paths, by_matches = known
    matches = tuple([target[: len(path) + 1] if target.startswith(path) else "" for path in paths]) if paths else ()
    positions = by_matches.get(matches)
    if positions is None:
        positions = by_matches[matches] = select(jar, cookies, site, target)
    now, pairs = time.time(), []
    for position in positions:
        cookie: Any = cookies[position]
        if cookie.expires is None or cookie.expires > now:
            pairs.append(cookie.name + "=" + cookie.value)
        elif not site.copies_jar:
            jar.clear_expired_cookies()
    header = "; ".join(pairs)
    return header if header.isascii() and header.isprintable() and "\\" not in header else None


def select(jar: Any, cookies: list[Cookie], site: Site, target: str) -> list[int]:
    probe: Any = CookieJar()
    for cookie in jar if site.copies_jar else cookies:
        probe.set_cookie(cookie)
    # Expiry is checked for each request.
    probe._policy._now = float("-inf")
    chosen = probe._cookies_for_request(site.make_request(site.origin + target, site.host_header))
    chosen.sort(key=lambda cookie: len(cookie.path), reverse=True)
    return [cookies.index(cookie) for cookie in chosen]


def store(jar: Any, site: Site, target: str, head: bytes) -> None:
    """Takes the cookies of a regular response."""
    lines, now = SET_COOKIE.findall(head.decode()), int(time.time())
    is_default, made = has_default_policy(jar), []
    for name, value, attributes in lines:
        fields, max_age_s = prototypes.get((site, name, attributes), (None, None))
        if fields is None or not is_default or not PLAIN_VALUE.fullmatch(value):
            break
        cookie = object.__new__(Cookie)
        cookie.__dict__ = {**fields, "value": value[1:]}
        if max_age_s is not None:
            cookie.expires = now + max_age_s
        elif cookie.expires is not None and cookie.expires <= now:
            break
        made.append(cookie)
    else:
        for cookie in made:
            jar._cookies.setdefault(cookie.domain, {}).setdefault(cookie.path, {})[cookie.name] = cookie
        return
    before = cookies_in(jar)
    extract(jar, site, target, lines)
    if is_default:
        learn(site, lines, [cookie for cookie in cookies_in(jar) if cookie not in before])


def extract(jar: Any, site: Site, target: str, lines: list[tuple[str, str, str]]) -> None:
    texts = ["".join(line) for line in lines]
    headers = types.SimpleNamespace(get_all=lambda name, default: texts if name == "Set-Cookie" else default)
    request = site.make_request(site.origin + target, site.host_header)
    jar.extract_cookies(types.SimpleNamespace(info=lambda: headers), request)


def learn(site: Site, lines: list[tuple[str, str, str]], added: list[Cookie]) -> None:
    names = [name for name, _, _ in lines]
    for name, value, attributes in lines:
        cookie = next((one for one in added if one.name == name and f"={one.value}" == value), None)
        max_age = MAX_AGE.search(attributes)
        is_age_known = attributes.lower().count("max-age") == bool(max_age)
        # Without a Path attribute, the path is that of the request.
        if cookie and cookie.path_specified and is_age_known and names.count(name) == 1:
            remember(prototypes, (site, name, attributes), (dict(vars(cookie)), int(max_age[1]) if max_age else None))
