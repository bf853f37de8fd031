"""Sends the requests of `self.client` over connections in the parent process.

A request takes the fast path (`fast`), the transport path (stock code over `sockets`) or the stock path.
`docs/internals/locust-client.md` has the design.
"""

from __future__ import annotations

import logging
from typing import Any

from . import (
    fasthttp_fast,
    fasthttp_transport,
    hosts,
    link,
    pinned,
    requests_fast,
    requests_transport,
    shortcut,
    unanswered,
)


def install(configuration: dict[str, Any]) -> None:
    """Call it before the locustfile is loaded, so that the file's own patches can be told from stock code."""
    pinned.install(configuration["pinned"])
    descriptor, allowed = configuration["descriptor"], configuration["allowed"]
    if descriptor is None and allowed is None:
        unanswered.watch_stock_clients()
        return
    hosts.allow_only(allowed)
    link.link.open(descriptor)
    for transport_path, fast_path in ((requests_transport, requests_fast), (fasthttp_transport, fasthttp_fast)):
        try:
            transport_path.install()
            fast_path.install()
        except AttributeError as error:
            if allowed is not None:
                raise
            logging.warning("the native client does not fit the installed Locust, whose own client is used: %s", error)
    shortcut.watch_locust()
