"""How a request reaches listeners and statistics, and what its time includes."""

from unittest import mock

import requests

from .case import BOTH, HTTP, add, add_all, case
from .libraries import add_spies
from .server import head, redirect, reply

PAUSE_S = 0.02
# Timers may fire a little early.
PAUSE_MS = PAUSE_S * 1000 - 2

add_spies(
    BOTH,
    "locust.event.EventHook.fire",
    "locust.stats.RequestStats.log_request",
    "locust.stats.StatsEntry.log",
    "locust.stats.StatsEntry._log_response_time",
    "locust.User.context",
)


def timed(make_replies, pauses=1):
    def action(t):
        with t.get(*make_replies(t), catch_response=True) as response:
            pass
        return response.request_meta["response_time"] >= pauses * PAUSE_MS

    return action


def slow_redirect(t):
    return [(PAUSE_S, redirect(t.route((PAUSE_S, reply()), name="second")))]


add_all(
    "time_includes",
    {
        "head": timed(lambda _: [(PAUSE_S, reply())]),
        "body": timed(lambda _: [(head("Content-Length: 2"), PAUSE_S, b"ok")]),
        "error_status": timed(lambda _: [(PAUSE_S, reply(status="500 Oops"))]),
        "redirect": timed(slow_redirect, pauses=2),
    },
)
add("elapsed_includes_wait", lambda t: t.get((PAUSE_S, reply())).elapsed.total_seconds() * 1000 >= PAUSE_MS)


@case()
def stats_of_an_entry(t):
    entry = t.environment.stats.get(t.prefix + "own", "GET")
    before, times = entry.total_response_time, []
    for _ in range(3):
        with t.get(name=t.prefix + "own", catch_response=True) as response:
            pass
        times.append(response.request_meta["response_time"])
    return [
        abs(entry.total_response_time - before - sum(times)) < 1e-6,
        entry.min_response_time <= min(times) <= max(times) <= entry.max_response_time,
        sum(entry.num_reqs_per_sec.values()),
        entry.last_request_timestamp >= response.request_meta["start_time"],
        t.environment.stats.total.last_request_timestamp >= response.request_meta["start_time"],
    ]


@case()
def stats_method_replaced(t):
    stats = t.environment.stats
    log = stats.log_request
    t.get()
    with mock.patch.object(stats, "log_request", lambda method, name, *rest: log(method, name + "2", *rest)):
        t.get()
        t.get()


@case()
def user_context_assigned(t):
    t.get()
    with mock.patch.object(t.user, "context", lambda: t.see("is called") or {"a": 1}):
        t.get()


def with_late_listener(send):
    def action(t):
        def listener(**arguments):
            t.see(arguments)

        t.get()
        send(t, lambda *_: t.environment.events.request.add_listener(listener) and ())
        t.environment.events.request.remove_listener(listener)

    return action


def listen_in_block(t, listen):
    with t.get(catch_response=True):
        listen()


add("listener_added_in_block", with_late_listener(listen_in_block))
add("listener_added_in_flight", with_late_listener(lambda t, listen: t.get((listen, reply()))))


@case(HTTP)
def catch_error_assigned(t):
    with t.get(catch_response=True) as response:
        response.error = requests.RequestException("on purpose")
