"""Reports of runs and comparisons: their content, their size, and names that look like markup."""

import re
from xml.etree import ElementTree

import pytest
from broken_target import answer, refuse
from outputs import Page, compare, figures, rendered
from shops import FAILING, TOLERANT, run, single

FILES = "--markdown", "compared.md", "--html", "compared.html", "--junit", "compared.xml"
HOSTILE = [
    "a|b \\| c",
    "`one` ``two`` end`",
    "@octocat #123 :tada:",
    "<img src=planted><script>1</script> <!-- ]]>",
    "[x](http://planted.test) www.planted.test",
    "**a** _b_ ~~c~~ &lt; $d$ \\",
]


@pytest.mark.parametrize(
    ("variant", "options", "code"), [("slow-request", (), 1), ("same", (), 0), ("short", ("--strict",), 3)]
)
def test_all_reports_of_a_comparison_agree(recorded, tmp_path, variant, options, code):
    comparison = compare(recorded("base"), recorded(variant), *TOLERANT, *FILES, *options, cwd=tmp_path, code=code)
    page = Page((tmp_path / "compared.html").read_text())
    expected = [comparison["message"], *(one["text"] for one in comparison["findings"])]
    for text in expected + [name for name, _ in figures(comparison, "regressed")]:
        assert text in page.text and text in rendered(tmp_path / "compared.md").text
    assert {link[1:] for link in page.links if link.startswith("#")} <= page.ids
    suite = next(ElementTree.parse(tmp_path / "compared.xml").iter("testsuite"))
    failures = suite.findall(".//failure")
    assert (bool(failures), len(failures)) == (code != 0, int(suite.get("failures")))


def test_names_stay_text(target, tmp_path):
    names = [*HOSTILE, "line\n\n/close\n# title"]
    tasks = {f"t{at}": [{"get": "/pay", "name": f"{{{{ names[{at}] }}}}"}] for at in range(len(names))}
    users = {"U": {"order": "sequential", "tasks": tasks}}
    text = single(load={"users": 20, "iterations_per_user": 2}, variables={"names": names}, users=users)
    run(tmp_path / "base", target, text)
    target.routes["pay"] = FAILING
    run(tmp_path, target, text, "--baseline", "base", "--profile", HOSTILE[3])
    compare("base", "summary.json", *FILES, cwd=tmp_path, code=1)

    files = [tmp_path / name for name in ("base/report.md", "report.md", "compared.md")]
    for page in [*map(rendered, files), *(Page(file.with_suffix(".html").read_text()) for file in files)]:
        assert [name for name in HOSTILE if name not in page.text] == []
        assert not {"img", "script"} & page.tags and not any("planted" in link for link in page.links)
    for file in files:
        assert not re.search("@octocat|#123", rendered(file).prose)
        # GitLab takes a line that begins with a slash for a command.
        assert not re.search("^(/|# title)", file.read_text(), re.MULTILINE)
    junit = ElementTree.parse(tmp_path / "compared.xml").getroot()
    assert HOSTILE[3] in "".join([*junit.itertext(), *(case.get("name") for case in junit.iter("testcase"))])


@pytest.mark.extended
def test_markdown_of_1000_long_names_fits_a_comment(target, tmp_path):
    def names(prefix):
        steps = [{"get": "/pay", "name": f"{prefix}{at}{'|<@' * 50}"} for at in range(1000)]
        thresholds = [f"failures({step['name']}) < 1" for step in steps[:50]]
        return single(*steps, load={"users": 2, "iterations_per_user": 1}, thresholds=thresholds)

    target.routes["pay"] = answer
    run(tmp_path / "base", target, names("old"))
    target.routes["pay"] = refuse
    assert len(run(tmp_path, target, names("new"), "--baseline", "base")["endpoints"]) == 1000
    comparison = compare("base", "summary.json", *FILES, cwd=tmp_path, code=1)
    assert len(comparison["added"]) == len(comparison["removed"]) == 1000
    assert "Added (1000)" in rendered(tmp_path / "compared.md").text
    for name in ("base/report.md", "report.md"):
        assert re.search(r"\d+ more", rendered(tmp_path / name).text)
