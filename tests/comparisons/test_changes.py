"""What `akrida compare` makes of runs that differ in one known way."""

import itertools
import json

import pytest
from broken_target import hang
from outputs import akrida, compare, figures, finding
from shops import HEALTHY, SLOW, TOLERANT, arrivals, run, single

extended = pytest.mark.extended


def test_an_unchanged_target_passes(recorded):
    comparison = compare(recorded("base"), recorded("same"), *TOLERANT, code=0)
    assert ("GET /pay", "p50_us") in figures(comparison, "unchanged")
    assert ("GET /pay", "p99_us") in figures(comparison, "inconclusive")
    assert not any(comparison[key] for key in ("caveats", "added", "removed", "findings"))


@extended
def test_a_conclusive_comparison_passes_strictly(target, tmp_path):
    # A busy machine cannot double the p95 of a target this slow.
    target.routes["pay"] = SLOW
    for name in ("base", "new"):
        run(tmp_path / name, target, single(load=arrivals(80, 6)))
    comparison = compare("base", "new/summary.json", "--strict", "--tolerance", "100%", cwd=tmp_path, code=0)
    assert (comparison["result"], comparison["run_time_needed_s"]) == ("unchanged", None)


@pytest.mark.parametrize(
    ("variant", "name", "figure"),
    [
        ("slow-request", "GET /pay", "p50_us"),
        ("slow-transaction", "GROUP checkout", "p50_us"),
        pytest.param("slow-stream", "event_gap /events/chat", "p50_us", marks=extended),
        ("higher-trend", "items", "p50"),
        ("failing", "GET /pay", "fail_ratio"),
    ],
)
def test_a_change_is_found_where_it_is(recorded, variant, name, figure):
    comparison = compare(recorded("base"), recorded(variant), *TOLERANT, code=1)
    regressed = figures(comparison, "regressed")
    low, high = regressed[name, figure]["interval"]
    assert 0 < low <= regressed[name, figure]["change"] <= high
    assert not {"GET /home", "GET /cart"} & {endpoint for endpoint, _ in regressed}
    assert name.split()[-1] in finding(comparison, "regression")
    assert (name, figure) in figures(compare(recorded(variant), recorded("base"), *TOLERANT, code=0), "improved")


def test_figures_are_those_of_the_summaries(recorded):
    files = {"base": recorded("base"), "new": recorded("slow-request")}
    median = figures(compare(*files.values(), code=1), "regressed")["GET /pay", "p50_us"]
    for side, file in files.items():
        [pay] = [one for one in json.loads(file.read_text())["endpoints"] if one["name"] == "/pay"]
        assert median[side] == pay["latency_us"]["p50"]
    assert median["change"] == pytest.approx(median["new"] / median["base"] - 1, rel=0.01)


@extended
def test_lower_throughput_at_the_same_latency(target, tmp_path):
    for name, pause in (("base", "10ms"), ("new", "400ms..1200ms")):
        run(tmp_path / name, target, single({"get": "/pay"}, {"wait": pause}, load={"users": 15, "for": "6s"}))
    comparison = compare("base", "new/summary.json", *TOLERANT, cwd=tmp_path, code=1)
    assert set(figures(comparison, "regressed")) == {("Aggregated", "rps"), ("GET /pay", "rps")}


def test_options_choose_what_counts(recorded):
    low, high = recorded("base"), recorded("higher-trend")
    compare(low, high, *TOLERANT, "--ignore", "items", code=0)
    compare(low, high, *TOLERANT, "--ignore", "/pay", code=1)
    compare(low, high, *TOLERANT, "--higher-is-better", "items", code=0)
    compare(high, low, *TOLERANT, "--higher-is-better", "items", code=1)
    compare(high, low, "--tolerance", "90%", "--higher-is-better", "items", code=0)
    compare(low, recorded("slow-transaction"), *TOLERANT, "--ignore", "checkout", code=0)


@extended
def test_a_trend_with_negative_values_is_judged_by_its_mean(recorded):
    comparison = compare(recorded("negative-trend"), recorded("base"), *TOLERANT, code=1)
    assert set(figures(comparison, "regressed")) == {("items", "mean")}


@extended
def test_a_change_within_the_variation_of_the_baselines_is_no_regression(recorded):
    low, high = (recorded("base"), recorded("same")), recorded("higher-trend")
    compare(*low, high, *TOLERANT, code=1)
    compare(*low, recorded("higher-trend-again"), high, *TOLERANT, code=0)


@extended
def test_requests_that_came_and_went_are_listed(recorded):
    comparison = compare(recorded("base"), recorded("renamed-request"), *TOLERANT, code=1)
    assert (comparison["added"], comparison["removed"]) == (["GET /start"], ["GET /home"])
    assert set(figures(comparison, "regressed")) == {("GET /home", "rps")}


@pytest.mark.parametrize(
    ("variant", "word"),
    [
        ("more-load", "load"),
        pytest.param("invalid", "INVALID", marks=extended),
        pytest.param("renamed-trend", "items", marks=extended),
    ],
)
def test_a_caveat_comes_first_and_is_inconclusive(recorded, variant, word):
    arguments = recorded("base"), recorded(variant), *TOLERANT
    comparison = compare(*arguments, code=0)
    [caveat] = comparison["caveats"]
    assert word in caveat and comparison["result"] == "inconclusive"
    done = akrida("compare", *arguments, "--strict")
    assert done.returncode == 3
    assert caveat in done.stdout.partition("p50")[0]


def test_a_short_run_is_told_how_long_to_be(recorded):
    comparison = compare(recorded("base"), recorded("short"), *TOLERANT, "--strict", code=3)
    assert comparison["run_time_needed_s"] > 1


@extended
def test_requests_that_hang_count_as_failures(target, tmp_path):
    text = single(load=arrivals(100, 6))
    run(tmp_path / "base", target, text)
    turns = itertools.cycle([HEALTHY] * 15 + [hang])
    target.routes["pay"] = lambda reply: next(turns)(reply)
    assert run(tmp_path, target, text, "--stop-timeout", "2s")["totals"]["failures"] == 0
    comparison = compare("base", "summary.json", *TOLERANT, cwd=tmp_path, code=1)
    assert ("GET /pay", "fail_ratio") in figures(comparison, "regressed")


@extended
def test_streams_that_end_early_are_no_improvement(target, tmp_path):
    def one_event(reply):
        reply.begin()
        reply.write(b"data: word\n\n")
        reply.end()

    text = single({"get": "/chat", "stream": "sse"})
    run(tmp_path / "base", target, text)
    target.routes["chat"] = one_event
    run(tmp_path, target, text)
    comparison = compare("base", "summary.json", *TOLERANT, "--strict", cwd=tmp_path, code=3)
    assert any("instead of 3" in caveat for caveat in comparison["caveats"])
