"""What the client counts besides Locust's statistics. The recorder reports it."""

from __future__ import annotations

from collections import Counter
from typing import Any


class Tally:
    __slots__ = (
        "exchanges",
        "fast",
        "generator_errors",
        "interrupted",
        "is_used",
        "lags_us",
        "listeners",
        "paths",
        "record",
    )

    def __init__(self) -> None:
        # Whether this process has sent anything with `self.client`.
        self.is_used = False
        # The listeners of `request` if the file has none, and the function that they record a success with.
        self.listeners: list[Any] | None = None
        self.record: Any = None
        self.clear()

    def clear(self) -> None:
        self.exchanges = self.interrupted = self.fast = 0
        # Requests by the path that they took instead of the fast one, and the reason.
        self.paths: Counter[tuple[str, str]] = Counter()
        self.generator_errors: Counter[str] = Counter()
        # How long each operation waited for Python, before it was sent and after its reply had come.
        self.lags_us: list[int] = []


tally = Tally()
