"""Judges a run by its draw and the target's log. The limits are wider than Akrida's, so that chance decides nothing."""

import dataclasses
import math
from typing import Optional

from generated_draws import COUNTED_LOADS, LATENCY_LIMIT_S, RATE_PER_S, STEPS, WAIT_S

LEAST_LOAD_SHARE = 0.75
# How far the log's clock may be from the run's, and how long a user that exists may be silent.
SLACK_S = 1
STEP_S = 0.1
LATE_LAG_US, LATE_STALL_S = 100_000, 0.3


@dataclasses.dataclass
class Outcome:
    log: list
    exit_code: int
    summary: Optional[dict]
    output: str = ""
    event_at: Optional[float] = None
    longest_stall_s: float = 0
    disagreement: Optional[str] = None

    @property
    def last_line(self):
        return self.output.strip().rpartition("\n")[2]


def counts(draw, outcome):
    if not outcome.summary:
        return
    # Only k6 counts the requests of a setup, and each hop of a redirect.
    log = [request for request in outcome.log if request.name not in ("setup", "signin") or draw.kind == "k6"]
    totals, run, incidents = (outcome.summary[key] for key in ("totals", "run", "incidents"))
    warm_up_s = 0 if run["is_warming_up"] else run["warm_up_s"]
    most = sum(request.at >= warm_up_s - SLACK_S for request in log)
    certain_from = warm_up_s + SLACK_S if run["warm_up_s"] else 0
    if outcome.event_at is not None and incidents["lost_workers"]:
        # A process can lose only what it sent before it ended.
        certain_from = max(certain_from, outcome.event_at + SLACK_S)
    # An iteration of k6 has at most one request in flight here.
    builtins = outcome.summary.get("builtin_metrics", [])
    of_k6 = sum(metric["value"] for metric in builtins if metric["name"] == "akrida.interrupted_iterations")
    stated = totals["interrupted"] + of_k6 + incidents["audit"]["lost"]
    least = sum(request.at >= certain_from for request in log) - stated
    if not least <= totals["requests"] <= most:
        yield f"the report has {totals['requests']} requests and {totals['interrupted']} unanswered, the log {len(log)}"


def presences(log):
    """The spans in which a user was waiting for an answer, or for its next task."""
    spans, latest = [], {}
    for request in log:
        span = latest.get(request.user)
        if not span or request.at > span[1] + SLACK_S:
            span = latest[request.user] = [request.at, request.at]
            spans.append(span)
        span[1] = max(span[1], request.ended + WAIT_S)
    return spans


def missing_users(draw, log):
    spans, begin, before, planned, delivered = presences(log), 0, 0, 0, 0
    for users, seconds in draw.stages:
        peak = 0
        for step in range(round(seconds / STEP_S)):
            due = min(users, before + math.floor(draw.spawn_rate * step * STEP_S))
            present = sum(first <= begin + step * STEP_S < last for first, last in spans)
            planned, delivered, peak = planned + due, delivered + min(present, due), max(peak, present)
        if peak < LEAST_LOAD_SHARE * users:
            yield f"{peak} of {users} users ran between {begin} and {begin + seconds} s"
            return
        begin, before = begin + seconds, users
    if delivered < LEAST_LOAD_SHARE * planned:
        yield f"{delivered * STEP_S:.0f} of {planned * STEP_S:.0f} user-seconds were delivered"


def missing_load(draw, log):
    if draw.load in ("users", "stages"):
        yield from missing_users(draw, log)
        return
    if draw.load in COUNTED_LOADS:
        planned, until = draw.users * draw.iterations_per_user, math.inf
    else:
        planned, until = RATE_PER_S * draw.run_s, draw.run_s + SLACK_S
    started = sum(request.name == STEPS[0] and request.at < until for request in log)
    if started < LEAST_LOAD_SHARE * planned:
        yield f"{started} of {planned} iterations started"


def dead_names(draw, log):
    for name in draw.names:
        requests = [request for request in log if request.name == name]
        last_success = max((request.at for request in requests if request.status == 200), default=None)
        if last_success is None:
            yield f"{name} has no success in {len(requests)} requests"
            continue
        since = [request for request in requests if request.at > last_success]
        failed = [request.at for request in since if request.status]
        hung = [request.ended - request.at for request in since if not request.status]
        if len(failed) >= 10 and failed[-1] - failed[0] >= max(2, draw.run_s / 3):
            yield f"{name} has only failed since {last_success:.1f} s"
        elif max(hung, default=0) >= draw.run_s / 2:
            yield f"{name} has not answered since {last_success:.1f} s"


def diverted_names(draw, log):
    for name in STEPS:
        requests = [request for request in log if request.name == name]
        diverted = sum(request.is_diverted for request in requests)
        if diverted > (1 - LEAST_LOAD_SHARE) * len(requests):
            yield f"{diverted} of {len(requests)} requests of {name} got something else than before"


def missed_limits(draw, log):
    if draw.warm_up_s >= draw.run_s:
        yield "the warm-up took the whole run"
        return
    begin = draw.warm_up_s + SLACK_S if draw.warm_up_s else 0
    answered = [request for request in log if request.status and request.at >= begin]
    slow = sum(request.ended - request.at > 1.5 * LATENCY_LIMIT_S for request in answered)
    if draw.has_latency_limit and slow > 0.2 * len(answered):
        yield f"{slow} of {len(answered)} answers were far above the limit of p95"
    limited = [request for request in answered if draw.failure_limit_on in ("all", request.name)]
    failed = sum(request.status != 200 for request in limited)
    if failed > 1.5 * draw.failure_limit * len(limited) + 1:
        yield f"{failed} of {len(limited)} requests failed"


def no_false_pass(draw, outcome):
    if outcome.exit_code == 0:
        log = [request for request in outcome.log if request.name != "setup"]
        # After a longer stall, the log cannot tell a missing user from a waiting one.
        if outcome.longest_stall_s < SLACK_S:
            yield from missing_load(draw, log)
        yield from dead_names(draw, log)
        yield from diverted_names(draw, log)
        yield from missed_limits(draw, log)


def was_late(outcome):
    """Whether the machine was too busy for a fair trial."""
    if not outcome.summary:
        return False
    lag, validity = outcome.summary["schedule_lag_us"], outcome.summary["validity"]
    is_lagging = bool(lag) and lag["p99"] > LATE_LAG_US and validity["verdict"] == "INVALID"
    return is_lagging or outcome.longest_stall_s > LATE_STALL_S


def no_false_alarm(draw, outcome):
    if draw.is_healthy and outcome.exit_code != 0 and not was_late(outcome):
        yield outcome.last_line


def is_rejected(draw, outcome):
    """Any other error with this code is a fault in the generated files."""
    return outcome.exit_code == 2 and ("a strict run would fail" in outcome.output or draw.warm_up_s >= draw.run_s)


def agreement(draw, outcome):
    if outcome.disagreement:
        yield outcome.disagreement
    elif not outcome.summary and not is_rejected(draw, outcome):
        yield f"exit code {outcome.exit_code} without a report: {outcome.last_line}"


PROPERTIES = {
    "counts": counts,
    "no false pass": no_false_pass,
    "no false alarm": no_false_alarm,
    "agreement": agreement,
}


def violations(draw, outcome):
    """What is wrong, by property."""
    found = {name: "; ".join(check(draw, outcome)) for name, check in PROPERTIES.items()}
    return {name: text for name, text in found.items() if text}
