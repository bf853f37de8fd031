"""Prints the events of the installed Locust, and the public names of its environment and runners for each role."""

import inspect
import json

from locust.env import Environment
from locust.event import Events


def names(label, owner):
    public = [name for name in dir(owner) if not name.startswith("_")]
    return [f"{label}.{name}{'()' if inspect.ismethod(getattr(owner, name)) else ''}" for name in public]


master = Environment().create_master_runner("127.0.0.1", 0)
runners = {
    "local": Environment().create_local_runner(),
    "master": master,
    "worker": Environment().create_worker_runner("127.0.0.1", master.server.port),
}
interface = {role: names("runner", r) + names("environment", r.environment) for role, r in runners.items()}
print(json.dumps({"events": list(vars(Events())), **interface}))
