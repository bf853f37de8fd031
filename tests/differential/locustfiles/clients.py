"""Runs the cases of client_cases/ one after another, and notes what each of them observed.

The variant is `listener` or `silent` (no listener of `request`). CLIENT_CASES is a file with the ids of the cases.
"""

import os
from pathlib import Path

import probe
from client_cases import CASES
from client_cases.trial import Trial
from locust import FastHttpUser, HttpUser, User, events, task
from locust.stats import StatsError

BASES = {"http": HttpUser, "fast": FastHttpUser}
del HttpUser, FastHttpUser
trial = None

if probe.VARIANT == "listener":

    @events.request.add_listener
    def on_request(**arguments):
        trial.on_request(arguments)


class Driver(User):
    wait_time = probe.ONCE

    @task
    def run_cases(self):
        global trial
        try:
            for case in map(CASES.get, Path(os.environ["CLIENT_CASES"]).read_text().split()):
                trial = Trial(case, BASES[case.client], self.environment)
                probe.note(case.id, trial.run(probe.TIMEOUT_S / 10))
        finally:
            self.environment.runner.quit()


@events.quit.add_listener
def note_failures(**_):
    # In place of --csv, whose last rows the oldest Locust does not write.
    errors = probe.environment.stats.errors.values()
    probe.note("failures", [[e.method, e.name, StatsError.parse_error(e.error), e.occurrences] for e in errors])
