"""A child that the locustfile forks inherits all greenlets and sockets. It must not act for its parent."""

from __future__ import annotations

import functools
import logging
import os
from typing import Any

from gevent.event import Event

PROCESS_ID = os.getpid()


def is_forked() -> bool:
    return os.getpid() != PROCESS_ID


def block_if_forked() -> None:
    """For a greenlet that reads the messages of the parent. An exception could end the child."""
    if is_forked():
        Event().wait()


def warn_of_requests_in_children(environment: Any) -> None:
    os.register_at_fork(after_in_child=lambda: environment.events.request.add_listener(lambda **_: warn_of_requests()))


@functools.cache
def warn_of_requests() -> None:
    logging.warning(
        "a process that the locustfile has forked sends requests, which are in no report; "
        "it has a copy of each user, unless it is started with subprocess or the method 'spawn'"
    )
