"""The parts of the fast path. `self_check` turns off those that the installed libraries contradict."""

from __future__ import annotations

from typing import Any, Callable

import geventhttpclient
import locust
import requests
import urllib3
from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession

from ..notices import notices
from ..patching import wrap

DIFFERS = "the installed libraries behave differently"


class Features:
    """Those of one client."""

    def __init__(self, user_class: str, session_class: type) -> None:
        self.user_class, self.session_class = user_class, session_class
        # What was turned off, and why.
        self.warnings: list[tuple[str, str]] = []
        # Set if not even stock code works on Akrida's connections.
        self.unfit_reason: str | None = None
        self.templates = self.redirects = self.streams = self.uploads = self.errors = False
        self.preparation = self.hops = self.sessions = self.recording = False

    def offer(self, *names: str) -> None:
        vars(self).update(dict.fromkeys(names, True))

    def give_up(self, difference: str) -> None:
        vars(self).update(vars(Features(self.user_class, self.session_class)), unfit_reason=DIFFERS)
        self.warn(f"{self.user_class} uses Locust's own client", difference)

    def warn(self, consequence: str, difference: str) -> None:
        self.warnings.append((consequence, difference))

    def warn_on_first_use(self) -> None:
        """Most files use only one client. Call it before the fast path is installed, or it counts as a patch."""

        def construct(original: Callable[..., None], *arguments: Any, **keywords: Any) -> None:
            while self.warnings:
                report_difference(*self.warnings.pop(0))
            original(*arguments, **keywords)

        wrap(self.session_class, "__init__", construct)


of_requests, of_fasthttp = Features("HttpUser", HttpSession), Features("FastHttpUser", FastHttpSession)


def report_difference(consequence: str, difference: str) -> None:
    versions = ", ".join(f"{one.__name__} {one.__version__}" for one in (locust, requests, urllib3, geventhttpclient))
    notices.warn("fast_path_disabled", f"{consequence}, which costs CPU: {DIFFERS} ({difference}; {versions})")
