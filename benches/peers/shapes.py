"""What everyday locustfiles do. CLIENT names the user class, CASE the shape, and COUNTS a file for its figures."""

import os
import struct
from typing import Any, Callable

import gevent
import geventhttpclient
import locust
import requests
import urllib3
from requests.adapters import HTTPAdapter

CASE = os.environ["CASE"]
LARGE = b"x" * 1_100_000


def sign(request: Any) -> Any:
    request.headers["Authorization"] = "Bearer abc"
    return request


def post_file(client: Any) -> None:
    with open(__file__, "rb") as file:
        client.post("/", data=file)


def instrument(owner: Any, name: str) -> None:
    stock = getattr(owner, name)
    setattr(owner, name, lambda *arguments, **options: stock(*arguments, **options))


SETUPS: dict[str, Callable[[Any], object]] = {
    "auth": lambda client: setattr(client, "auth", sign),
    "hook": lambda client: client.hooks["response"].append(lambda response, **_: response.raise_for_status()),
    "headers": lambda client: setattr(client, "headers", {"Authorization": "Bearer abc"}),
    "adapter": lambda client: client.mount(
        "http://", HTTPAdapter(pool_maxsize=50, max_retries=urllib3.Retry(3, status_forcelist=[502]))
    ),
}
TASKS: dict[str, Callable[[Any], object]] = {
    "files": lambda client: client.post("/", files={"photo": ("a.jpg", LARGE[:2000])}),
    "open-file": post_file,
    "cookies": lambda client: client.get("/", cookies={"session": "abc"}),
    "chain": lambda client: client.get("/chain"),
    "upload": lambda client: client.post("/", data=LARGE),
    "new-upload": lambda client: client.post("/", data=LARGE + b"x"),
    "lines": lambda client: list(client.get("/events", stream=True).iter_lines()),
    "pieces": lambda client: list(client.get("/large", stream=True).iter_content(8192)),
    "500": lambda client: client.get("/broken"),
}
visit: Callable[[Any], object] = TASKS.get(CASE, lambda client: client.get("/"))

if CASE == "instrumented":
    instrument(requests.Session, "send")
    instrument(geventhttpclient.HTTPClient, "request")
if CASE == "urllib3":
    instrument(urllib3.HTTPConnectionPool, "urlopen")


def write_counts(environment: Any) -> None:
    file = os.open(os.environ["COUNTS"], os.O_WRONLY)
    while True:
        os.pwrite(file, struct.pack("QQ", environment.stats.num_requests, environment.stats.num_failures), 0)
        gevent.sleep(0.02)


locust.events.test_start.add_listener(lambda environment, **_: gevent.spawn(write_counts, environment))

if CASE == "pytest":

    def test_page(session: Any) -> None:
        session.get("/")

else:

    class Visitor(getattr(locust, os.environ["CLIENT"])):  # type: ignore[misc]
        def on_start(self) -> None:
            if CASE in SETUPS:
                SETUPS[CASE](self.client)

        @locust.task
        def run_case(self) -> None:
            visit(self.client)
