"""A target whose endpoints can be made worse, and runs against it."""

import json
import random
import time

from broken_target import Target, answer, refuse
from clusters import GRACEFUL
from outputs import assert_complete
from runs import OneProcess

# Both are far more than a busy machine adds, and a planted change is larger still.
LATENCY_S = 0.2
TOLERANT = ("--tolerance", "50%")

LENIENT = {"degraded_lag": "60s", "invalid_lag": "60s", "invalid_lost_arrivals": "50%"}


def after(seconds, then=answer):
    def route(reply):
        time.sleep(seconds * random.uniform(0.9, 1.1))
        then(reply)

    return route


def events(gap_s):
    def route(reply):
        reply.begin()
        for pause_s in (LATENCY_S, gap_s, gap_s):
            time.sleep(pause_s)
            reply.write(b"data: word\n\n")
        reply.end()

    return route


HEALTHY, SLOW, FAILING = after(LATENCY_S), after(4 * LATENCY_S), after(LATENCY_S, refuse)


class Shop(Target):
    """`routes` says how to answer, by the last segment of the path. A test may change it."""

    def __init__(self, **routes):
        self.routes = {"chat": events(LATENCY_S), **routes}
        super().__init__(lambda name, age_s: self.routes.get(name, HEALTHY))


def arrivals(rate, seconds):
    return {"arrival_rate": f"{rate}/s", "for": f"{seconds}s"}


# A SLOW target still has arrivals of the burst to serve when the warm-up ends. A HEALTHY one has none.
BURST_IN_WARM_UP = {
    "arrival_rate": [{"rate": "160/s", "for": "1s"}, {"rate": "5/s", "for": "6s"}],
    "max_users": 24,
    "warm_up": "3s",
}


def single(*steps, load=None, **top):
    """The text of a scenario with one task."""
    users = {"U": {"tasks": {"t": steps or [{"get": "/pay"}]}}}
    return json.dumps({"validity": LENIENT, "load": load or arrivals(40, 3), "users": users, **top})


def scenario(home="/home", pause="10ms", trend="items", values="100, 110", load=None, **top):
    """The text of a scenario with a request, a transaction, a stream and a trend."""
    tasks = {
        "look": [{"get": home}, {"record": {trend: f"{{{{ random_int({values}) }}}}"}}],
        "pay": [{"get": "/pay"}],
        "buy": [{"group": "checkout", "steps": [{"get": "/cart"}, {"wait": pause}]}],
        "ask": [{"get": "/events/chat", "stream": "sse"}],
    }
    return single(load=load or arrivals(80, 4), metrics={trend: "trend"}, users={"U": {"tasks": tasks}}, **top)


# Routes of the shop, and arguments of `scenario`.
VARIANTS = {
    "base": ({}, {}),
    "same": ({}, {}),
    "slow-request": ({"pay": SLOW}, {}),
    "slow-transaction": ({}, {"pause": "600ms"}),
    "slow-stream": ({"chat": events(4 * LATENCY_S)}, {}),
    "higher-trend": ({}, {"values": "400, 440"}),
    "higher-trend-again": ({}, {"values": "400, 440"}),
    "negative-trend": ({}, {"values": "-440, -400"}),
    "failing": ({"pay": FAILING}, {}),
    "renamed-request": ({}, {"home": "/start"}),
    "renamed-trend": ({}, {"trend": "articles"}),
    "more-load": ({}, {"load": arrivals(100, 4)}),
    "short": ({}, {"load": arrivals(80, 1)}),
    "invalid": ({}, {"validity": {"degraded_lag": "1us", "invalid_lag": "1us"}}),
}

LOCUSTFILE = """
from locust import HttpUser

class U(HttpUser):
    tasks = [lambda user: user.client.get("/pay")]
"""


class OnCluster(OneProcess):
    def __init__(self, cluster):
        self.masters = ",".join(cluster.web_addresses())

    def command(self):
        return ["run", "--masters", self.masters]


def run(directory, target, text, *arguments, cluster=None, **options):
    """Returns the summary, after checking that all reports agree with it."""
    directory.mkdir(exist_ok=True)
    place = OnCluster(cluster) if cluster else OneProcess()
    summary = place.run(directory, target, text, *GRACEFUL, "--markdown", "report.md", *arguments, **options)
    assert_complete(summary, directory)
    return summary
