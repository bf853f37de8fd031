"""Akrida's extensions for locustfiles.

Akrida provides this module to the locustfiles that it runs. An installed copy serves editors and type checkers.
"""

from __future__ import annotations

import importlib
import os
import sys
from typing import Any, Literal

__all__ = ["Feeder", "data"]

# By this name Akrida tells an installed copy from a module of the user's that is called `akrida`, too.
_PROVIDED_BY_AKRIDA = True

_rows: Any = importlib.import_module("akrida_runtime.rows") if "akrida_runtime" in sys.modules else None


class Feeder:
    """The rows of a data file. `data` makes one."""

    def __init__(self, name: str) -> None:
        self._name = name

    def next(self) -> dict[str, Any]:
        """Draws a row for the current user: its values by column. With `per="user"` a user always gets the same one.

        If no row is left, the user ends and this does not return.
        """
        if _rows is None:
            raise RuntimeError("akrida.data() has rows only when Akrida runs the locustfile")
        row: dict[str, Any] = _rows.draw(self._name)
        return row

    def __repr__(self) -> str:
        return f"<akrida.Feeder {self._name!r}>"


def data(
    file: str | os.PathLike[str],
    *,
    pick: Literal["random", "round_robin", "unique"] = "random",
    per: Literal["iteration", "user"] = "iteration",
    on_exhausted: Literal["stop_user", "stop_run", "recycle"] | None = None,
    format: Literal["csv", "json", "jsonl"] | None = None,
    delimiter: str | None = None,
    header_line: int | None = None,
    encoding: str | None = None,
) -> Feeder:
    """Names a data file, at module level. A relative name is found in the directory of the calling module.

    The arguments are the keys of a feeder in a scenario file. With `pick="unique"` no two users get the same row, in
    whatever process or on whatever worker they run.
    """
    if _rows is None:
        return Feeder(os.fspath(file))
    options = {
        "pick": pick,
        "per": per,
        "on_exhausted": on_exhausted,
        "format": format,
        "delimiter": delimiter,
        "header_line": header_line,
        "encoding": encoding,
    }
    return Feeder(_rows.declare(os.fspath(file), options, sys._getframe(1)))
