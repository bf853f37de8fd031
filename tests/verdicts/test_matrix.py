"""Every fault, by every protocol, in both models, in one process and on a cluster."""

import itertools

import pytest
from broken_target import FAULTS, Target

STEPS = {
    "http1": "{ get: /NAME, name: NAME }",
    "http2": "{ get: /NAME, name: NAME }",
    "websocket": "{ websocket: /ws/NAME, steps: [ send: hi, { expect: one, name: NAME } ] }",
    "events": "{ get: /events/NAME, name: NAME, stream: sse }",
    "grpc": "{ grpc: Shop/NAME, proto: shop.proto, name: NAME }",
}
SCENARIO = """
connection: {{ http2: {http2} }}
users:
  Visitor: {{ wait_time: 200ms, tasks: {{ browse: [ {browse} ], login: [ {login} ] }}, sequential: true }}
  Buyer: {{ wait_time: 200ms, tasks: {{ pay: [ {pay} ] }} }}
"""
PROTO = """
syntax = "proto3";
message M { string text = 1; }
service Shop { rpc browse(M) returns (M); rpc login(M) returns (M); rpc pay(M) returns (M); }
"""
LOCUSTFILE = """
from locust import HttpUser, constant, task

class Visitor(HttpUser):
    wait_time = constant(0.2)

    @task
    def visit(self):
        self.client.get("/browse", name="browse")
        self.client.get("/login")

class Buyer(HttpUser):
    wait_time = constant(0.2)

    @task
    def pay(self):
        self.client.get("/pay")
"""
LOADS = {"closed": ["-u", "6", "-r", "100"], "open": ["--arrival-rate", "10/s"]}
PROTOCOLS, PLACES = [*STEPS, "locustfile"], ["process", "cluster"]


def cells():
    """The default tier has each fault once, and a healthy target for each protocol."""
    for at, fault in enumerate(FAULTS):
        for cell in itertools.product(PROTOCOLS, LOADS, PLACES):
            is_default = cell == (PROTOCOLS[(at + 3) % 6], [*LOADS][at // 2 % 2], PLACES[at % 3 == 2])
            is_default |= (fault, *cell[1:]) == ("healthy", "closed", "process")
            yield pytest.param(fault, *cell, marks=[] if is_default else [pytest.mark.extended])


def text_of(protocol):
    if protocol == "locustfile":
        return LOCUSTFILE
    steps = {name: STEPS[protocol].replace("NAME", name) for name in ("browse", "login", "pay")}
    return SCENARIO.format(http2="always" if protocol == "http2" else "never", **steps)


@pytest.mark.parametrize(("fault", "protocol", "load", "place"), list(cells()), indirect=["place"])
def test_cell(fault, protocol, load, place, tmp_path):
    (tmp_path / "shop.proto").write_text(PROTO)
    excuse = ["--threshold", "fail_ratio(browse) < 50%"] if fault == "login-fails" else []
    with Target(FAULTS[fault]) as target:
        summary = place.run(tmp_path, target, text_of(protocol), "--strict", "-t", "6s", *LOADS[load], *excuse)

    unanswered = sum(row["count"] for row in summary["unanswered"])
    assert unanswered == summary["totals"]["interrupted"]
    assert len(target.received) == summary["totals"]["requests"] + unanswered
    # A busy machine makes a run INVALID, which must not stand in for finding the fault.
    reasons = [reason for reason in summary["verdict"]["reasons"] if "is INVALID" not in reason]
    assert bool(reasons) == (fault != "healthy"), summary["verdict"]
    if fault in ("one-hangs", "hangs-in-body", "trickles"):
        assert any(reason.startswith("no answer from") and "pay" in reason for reason in reasons), reasons
