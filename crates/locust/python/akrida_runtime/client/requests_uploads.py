"""Encodes the `files` argument once for a call: a file can be read only once, and the boundary is random."""

from __future__ import annotations

import functools
from time import perf_counter
from typing import Any, Callable

from requests.models import RequestEncodingMixin

WATCHED = ("requests.models.RequestEncodingMixin._encode_files",)

stock_encode: Callable[[Any, Any], tuple[bytes, str]] = RequestEncodingMixin._encode_files


class Upload:
    """Takes the place of `files`, so that stock code gets the same body or error if it takes over the call."""

    def __init__(self, files: Any, data: Any) -> None:
        self.outcome: tuple[bytes, str] | Exception
        began = perf_counter()
        try:
            self.outcome = stock_encode(files, data or {})
        except Exception as error:
            self.outcome = error
        self.took_s = perf_counter() - began

    def unwrap(self) -> tuple[bytes, str]:
        """The body and its content type."""
        if isinstance(self.outcome, Exception):
            raise self.outcome
        return self.outcome


def install() -> None:
    @functools.wraps(stock_encode)
    def encode(files: Any, data: Any) -> tuple[bytes, str]:
        return files.unwrap() if type(files) is Upload else stock_encode(files, data)

    type.__setattr__(RequestEncodingMixin, "_encode_files", staticmethod(encode))
