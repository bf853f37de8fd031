"""The hosts that `--allow-host` permits."""

from __future__ import annotations

allowed: frozenset[str] | None = None


def allow_only(hosts: list[str] | None) -> None:
    """Each is `HOST` or `HOST:PORT` as URLs have it: lower case, IPv6 addresses in brackets."""
    global allowed
    allowed = None if hosts is None else frozenset(hosts)


def refusal(host: str, port: int | None) -> str | None:
    """The text of the failure, if requests may not go there. Scenario files have the same."""
    name = host.lower().strip("[]")
    name = f"[{name}]" if ":" in name else name
    if allowed is None or name in allowed or f"{name}:{port}" in allowed:
        return None
    return f"host not allowed: {name}:{port}"
