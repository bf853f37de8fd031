"""The files and directories that `akrida compare` and `--baseline` take, and those that they refuse."""

import json
import shutil

import pytest
from clusters import ROOT
from outputs import akrida, compare, figures, refusal
from shops import single


def test_a_directory_stands_for_its_summaries_without_the_new_run(recorded, tmp_path):
    files = [shutil.copy(recorded(name), tmp_path) for name in ("base", "same", "slow-request")]
    (tmp_path / "notes.txt").write_text("no summary")
    expected = compare(*files, code=1)
    assert compare(tmp_path, "./slow-request.json", cwd=tmp_path, code=1) == expected
    assert compare(*files[1:], code=1)["figures"] != expected["figures"]


def test_the_same_runs_give_the_same_result(recorded):
    base, same, new = map(recorded, ("base", "same", "slow-request"))
    assert len({akrida("compare", base, same, new, "--json").stdout for _ in range(3)}) == 1
    expected = compare(base, same, new, code=1)["figures"]
    assert compare(same, base, new, code=1)["figures"] == expected
    # A run that counted twice would make runs seem more alike than they are.
    assert compare(base, base, same, new, code=1)["figures"] == expected


def test_an_empty_directory_is_a_note(recorded, tmp_path):
    assert compare(tmp_path, recorded("base"), "--strict", code=0)["result"] == "no_baseline"


@pytest.mark.parametrize("version", ["0.1.0", "0.2.0"])
def test_released_summaries_are_compared_with_a_note(recorded, tmp_path, version):
    responses = json.loads((ROOT / "tests/released" / version / "data.json").read_text())["responses"]
    summary = responses[f"/api/v1/runs/{responses['/api/v1/runs'][0]['id']}"]
    old = tmp_path / "old.json"
    old.write_text(json.dumps(summary))
    comparison = compare(old, recorded("base"), code=1)
    assert figures(comparison, "regressed")["Aggregated", "p50_us"]["base"] == summary["totals"]["latency_us"]["p50"]
    assert any("0.3.0" in note for note in comparison["notes"])
    assert ("Aggregated", "fail_ratio") in figures(compare(recorded("base"), old, code=1), "regressed")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_summary_may_be_saved_by_another_program(recorded, tmp_path, encoding):
    base, new, saved = recorded("base"), recorded("slow-request"), tmp_path / "März 1.json"
    text = json.dumps(json.loads(base.read_text()) | {"commit": "abc"}, indent="\t", sort_keys=True)
    saved.write_bytes(text.replace("\n", "\r\n").encode(encoding))
    assert compare(saved, new, code=1)["figures"] == compare(base, new, code=1)["figures"]


DAMAGES = {
    "empty": lambda data: b"",
    "cut-off": lambda data: data[: len(data) // 2],
    "binary": lambda data: bytes(range(256)),
    "page": lambda data: b"<html>Sign in</html>",
    "other-object": lambda data: b'{"message": "404 Not found"}',
    "locust-json": lambda data: b'[{"name": "/", "num_requests": 1}]',
    "deep": lambda data: b'{"run":' * 100_000,
    "only-version": lambda data: b'{"schema_version": 1}',
    "wrong-type": lambda data: json.dumps(json.loads(data) | {"endpoints": 7}).encode(),
    "newer-schema": lambda data: json.dumps(json.loads(data) | {"schema_version": 99}).encode(),
}


@pytest.mark.parametrize("damage", DAMAGES)
def test_a_bad_file_is_named(recorded, target, tmp_path, damage):
    good, bad = recorded("base"), tmp_path / "bad.json"
    bad.write_bytes(DAMAGES[damage](good.read_bytes()))
    for paths in ((bad, good), (good, bad), (tmp_path, good)):
        assert "bad.json" in refusal("compare", *paths)
    (tmp_path / "shop.yml").write_text(single())
    assert "bad.json" in refusal("-f", "shop.yml", "-H", target.url, "--headless", "--baseline", bad, cwd=tmp_path)
    assert not target.received


def test_bad_arguments_are_explained(recorded, tmp_path):
    base, new = recorded("base"), recorded("same")
    with open(tmp_path / "huge.json", "w") as huge:
        huge.truncate(257 << 20)
    (tmp_path / "many").mkdir()
    text = base.read_text()
    run = json.loads(text)["run"]["id"]
    for at in range(101):
        (tmp_path / f"many/{at}.json").write_text(text.replace(run, f"{at:016x}"))
    for arguments, word in [
        (("missing", new), "missing"),
        (("huge.json", new), "huge.json: too large"),
        (("many", new), "100"),
        ((base, "many"), "many"),
        ((base, new, "--tolerance", "much"), "--tolerance"),
        ((base, new, "--markdown", "huge.json/out.md"), "out.md"),
    ]:
        assert word in refusal("compare", *arguments, cwd=tmp_path)
