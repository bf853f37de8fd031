"""Raises notices about the run. Their codes are those of the table in `akrida-notice`."""

from __future__ import annotations

from collections import Counter
from typing import Any, Callable

import gevent

from .forks import is_forked

# One more than the parent keeps apart, which counts the last one as all others.
TEXTS_PER_CODE_MAX = 17
FLUSH_AFTER_S = 1.0


class Notices:
    def __init__(self) -> None:
        self.send: Callable[[dict[str, Any]], None] | None = None
        self.texts: dict[str, list[str]] = {}
        self.unsent: Counter[tuple[str, str]] = Counter()
        self.timer: Any = None

    def connect(self, send: Callable[[dict[str, Any]], None]) -> None:
        self.send = send
        self.flush()

    def begin_run(self) -> None:
        self.flush()
        self.texts.clear()

    def warn(self, code: str, text: str) -> None:
        """For a fact about the run, which counts once however often it is found."""
        if text not in self.texts.get(code, ()):
            self.count(code, text)

    def count(self, code: str, text: str, times: int = 1) -> None:
        """For something that may happen with every request. Only the first occurrence is sent at once."""
        if is_forked():
            return
        texts = self.texts.setdefault(code, [])
        is_new = text not in texts and len(texts) < TEXTS_PER_CODE_MAX
        if is_new:
            texts.append(text)
        self.unsent[code, text if text in texts else texts[-1]] += times
        if is_new:
            self.flush()
        elif not self.timer:
            self.timer = gevent.spawn_later(FLUSH_AFTER_S, self.flush)

    def flush(self) -> None:
        while self.send and self.unsent and not is_forked():
            code, text = key = next(iter(self.unsent))
            self.send({"code": code, "subject": None, "text": text, "count": self.unsent.pop(key)})


notices = Notices()
