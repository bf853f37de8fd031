"""Each scenario must look the same in Locust and in Akrida."""

import json

import pytest
from accepted import is_accepted
from observations import differences

from scenarios import CASES


def parameter(case):
    return pytest.param(case, id=case.id, marks=[] if case.is_quick else [pytest.mark.extended])


@pytest.mark.pooled
@pytest.mark.parametrize("case", [parameter(case) for case in CASES])
def test_same_as_locust(case, runs):
    locust, akrida = runs.oracle(case).result(), runs.subject(case).result()
    logs = f"commands, logs and journals: {runs.directory / case.id}"

    failures = {key: value for key, value in locust.items() if key.endswith("script failed")}
    assert not failures, f"the scenario fails in Locust itself; {logs}"
    assert any(case.scenario.evidence in key for key in locust), f"the scenario observed nothing; {logs}"

    lines = [
        f"{key}\n    Locust: {json.dumps(expected)[:1000]}\n    Akrida: {json.dumps(actual)[:1000]}"
        for key, (expected, actual) in differences(locust, akrida).items()
        if not (runs.akrida and is_accepted(case, key, actual))
    ]
    if lines:
        pytest.fail("\n".join([*lines, logs]), pytrace=False)
