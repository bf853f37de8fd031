"""Test functions in place of user classes."""

import gevent
import probe


def test_plain(session):
    session.get("/plain")
    gevent.sleep(3600)


def test_fast(fastsession):
    fastsession.get("/fast")
    gevent.sleep(3600)


@probe.director
def direct(environment):
    probe.note("classes", sorted(environment.user_classes_by_name))
    probe.until(lambda: environment.stats.total.num_requests >= 2)
