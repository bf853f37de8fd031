"""A child that the locustfile forks inherits all greenlets and sockets. It must not act for its parent."""

from __future__ import annotations

import functools
import logging
import os
import sys
from typing import Any

from gevent import monkey
from gevent.event import Event

PROCESS_ID = os.getpid()


def is_forked() -> bool:
    return os.getpid() != PROCESS_ID


def block_if_forked() -> None:
    """For a greenlet that reads the messages of the parent. An exception could end the child."""
    if is_forked():
        Event().wait()


def end_children_with_this_process() -> None:
    """`multiprocessing` ends its children in an exit handler, but this process may be killed when it is not needed."""

    def in_child() -> None:
        if util := sys.modules.get("multiprocessing.util"):
            util.register_after_fork(util, exit_with_parent)

    os.register_at_fork(after_in_child=in_child)


def exit_with_parent(_: object) -> None:
    sentinel = sys.modules["multiprocessing"].parent_process().sentinel

    def wait() -> None:
        os.read(sentinel, 1)
        os._exit(1)

    monkey.get_original("_thread", "start_new_thread")(wait, ())


def warn_of_requests_in_children(environment: Any) -> None:
    os.register_at_fork(after_in_child=lambda: environment.events.request.add_listener(lambda **_: warn_of_requests()))


@functools.lru_cache(maxsize=None)
def warn_of_requests() -> None:
    logging.warning(
        "a process that the locustfile has forked sends requests, which are in no report; "
        "it has a copy of each user, unless it is started with subprocess or the method 'spawn'"
    )
