"""The drill is the oracle of readiness: what a generated cluster says of itself must be what then happens to it.

Needs root. AKRIDA_READINESS_CLUSTERS is the number of clusters, by default enough for each kind of fault once.
AKRIDA_READINESS_SEED draws other ones.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from faults import FAULTS
from machines import RELEASED

HERE = Path(__file__).parent
KINDS = [*FAULTS, *["healthy"] * 3]
CLUSTERS = int(os.environ.get("AKRIDA_READINESS_CLUSTERS", len(KINDS)))
SEED = int(os.environ.get("AKRIDA_READINESS_SEED", "0"))
NAMESPACES = "unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"
TRIAL_S = 900
GOOD = "healthy and ready", "failure foretold", "worker's failure foretold", "unready, yet passed", "harmless fault"


def list_trials():
    for number in range(CLUSTERS):
        kind = KINDS[number % len(KINDS)]
        turn = number // len(KINDS) * KINDS.count(kind) + KINDS[: number % len(KINDS)].count(kind)
        yield kind, turn


def judge(result):
    survives, failed = result["readiness"]["survives"], result["failed"]
    if failed == "masters" and survives:
        return "false 'survives'"
    if result["alarms"] or (result["kind"] == "healthy" and not survives):
        return "false alarm"
    if result["kind"] == "healthy":
        return "healthy, yet failed" if failed else "healthy and ready"
    if failed == "masters":
        return "failure foretold" if result["named"] == "blocking" else "cause not named"
    # The sentence is about masters, so a warning is enough for a worker that could not restart.
    if failed == "workers":
        return "worker's failure foretold" if result["named"] else "cause not named"
    return "harmless fault" if survives else "unready, yet passed"


@pytest.mark.parametrize(("kind", "turn"), list(list_trials()))
def test_readiness_foretells_the_drill(kind, turn, tmp_path, record_property):
    if kind in FAULTS and FAULTS[kind].needs_release and not RELEASED.exists():
        pytest.skip("needs version 0.4.0, which scripts/check-upgrade.sh builds")
    command = [*NAMESPACES, sys.executable, HERE / "trial.py", kind, str(turn), str(SEED), tmp_path]
    environment = os.environ | {"PYTHONPATH": str(HERE.parent / "unattended")}
    subprocess.run(command, env=environment, check=True, timeout=TRIAL_S)
    text = (tmp_path / "result.json").read_text()
    result = json.loads(text)
    verdict = judge(result)
    record_property("verdict", verdict)
    record_property("noticed_s", result.get("noticed_s"))
    if verdict not in GOOD:
        pytest.fail(f"{verdict}, with seed {SEED} and the logs in {tmp_path}:\n{text}", pytrace=False)
