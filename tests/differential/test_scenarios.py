"""Each scenario must look the same in Locust and in Akrida."""

import json

import pytest
from accepted import is_accepted
from observations import differences
from oracle import find_expected

from scenarios import CASES


def parameter(case):
    return pytest.param(case, id=case.id, marks=[] if case.is_quick else [pytest.mark.extended])


@pytest.mark.pooled
@pytest.mark.parametrize("case", [parameter(case) for case in CASES])
def test_same_as_locust(case, runs):
    akrida = runs.subject(case).result()

    def list_differences(locust):
        return [
            f"{key}\n    Locust: {json.dumps(expected)[:1000]}\n    Akrida: {json.dumps(actual)[:1000]}"
            for key, (expected, actual) in differences(locust, akrida).items()
            if not (runs.akrida and is_accepted(case, key, actual))
        ]

    if lines := list_differences(find_expected(lambda vote: runs.oracle(case, vote).result(), list_differences)):
        pytest.fail("\n".join([*lines, f"commands, logs and journals: {runs.directory / case.id}"]), pytrace=False)
