"""What the client counts besides Locust's statistics. The recorder reports it."""

from __future__ import annotations

import contextlib
from collections import Counter
from typing import Any

SILENT_BODY_S = 5


class Tally:
    __slots__ = (
        "cancelled",
        "exchanges",
        "fast",
        "generator_errors",
        "has_silent_body",
        "interrupted",
        "is_paired",
        "is_used",
        "lags_us",
        "listeners",
        "not_200",
        "paths",
        "pool_waits_us",
        "record",
        "response_kinds",
        "startup_ends",
        "unanswered_us",
        "uncounted",
    )

    def __init__(self) -> None:
        # Whether this process has sent anything with `self.client`.
        self.is_used = False
        self.is_paired = False
        # Whether a timeout or a stop has ended the wait for a streamed body that had stalled.
        self.has_silent_body = False
        # The listeners of `request` if the file has none, and the function that they record a request with.
        self.listeners: list[Any] | None = None
        self.record: Any = None
        # Lag counts after this time of `perf_counter`.
        self.startup_ends = 0.0
        self.clear()

    def clear(self) -> None:
        self.exchanges = self.interrupted = self.fast = self.not_200 = 0
        # Requests by the path that they took instead of the fast one, and the reason.
        self.paths: Counter[tuple[str, str]] = Counter()
        self.generator_errors: Counter[str] = Counter()
        # How long each operation waited for Python, before it was sent and after its reply had come.
        self.lags_us: list[int] = []
        self.pool_waits_us: list[int] = []
        # The ages of interrupted requests, by name and method.
        self.unanswered_us: dict[tuple[str, str], list[int]] = {}
        # Those of them that the file's own code has given up.
        self.cancelled: Counter[tuple[str, str]] = Counter()
        # Calls that Locust has not logged, by name and method.
        self.uncounted: Counter[tuple[object, object]] = Counter()
        # In a paired run: by name, method, status, whether it is HTML, and whether a redirect has led to it.
        self.response_kinds: Counter[tuple[str, str, int, bool, bool]] = Counter()

    def count_response(self, method: object, name: object, response: Any) -> None:
        # A file's own client may report any object.
        with contextlib.suppress(Exception):
            if 0 < (status := int(response.status_code)) < 1000:
                is_html = (response.headers.get("content-type") or "").lower().startswith("text/html")
                self.response_kinds[
                    str(name), str(method), status, is_html, bool(getattr(response, "history", ()))
                ] += 1

    def count_interrupted(self, kill: BaseException) -> None:
        """Counts once, however many layers the exception passes."""
        self.interrupted += "akrida_is_counted" not in vars(kill)
        vars(kill)["akrida_is_counted"] = True


tally = Tally()
