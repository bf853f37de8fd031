"""What is behind `akrida.data()`. The parent process reads the files and decides who gets which row."""

from __future__ import annotations

import itertools
import os
import weakref
from collections import Counter
from time import monotonic
from types import FrameType
from typing import Any, NoReturn

import gevent
from gevent.event import AsyncResult

from .channel import Channel
from .ledger import find_call_site, note_out_of_rows, note_row_wait
from .user_state import Phase, find_state

# For the outline. `DataFile` in Rust describes the keys.
declared: list[dict[str, Any]] = []


def declare(file: str, options: dict[str, Any], caller: FrameType) -> str:
    """Returns the name of the feeder. It must not depend on directories, which differ on workers."""
    module = os.path.abspath(caller.f_code.co_filename)
    path = os.path.abspath(os.path.join(os.path.dirname(module), file))
    options = {key: value for key, value in options.items() if value is not None}
    namesakes = [one for one in declared if os.path.basename(one["path"]) == os.path.basename(path)]
    # A module may be loaded twice, and two feeders would hand out each row twice.
    same = next((one for one in namesakes if (one["path"], one["options"]) == (path, options)), None)
    if same is not None:
        return str(same["name"])
    name = os.path.basename(path) + (f" ({len(namesakes) + 1})" if namesakes else "")
    place = f"{os.path.relpath(module)}:{caller.f_lineno}"
    declared.append({"name": name, "file": os.path.relpath(path), "path": path, "options": options, "place": place})
    return name


def draw(feeder: str) -> dict[str, Any]:
    if Rows.current is None:
        raise unavailable(feeder)
    return Rows.current.draw(feeder)


def unavailable(feeder: str) -> RuntimeError:
    return RuntimeError(
        f"no row of {feeder} can be drawn here: call akrida.data() at module level, and next() in on_start or in a task"
    )


class Rows:
    """The rows of one run. A user holds its row until it draws the next one or ends."""

    current: Rows | None = None

    def __init__(self, link: Channel, runner: Any) -> None:
        self.link, self.runner = link, runner
        self.ids = itertools.count()
        self.answers: dict[int, Any] = {}
        # By the greenlet of their user.
        self.holders: dict[Any, int] = {}
        self.out_of_rows: weakref.WeakSet[Any] = weakref.WeakSet()
        # Users that have ended for lack of a row, by class.
        self.ended: Counter[str] = Counter()
        Rows.current = self

    def draw(self, feeder: str) -> dict[str, Any]:
        owner = gevent.getcurrent()
        while owner is not None and owner not in self.runner.user_greenlets:
            parent = getattr(owner, "spawning_greenlet", None)
            owner = parent and parent()
        if owner is None:
            raise unavailable(feeder)
        if owner not in self.holders:
            self.holders[owner] = next(self.ids)
            user_class = type(owner.args[0]).__name__
            owner.rawlink(lambda ended: self.release(ended, user_class))
        number, began = next(self.ids), monotonic()
        self.answers[number] = pending = AsyncResult()
        try:
            user = {"holder": self.holders[owner], "site": find_call_site(owner)}
            self.link.emit("draw", {"id": number, "feeder": feeder, **user})
            answer = pending.get()
        finally:
            del self.answers[number]
            note_row_wait(owner, feeder, monotonic() - began)
        if "row" in answer:
            row: dict[str, Any] = answer["row"]
            return row
        if answer["reason"] == "unknown_feeder":
            raise unavailable(feeder)
        self.end_user(owner, is_gone=answer["reason"] == "too_many_users")

    def end_user(self, owner: Any, is_gone: bool) -> NoReturn:
        """Not by StopUser, which `except Exception` catches, and which Locust logs as an error in `on_start`."""
        self.out_of_rows.add(owner)
        note_out_of_rows(owner, is_gone)
        if not owner.dead and find_state(owner).phase is Phase.STARTING:
            # Its on_stop would miss what on_start has not set.
            owner.args[0].on_stop = lambda: None
        if owner is not gevent.getcurrent():
            owner.kill(block=False)
        raise gevent.GreenletExit

    def release(self, owner: Any, user_class: str) -> None:
        self.ended[user_class] += owner in self.out_of_rows
        self.link.emit("release", self.holders.pop(owner))

    def take_answer(self, answer: dict[str, Any]) -> None:
        # Its greenlet may have been killed.
        if answer["id"] in self.answers:
            self.answers[answer["id"]].set(answer)

    def close(self) -> None:
        if Rows.current is self:
            Rows.current = None
        for pending in self.answers.values():
            pending.set({"reason": "exhausted"})


def count_out_of_rows() -> Counter[str]:
    """The users of each class that have ended for lack of a row. They keep their places in a ramp."""
    return Rows.current.ended if isinstance(Rows.current, Rows) else Counter()
