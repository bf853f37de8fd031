"""Sends the requests of `self.client` over connections in the parent process.

A request takes the fast path (`fast`), the transport path (stock code over `sockets`) or the stock path.
`docs/internals/locust-client.md` has the design.
"""

from __future__ import annotations

import importlib
from typing import Any

from . import (
    features,
    hosts,
    link,
    pinned,
    self_check,
    shortcut,
    stock_path,
    tls_contexts,
    unanswered,
    uncounted,
    waits,
)


def install(configuration: dict[str, Any]) -> None:
    """Call it before the locustfile is loaded, so that the file's own patches can be told from stock code."""
    pinned.install(configuration["pinned"])
    descriptor, allowed = configuration["descriptor"], configuration["allowed"]
    uncounted.watch_blocks()
    if descriptor is not None or allowed is not None:
        install_native(descriptor, allowed)
    unanswered.watch_stock_clients()


def install_native(descriptor: int | None, allowed: Any) -> None:
    link.link.open(descriptor)
    tls_contexts.install()
    stock_path.install()
    for library, switches in (("requests", features.of_requests), ("fasthttp", features.of_fasthttp)):
        switches.warn_on_first_use()
        try:
            for path in ("transport", "fast"):
                importlib.import_module(f"{__name__}.{library}_{path}").install()
            shortcut.watch_locust()
            if link.link.hub is not None:
                self_check.run(switches)
        except Exception as error:
            if allowed is not None:
                raise
            switches.give_up(repr(error))
    waits.install()
    hosts.allow_only(allowed)
