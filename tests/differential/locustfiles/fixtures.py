"""Listeners in an imported module, which prepare and remove test data on the master."""

import gevent
import probe
from locust import events


@events.test_start.add_listener
def fill(**_):
    if not probe.is_worker():
        # Time for users that do not wait for this listener to show themselves.
        gevent.sleep(0.5)
        probe.send("/fill")
        probe.note("users before the end of test_start", probe.count("on_start"))


@events.test_stop.add_listener
def empty(**_):
    if not probe.is_worker():
        probe.send("/empty")
