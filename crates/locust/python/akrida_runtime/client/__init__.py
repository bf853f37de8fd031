"""Sends the requests of `self.client` over connections in the parent process.

A request takes the fast path (`fast`), the transport path (stock code over `sockets`) or the stock path.
`docs/internals/locust-client.md` has the design.
"""

from __future__ import annotations

from typing import Any

from . import (
    fasthttp_fast,
    fasthttp_transport,
    features,
    hosts,
    link,
    pinned,
    requests_fast,
    requests_transport,
    self_check,
    shortcut,
    unanswered,
    waits,
)


def install(configuration: dict[str, Any]) -> None:
    """Call it before the locustfile is loaded, so that the file's own patches can be told from stock code."""
    pinned.install(configuration["pinned"])
    descriptor, allowed = configuration["descriptor"], configuration["allowed"]
    if descriptor is None and allowed is None:
        unanswered.watch_stock_clients()
        return
    link.link.open(descriptor)
    for transport_path, fast_path in ((requests_transport, requests_fast), (fasthttp_transport, fasthttp_fast)):
        try:
            transport_path.install()
            fast_path.install()
        except AttributeError as error:
            if allowed is not None:
                raise
            features.warnings.append(f"the native client does not fit the installed Locust, whose own is used: {error}")
    shortcut.watch_locust()
    waits.install()
    for switches in (features.of_requests, features.of_fasthttp):
        if link.link.hub is not None and switches.templates:
            self_check.run(switches)
    hosts.allow_only(allowed)
