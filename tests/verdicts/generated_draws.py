"""What a seed draws, and what a draw asks for."""

import dataclasses
import json
import random

WAIT_S = 0.2
RATE_PER_S = 10
LATENCY_LIMIT_S = 0.6
DELAYS_S = {"sluggish": 0.1, "slow": 2 * LATENCY_LIMIT_S}
# An iteration requests these in order.
STEPS = ("browse", "buy")
COUNTED_LOADS = ("iterations", "iterations per user")


def dimension(weights, fits=lambda draw, value: True):
    """The first value is the plainest, and always fits. `fits` may read only earlier dimensions."""
    return dataclasses.field(default=next(iter(weights)), metadata={"weights": weights, "fits": fits})


def can_change(draw, change):
    has_timed_users = draw.load in ("users", "stages")
    return {
        "page": draw.kind != "k6",
        "lockout": draw.kind != "k6" and has_timed_users and draw.failure_limit > 0,
        "empty queue": draw.kind == "locustfile" and has_timed_users,
    }.get(change, True)


@dataclasses.dataclass(frozen=True)
class Draw:
    kind: str = dimension({"scenario": 35, "locustfile": 25, "k6": 40})
    place: str = dimension({"process": 45, "cluster": 55})

    load: str = dimension(
        {"users": 45, "stages": 20, "arrival rate": 17, "iterations": 9, "iterations per user": 9},
        lambda draw, value: draw.kind != "locustfile" or value not in COUNTED_LOADS,
    )
    users: int = dimension({6: 1, 10: 1}, lambda draw, _: draw.load != "arrival rate")
    run_s: int = dimension({6: 2, 8: 1})
    # A ramp of k6 has a duration instead of a rate, so it always reaches its users.
    spawn: str = dimension(
        {"at once": 50, "ramp": 33, "too slow": 17},
        lambda draw, value: draw.load in ("users", "stages") and (draw.kind, value) != ("k6", "too slow"),
    )
    warm_up_share: float = dimension(
        {0: 75, 0.25: 19, 1: 6}, lambda draw, _: draw.kind == "scenario" and draw.load not in COUNTED_LOADS
    )

    has_latency_limit: bool = dimension({False: 1, True: 1})
    failure_limit: float = dimension({0: 20, 0.1: 50, 0.6: 30})
    # A wide limit on a name would allow that name to fail.
    failure_limit_on: str = dimension({"all": 8, "browse": 1, "buy": 1}, lambda draw, _: draw.failure_limit == 0.1)

    login: str = dimension({"none": 35, "cookie": 45, "token": 20})
    rows: str = dimension({"none": 2, "round_robin": 1, "unique": 1})
    has_group: bool = dimension({False: 2, True: 1}, lambda draw, _: draw.kind != "locustfile")
    has_setup: bool = dimension({False: 3, True: 1})

    behaviour: str = dimension(
        {"healthy": 60, "sluggish": 5, "flaky": 4, "slow": 4, "fails": 6, "hangs": 10, "rejects logins": 11},
        lambda draw, value: value != "rejects logins" or draw.login != "none",
    )
    behaviour_on: str = dimension(
        {"buy": 3, "all": 2}, lambda draw, _: draw.behaviour in ("sluggish", "slow", "fails", "hangs")
    )
    behaviour_from_share: float = dimension(
        {0: 1, 0.3: 2, 0.4: 1}, lambda draw, _: draw.behaviour in ("fails", "hangs")
    )

    event: str = dimension(
        {"none": 28, "SIGTERM": 31, "SIGKILL": 27, "pause": 9, "late worker": 5},
        lambda draw, _: draw.place == "cluster",
    )
    victim: str = dimension(
        {"worker": 42, "master": 9, "leader": 15, "all": 34},
        lambda draw, _: draw.event not in ("none", "late worker"),
    )
    # After SIGKILL a single process has no report to check.
    process_event: str = dimension({"none": 88, "SIGTERM": 6, "pause": 6}, lambda draw, _: draw.place == "process")
    event_at_share: float = dimension({0.2: 1, 0.3: 1}, lambda draw, _: draw.has_event)
    is_restarted: bool = dimension(
        {False: 2, True: 1}, lambda draw, _: draw.event.startswith("SIG") and draw.victim != "all"
    )
    outage_share: float = dimension({0.5: 1, 1: 1}, lambda draw, _: draw.has_outage)

    # What changes in mid-run, for which users, and from when. k6 reports no bodies, and cannot end a user.
    change: str = dimension(
        {"none": 75, "growth": 20, "redirect": 12, "page": 10, "lockout": 10, "empty queue": 14},
        lambda draw, value: draw.behaviour == "healthy" and can_change(draw, value),
    )
    change_for_one_in: int = dimension({1: 1, 2: 1}, lambda draw, _: draw.change not in ("none", "growth"))
    change_from_share: float = dimension({0.3: 2, 0.4: 1}, lambda draw, _: draw.change not in ("none", "growth"))

    def __str__(self):
        """Only what differs from the plainest draw."""
        return json.dumps({name: value for name, value in vars(self).items() if value != getattr(Draw, name)})

    @property
    def has_event(self):
        return (self.event, self.process_event) != ("none", "none")

    @property
    def has_outage(self):
        """Whether the victims come back."""
        return "pause" in (self.event, self.process_event) or self.victim == "all" or self.is_restarted

    @property
    def hits_users(self):
        is_cluster_hit = self.event not in ("none", "late worker") and self.victim in ("worker", "all")
        return is_cluster_hit or self.process_event != "none"

    @property
    def is_healthy(self):
        """Whether the run must pass. Whether any other may pass is for the log to say."""
        is_tolerated = {
            "healthy": True,
            "sluggish": True,
            "slow": not self.has_latency_limit,
            "flaky": self.failure_limit > 0 and self.failure_limit_on != "browse",
        }.get(self.behaviour, False) and self.change in ("none", "growth")
        return is_tolerated and self.spawn != "too slow" and self.warm_up_share < 1 and not self.hits_users

    @property
    def names(self):
        return STEPS if self.login == "none" else ("login", *STEPS)

    @property
    def warm_up_s(self):
        return self.warm_up_share * self.run_s

    @property
    def spawn_rate(self):
        reached_after_s = {"at once": 0.05, "ramp": self.run_s / 4, "too slow": self.run_s * 4}[self.spawn]
        return round(self.users / reached_after_s, 2)

    @property
    def stages(self):
        """Users and seconds of each."""
        if self.load == "stages":
            return [(self.users // 2, self.run_s // 2), (self.users, self.run_s // 2)]
        return [(self.users, self.run_s)]

    @property
    def iterations_per_user(self):
        """As many as take about `run_s`."""
        return round(self.run_s / (WAIT_S + sum(self.delay_s(name) for name in STEPS)))

    @property
    def time_limit_s(self):
        """Iterations get time to spare, but must end if the target hangs."""
        return self.run_s * (3 if self.load in COUNTED_LOADS else 1)

    def affects(self, name):
        return name in STEPS and self.behaviour_on in ("all", name)

    def delay_s(self, name):
        return DELAYS_S.get(self.behaviour, 0) if self.affects(name) else 0


def build(choose):
    """`choose` gets each dimension's name, and the weights of its values that fit the earlier ones."""
    draw = Draw()
    for field in dataclasses.fields(Draw):
        weights, fits = field.metadata["weights"], field.metadata["fits"]
        fitting = {value: weight for value, weight in weights.items() if value == field.default or fits(draw, value)}
        draw = dataclasses.replace(draw, **{field.name: choose(field.name, fitting)})
    return draw


def draw_of(seed):
    # Each dimension has its own random numbers, so that a new one leaves the others as they were.
    return build(lambda name, weights: random.Random(f"{seed} {name}").choices([*weights], [*weights.values()])[0])


def nearest(values):
    """The draw with these values, and the plainest where one is missing or does not fit."""
    return build(lambda name, weights: values[name] if values.get(name) in weights else getattr(Draw, name))


def shrink(draw, still_fails):
    """Resets one dimension at a time. The last come first, since they depend on the earlier ones."""
    for name in reversed(vars(draw)):
        smaller = nearest({**vars(draw), name: None})
        if smaller != draw and still_fails(smaller):
            draw = smaller
    return draw
