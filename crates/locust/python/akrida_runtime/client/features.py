"""The parts of the fast path. `self_check` turns off those that the installed libraries contradict."""

from __future__ import annotations

import geventhttpclient
import locust
import requests
import urllib3

DIFFERS = "the installed libraries behave differently"


class Features:
    """Those of one client."""

    def __init__(self, user_class: str) -> None:
        self.user_class = user_class
        # Set if not even stock code works on Akrida's connections.
        self.unfit_reason: str | None = None
        self.templates = self.redirects = self.streams = self.uploads = self.errors = False
        self.preparation = self.hops = self.sessions = self.recording = False

    def offer(self, *names: str) -> None:
        vars(self).update(dict.fromkeys(names, True))

    def give_up(self, difference: str) -> None:
        vars(self).update(vars(Features(self.user_class)), unfit_reason=DIFFERS)
        warn(self.user_class, f"{self.user_class} uses Locust's own client", difference)


of_requests, of_fasthttp = Features("HttpUser"), Features("FastHttpUser")
# The class that each concerns, and what was turned off. They are logged once Locust has set its log up.
warnings: list[tuple[str, str]] = []


def warn(user_class: str, consequence: str, difference: str) -> None:
    versions = ", ".join(f"{one.__name__} {one.__version__}" for one in (locust, requests, urllib3, geventhttpclient))
    warnings.append((user_class, f"{consequence}, which costs CPU: {DIFFERS} ({difference}; {versions})"))


def list_warnings(user_classes: list[type]) -> list[str]:
    used = {base.__name__ for one in user_classes for base in one.__mro__}
    return [text for user_class, text in warnings if user_class in used]
