"""Keeps the faults of Locust itself out of the results. Nothing here may be given a run of Akrida."""

from __future__ import annotations

import warnings
from collections.abc import Callable
from typing import Any, TypeVar

from observations import ABSENT

# A run that fails so often is a broken scenario, and must not pass unnoticed.
ATTEMPTS_MAX = 3

Result = TypeVar("Result")
Observed = dict[str, Any]


def warn_of_fault(fault: object) -> None:
    warnings.warn(f"a run of Locust is repeated: {fault}", stacklevel=2)


def retry(run: Callable[[int], Result]) -> Result:
    """For runs that hang or crash. `run` gets the number of the attempt, from 1."""
    for attempt in range(1, ATTEMPTS_MAX):
        try:
            return run(attempt)
        except Exception as error:
            warn_of_fault(repr(error))
    return run(ATTEMPTS_MAX)


def find_expected(observe: Callable[[int], Observed], is_disputed: Callable[[Observed], object]) -> Observed:
    """For runs that end with an unusual result: a disputed one is outvoted where two further runs agree.

    `observe` gets the number of the vote, from 1. To match one of Locust's results is not enough.
    """
    first = observe(1)
    if not is_disputed(first) or (second := observe(2)) == first:
        return first
    warn_of_fault("two runs have different results")
    third = observe(3)
    agreed = {
        key: second.get(key, ABSENT) for key in {*first, *second} if second.get(key, ABSENT) == third.get(key, ABSENT)
    }
    return {key: value for key, value in (first | agreed).items() if value is not ABSENT}
