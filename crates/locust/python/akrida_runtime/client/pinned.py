"""Applies `--resolve` to the connections that Python opens itself."""

from __future__ import annotations

import socket
from typing import Any, Callable

import gevent.socket

from . import pools


def install(entries: list[tuple[str, int, list[str]]]) -> None:
    """Each entry is a host in lower case or `*`, a port, and its addresses. A later one replaces an earlier one."""
    if not entries:
        return
    table = {(host, str(port)): addresses for host, port, addresses in entries}
    for module in (socket, gevent.socket):
        vars(module).update(getaddrinfo=with_table(module.getaddrinfo, table))
    # Akrida's connections have the same table, so this patch is no reason to avoid them.
    pools.patches.remember()


def with_table(stock: Callable[..., list[Any]], table: dict[tuple[str, str], list[str]]) -> Callable[..., list[Any]]:
    def getaddrinfo(host: str | bytes | None, port: object, *arguments: Any, **options: Any) -> list[Any]:
        name = (host.decode("latin-1") if isinstance(host, bytes) else host or "").lower()
        addresses = name and (table.get((name, str(port))) or table.get(("*", str(port))))
        if not addresses:
            return stock(host, port, *arguments, **options)
        found: list[Any] = []
        for address in addresses:
            # An address of another family than the caller asks for is an error only if all are.
            try:
                found += stock(address, port, *arguments, **options)
            except socket.gaierror:
                if address is addresses[-1] and not found:
                    raise
        return found

    return getaddrinfo
