"""What may differ from Locust, and what is not compared, each with its reason."""

import re
from typing import NamedTuple

ANY = object()


class Accepted(NamedTuple):
    """`cases` and `key` are regular expressions for the whole of a test's id and of an observation's name."""

    cases: str
    key: str
    reason: str
    # What Akrida must show instead, if that is always the same.
    value: object = ANY


ACCEPTED = [
    Accepted(r"json_output-.*", r"stdout beside JSON", "with --json, standard output is nothing but JSON", []),
]

_LOOP = "the endless loop of a greenlet that the runner starts itself; its effects are compared"
_TRANSPORT = "part of Locust's transport, which Akrida replaces; messages are compared"
NOT_CALLED = {
    **{f"{role}: runner.monitor_cpu_and_memory()": _LOOP for role in ("local", "master", "worker")},
    **{f"{role}: runner.shape_worker()": _LOOP for role in ("local", "master", "worker")},
    **{f"master: runner.{name}()": _LOOP for name in ("client_listener", "heartbeat_worker")},
    **{f"worker: runner.{name}()": _LOOP for name in ("worker", "heartbeat", "heartbeat_timeout_checker")},
    **{f"worker: runner.{name}()": _LOOP for name in ("stats_reporter", "logs_reporter")},
    **{f"{role}: runner.reset_connection()": _TRANSPORT for role in ("master", "worker")},
    "worker: runner.connect_to_master()": _TRANSPORT,
    "worker: runner.start_shape()": "fails in Locust: a worker cannot start a test",
}


def is_accepted(case, key, value):
    return any(
        re.fullmatch(entry.cases, case.id) and re.fullmatch(entry.key, key) and entry.value in (ANY, value)
        for entry in ACCEPTED
    )
