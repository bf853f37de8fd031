"""No code block of the manual's page on Kubernetes goes untested without a reason. These tests need no cluster."""

import re

from cluster import HERE
from manual import Block, read_blocks

NOT_RUN = {
    'encryption_key: "${AKRIDA_ENCRYPTION_KEY}"': "an edit by hand; the chart's form of it runs",
    "name: AKRIDA_PREVIOUS_ENCRYPTION_KEY": "an edit by hand; the chart's form of it runs",
    "parentRefs:": "needs a Gateway controller, which Debian and conda-forge lack",
    "pip install": "needs a package index inside the image build",
    "custom.metrics.k8s.io": "needs prometheus-adapter, which Debian and conda-forge lack",
    "scaler: keda": "needs KEDA, which Debian and conda-forge lack",
}
MARKS = [block.value for block in Block] + list(NOT_RUN)


def test_each_block_is_run_or_excused():
    unknown = [text for text in read_blocks() if not any(mark in text for mark in MARKS)]
    assert not unknown, "add each to Block and run it in a test, or to NOT_RUN with the reason"


def test_each_mark_names_one_block():
    blocks = read_blocks()
    assert {mark: sum(mark in text for text in blocks) for mark in MARKS} == dict.fromkeys(MARKS, 1)


def test_each_named_block_is_used():
    source = "".join(path.read_text() for path in HERE.glob("*.py"))
    assert set(re.findall(r"\bBlock\.([A-Z_]+)", source)) == {block.name for block in Block}
