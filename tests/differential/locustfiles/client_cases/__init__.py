"""Cases for `self.client` of HttpUser and FastHttpUser. pytest imports them, so no module imports Locust at its top."""

from . import (
    arguments,
    cookies,
    everyday,
    libraries,
    projects,
    redirects,
    replies,
    responses,
    sessions,
    statistics,
    tls_contexts,
    transports,
)
from .case import CASES

__all__ = [
    "CASES",
    "arguments",
    "cookies",
    "everyday",
    "libraries",
    "projects",
    "redirects",
    "replies",
    "responses",
    "sessions",
    "statistics",
    "tls_contexts",
    "transports",
]
