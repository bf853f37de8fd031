"""What the code of a locustfile sees of the requests that its process has made."""

# Locust looks at the last 12 seconds to tell a rate.
SECONDS_SEEN = 20

# Errors whose texts are all different would fill the memory.
ERRORS_SEEN = 1_000


def see_whole_run(environment):
    """A Locust worker forgets what it has reported, and code that ends a run by its figures would see next to none. So
    `environment.stats` keeps them, as in Locust without workers, and reports are made of a copy."""
    from locust import stats

    seen, unsent = environment.stats, stats.RequestStats(use_response_times_cache=False)
    reports = environment.events.report_to_master
    reports._handlers[:] = [one for one in reports._handlers if getattr(one, "__module__", "") != stats.__name__]
    stats.setup_distributed_stats_event_listeners(environment.events, unsent)
    for name in ("log_request", "log_error", "reset_all", "clear_all"):
        setattr(seen, name, for_both(getattr(seen, name), getattr(unsent, name)))
    reports.add_listener(lambda **_: forget_the_oldest(seen))


def for_both(first, second):
    def call(*arguments, **named):
        first(*arguments, **named)
        second(*arguments, **named)

    return call


def forget_the_oldest(seen):
    """Locust itself keeps the count of each second for as long as it runs."""
    keep_last(ERRORS_SEEN, seen.errors)
    for entry in (seen.total, *seen.entries.values()):
        keep_last(SECONDS_SEEN, entry.num_reqs_per_sec)
        keep_last(SECONDS_SEEN, entry.num_fail_per_sec)


def keep_last(count, entries):
    while len(entries) > count:
        del entries[next(iter(entries))]


