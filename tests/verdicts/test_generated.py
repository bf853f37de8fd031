"""Generated runs have no violation, and the oracle finds each kind of violation in a made-up run."""

import dataclasses
import itertools
import json

import pytest
from generated_draws import STEPS, WAIT_S, Draw, draw_of, nearest, shrink
from generated_events import disagreement, run_draw
from generated_oracle import Outcome, violations
from generated_target import Request


def first_quick_seed(kind, place, is_healthy):
    for seed in itertools.count():
        draw = draw_of(seed)
        # A lost worker is waited for, and iterations take longer on a busy machine.
        is_quick = draw.time_limit_s <= 6 and not draw.hits_users
        if is_quick and (draw.kind, draw.place, draw.is_healthy) == (kind, place, is_healthy):
            return seed


def seeds():
    """The default tier has no k6."""
    cells = [("scenario", "process"), ("locustfile", "process"), ("scenario", "cluster")]
    quick = [first_quick_seed(*cell, is_healthy) for cell in cells for is_healthy in (True, False)]
    return quick + [pytest.param(seed, marks=pytest.mark.extended) for seed in range(66) if seed not in quick]


@pytest.mark.parametrize("seed", seeds())
def test_seed(seed, tmp_path):
    draw = draw_of(seed)
    outcome = run_draw(draw, tmp_path)
    assert not violations(draw, outcome), f"seed {seed}: {draw}\n{outcome.output}"


def steady_log(users=6, seconds=6, latency_s=0.001):
    times = [step * WAIT_S for step in range(round(seconds / WAIT_S))]
    return [
        Request(name, str(user), at, at + latency_s, 200) for at in times for user in range(users) for name in STEPS
    ]


def changed(name, from_s, **values):
    return [
        dataclasses.replace(request, **values) if request.name == name and request.at >= from_s else request
        for request in steady_log()
    ]


def outcome_of(log, exit_code=0, uncounted=0, interrupted=0, lost_workers=(), warm_up_s=0, lag_us=0, **others):
    summary = {
        "totals": {"requests": len(log) - uncounted, "interrupted": interrupted},
        "run": {"warm_up_s": warm_up_s, "is_warming_up": False},
        "incidents": {"lost_workers": lost_workers, "audit": {"lost": 0}},
        "schedule_lag_us": {"p99": lag_us},
        "validity": {"verdict": "INVALID" if exit_code == 3 else "VALID"},
    }
    return Outcome(log, exit_code, summary, **{"output": "the last line", **others})


@pytest.mark.parametrize(
    ("report", "is_covered"),
    [
        ({}, True),
        ({"uncounted": 1}, False),
        ({"uncounted": -1}, False),
        ({"uncounted": 2, "interrupted": 2}, True),
        ({"uncounted": 3, "interrupted": 2}, False),
        ({"uncounted": 30, "event_at": 2}, False),
        ({"uncounted": 30, "event_at": 2, "lost_workers": ["w1"]}, True),
        ({"uncounted": 300, "event_at": 2, "lost_workers": ["w1"]}, False),
        ({"uncounted": 120, "warm_up_s": 2}, True),
        ({"uncounted": 0, "warm_up_s": 2}, False),
        ({"uncounted": 240, "warm_up_s": 2}, False),
    ],
)
def test_counts(report, is_covered):
    assert [*violations(Draw(), outcome_of(steady_log(), **report))] == ([] if is_covered else ["counts"])


FALSE_PASSES = {
    "2 of 6 users": (Draw(spawn="too slow"), steady_log(users=2)),
    "3 of 6 users ran between 3 and 6 s": (Draw(load="stages"), steady_log(users=3)),
    "user-seconds": (Draw(), steady_log(seconds=3)),
    "30 of 60 iterations": (Draw(load="arrival rate"), steady_log(users=1)),
    "90 of 180 iterations": (Draw(load="iterations"), steady_log(users=3)),
    "login has no success": (Draw(login="cookie"), [Request("login", "0", 0, 0, 401), *steady_log()]),
    "buy has only failed": (Draw(failure_limit=0.6), changed("buy", 3, status=500)),
    "buy has not answered": (Draw(), changed("buy", 2, status=None, ended=7)),
    "something else than before": (Draw(change="page"), changed("buy", 3, is_diverted=True)),
    "limit of p95": (Draw(has_latency_limit=True), steady_log(latency_s=1.2)),
    "requests failed": (Draw(), changed("buy", 5.5, status=500)),
    "warm-up": (Draw(warm_up_share=1), steady_log()),
}


@pytest.mark.parametrize("text", FALSE_PASSES)
def test_false_pass(text):
    draw, log = FALSE_PASSES[text]
    assert text in violations(draw, outcome_of(log))["no false pass"]
    assert "no false pass" not in violations(draw, outcome_of(log, exit_code=1))


def test_chance_is_no_false_pass():
    assert not violations(Draw(), outcome_of(steady_log(seconds=5.4)))
    assert not violations(Draw(), outcome_of(changed("buy", 5.7, status=None, ended=7)))


@pytest.mark.parametrize(
    ("draw", "report", "is_false"),
    [
        (Draw(), {"exit_code": 1}, True),
        (Draw(), {"exit_code": 3}, True),
        (Draw(place="cluster", event="SIGKILL", victim="leader"), {"exit_code": 1}, True),
        (Draw(place="cluster", event="SIGKILL", victim="worker"), {"exit_code": 1}, False),
        (Draw(), {"exit_code": 3, "lag_us": 200_000}, False),
        (Draw(), {"exit_code": 1, "longest_stall_s": 0.5}, False),
    ],
)
def test_false_alarm(draw, report, is_false):
    assert [*violations(draw, outcome_of(steady_log(), **report))] == (["no false alarm"] if is_false else [])


def test_rejection():
    rejected = Outcome([], 2, None, "akrida: a strict run would fail")
    assert not violations(Draw(spawn="too slow"), rejected)
    assert [*violations(Draw(), rejected)] == ["no false alarm"]
    assert [*violations(Draw(spawn="too slow"), Outcome([], 2, None, "unknown key"))] == ["agreement"]


def test_agreement(tmp_path):
    outcome = outcome_of(steady_log(), output="akrida: the run has passed")
    outcome.summary["verdict"] = {"passed": True, "exit_code": 0, "reasons": [], "warnings": []}
    (tmp_path / "summary.json").write_text(json.dumps(outcome.summary))
    (tmp_path / "junit.xml").write_text("<testsuite><testcase><failure/></testcase></testsuite>")
    outcome.disagreement = disagreement(outcome, tmp_path, cluster=None)
    assert "junit" in violations(Draw(), outcome)["agreement"]


def test_draws_are_half_healthy_and_can_be_read_back():
    draws = [draw_of(seed) for seed in range(400)]
    assert 0.35 < sum(draw.is_healthy for draw in draws) / len(draws) < 0.65
    assert all(nearest(json.loads(str(draw))) == draw for draw in draws)


def test_shrinking_keeps_only_what_fails():
    draw = Draw(kind="k6", place="cluster", load="stages", login="cookie", has_setup=True, event="SIGTERM")
    small = shrink(draw, lambda smaller: (smaller.kind, smaller.event) == ("k6", "SIGTERM"))
    assert small == Draw(kind="k6", place="cluster", event="SIGTERM")
