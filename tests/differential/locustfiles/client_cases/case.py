"""The register of cases."""

from collections.abc import Callable
from typing import NamedTuple, Optional

BOTH, HTTP, FAST = ("http", "fast"), ("http",), ("fast",)


class Case(NamedTuple):
    client: str
    name: str
    # Takes a `Trial`. What it returns or raises is compared.
    action: Callable
    # Takes a `Trial`, and returns attributes of the user's class.
    settings: Optional[Callable]
    is_slow: bool

    @property
    def id(self):
        return f"{self.client}.{self.name}"


CASES = {}


def add(name, action, clients=BOTH, settings=None, is_slow=False):
    for client in clients:
        new = Case(client, name, action, settings, is_slow)
        assert new.id not in CASES, new.id
        CASES[new.id] = new


def add_all(prefix, actions, clients=BOTH, **options):
    for name, action in actions.items():
        add(f"{prefix}_{name}", action, clients, **options)


def case(clients=BOTH, **options):
    return lambda action: add(action.__name__, action, clients, **options)
