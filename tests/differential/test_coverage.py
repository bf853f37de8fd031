"""Every event, and every public attribute and method of the installed Locust's environment and runners, is compared."""

import json
import subprocess

import pytest
from accepted import NOT_CALLED
from execution import HERE, VIRTUAL_ENVIRONMENTS

from scenarios import CASES

COVERING = ("lifecycle", "attributes", "methods", "restart", "messages", "web")


@pytest.mark.pooled
@pytest.mark.parametrize("version", ["newest", pytest.param("oldest", marks=pytest.mark.extended)])
def test_public_interface_is_covered(version, runs):
    python = VIRTUAL_ENVIRONMENTS[version] / "bin/python"
    interface = json.loads(subprocess.check_output([python, HERE / "interface.py"], timeout=300))
    assert "test_start" in interface["events"] and "runner.quit()" in interface["worker"]

    cases = [
        c for c in CASES if c.version == version and c.scenario.name in COVERING and c.mode in ("alone", "workers")
    ]
    cases = [case for case in cases if case.is_quick or version == "oldest"]
    # What is observed at several moments has keys such as `local: runner.state at init`.
    observed = {key.split(" at ")[0] for case in cases for key in runs.oracle(case).result()}

    roles = ("local", "master", "worker")
    missing = [name for name in interface["events"] if not any(f"{role}: event {name}" in observed for role in roles)]
    for role in roles:
        for name in interface[role]:
            # A method that is not called must still be there, with the same parameters.
            required = name.removesuffix("()") if f"{role}: {name}" in NOT_CALLED else name
            if f"{role}: {required}" not in observed:
                missing.append(f"{role}: {required}")
    assert not missing, f"no scenario compares {missing}"
    assert not observed & set(NOT_CALLED), "these are called after all"
