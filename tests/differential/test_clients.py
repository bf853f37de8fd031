"""`self.client` must send, return, raise and count the same in Akrida as in Locust.

Each case is a test. One run of locustfiles/clients.py has a batch of the selected cases of a version and a variant.
"""

import csv
import json
import math
import re
from collections import Counter, defaultdict
from functools import partial

import pytest
from accepted import is_accepted
from certificates import create_certificates
from execution import Execution
from locustfiles.client_cases import CASES
from observations import check_finished, differences
from oracle import find_expected

from scenarios import Scenario

# What the rows of the final tables have in them that differs from run to run.
PORT_OR_ADDRESS = re.compile(r"(?:(?<=:)|(?<=port=)|(?<=', ))\d{5}\b|0x[0-9a-f.]{4,}")
# Akrida's table has the text of `response.failure()` alone, as Locust's console has.
CAUGHT = re.compile(r"""^CatchResponseError\((['"])(.*)\1\)$""")
MAX_SHOWN_DIFFERENCES = 12
# A case has about two names in the statistics, and Akrida reports 1000.
MAX_CASES_PER_RUN = 195
# The names of the default tier's cases, by variant: as many as fit into five runs and one.
QUICK = {
    "listener": re.compile(
        r"(?!first_use_|streamed_\w+_(lines|come)$|patched_|host_|catch_(close|truncated)|time_includes|redirect_30[138]"
        r"|reply_(status_(line_|[2359])|length_|text_|json_|reason_|coding_|interim_10[23]|chunks_(close|in)_))"
    ),
    "silent": re.compile(
        r"catch_(?!close|truncated)|first_use_|method_(get|post)|listener_|user_|stats_|re(name|st)"
        r"|everyday_(500|own|re)|project_(many|context|header_values$)"
    ),
}


class ClientCase:
    def __init__(self, case, variant, version):
        self.name, self.run = case.id, (variant, version)
        self.id = f"{case.id}-{variant}-{version}"
        self.is_common = QUICK[variant].match(case.name) and not case.is_slow
        self.is_quick = version == "newest" and self.is_common


def parameters():
    for version in ("newest", "oldest", "latest"):
        for variant in ("listener", "silent"):
            for case in (ClientCase(case, variant, version) for case in CASES.values()):
                if version != "latest" or case.is_common:
                    yield pytest.param(case, id=case.id, marks=[] if case.is_quick else [pytest.mark.extended])


def observe(run, names, certificates, wait_s, akrida, directory):
    """Maps the name of each case to its observations."""
    variant, version = run
    scenario = Scenario(
        f"clients.{variant}",
        "-u 1 -r 1" + (" --csv tables" if akrida else ""),
        evidence="",
        variables={"CLIENT_CASES": "cases", "CLIENT_CERTIFICATES": str(certificates)},
        files={"cases": "\n".join(names)},
    )
    directory.mkdir(parents=True)
    observed = check_finished(Execution(scenario, "alone", version, akrida, directory, 4 * wait_s).observe(), directory)
    cases = {name: observed.get(f"local: {name}", [[{}]])[0][0] for name in names}

    rows = defaultdict(Counter)
    for key, figures in observed.items():
        if key.startswith("report: "):
            rows[key].update(figures)
    if akrida:
        with (directory / "tables_failures.csv").open(newline="") as file:
            failures = [[row["Method"], row["Name"], row["Error"], row["Occurrences"]] for row in csv.DictReader(file)]
    else:
        failures = observed["local: failures"][0][0]
    for method, name, error, occurrences in failures:
        text = CAUGHT.sub(r"\2", error)
        rows[f"failures: {method} {name} {text}"]["occurrences"] += int(occurrences)
    for key, figures in rows.items():
        name = re.search(r"/((?:http|fast)\.\w+)/", key)
        assert name, f"the row {key!r} belongs to no case"
        cases[name[1]].setdefault(PORT_OR_ADDRESS.sub("<number>", key), Counter()).update(figures)
    return cases


@pytest.fixture(scope="module")
def client_runs(request, runs):
    """Maps each case to the directory of its runs, a function from a vote to Locust's future, and Akrida's future."""
    selected = defaultdict(list)
    for item in request.session.items:
        if case := getattr(item, "callspec", None) and item.callspec.params.get("client_case"):
            selected[case.run].append(case)
    certificates, wait_s = runs.directory / "certificates", request.config.getoption("wait")
    create_certificates(certificates)

    started = {}
    for run, cases in selected.items():
        batches = math.ceil(len(cases) / MAX_CASES_PER_RUN)
        for number in range(batches):
            batch = cases[number::batches]
            directory = runs.directory / "-".join(["clients", *run, str(number)])
            observe_batch = partial(observe, run, [case.name for case in batch], certificates, wait_s)
            oracle = partial(runs.submit_oracle, directory, observe=partial(observe_batch, None))
            oracle(1)
            subject = runs.pool.submit(observe_batch, runs.akrida, directory / "akrida")
            started |= dict.fromkeys(batch, (directory, oracle, subject))
    return started


@pytest.mark.pooled
@pytest.mark.parametrize("client_case", list(parameters()))
def test_same_as_locust(client_case, client_runs, runs):
    directory, oracle, subject = client_runs[client_case]
    logs = f"commands, logs and journals: {directory}"

    def read(future):
        if error := future.exception():
            # Raising it again for each case would take minutes.
            pytest.fail(f"the run failed: {error!r}; {logs}", pytrace=False)
        return future.result()[client_case.name]

    def list_differences(locust):
        return [
            f"{key}\n    Locust: {json.dumps(expected)[:700]}\n    Akrida: {json.dumps(actual)[:700]}"
            for key, (expected, actual) in differences(locust, akrida).items()
            if not (runs.akrida and is_accepted(client_case, key, actual))
        ]

    akrida = read(subject)
    locust = find_expected(lambda vote: read(oracle(vote)), list_differences)
    assert "/6 after/stats/total" in locust, f"the case does not finish in Locust: {locust.get('/unfinished')}; {logs}"
    if lines := list_differences(locust):
        pytest.fail("\n".join([f"{len(lines)} differences", *lines[:MAX_SHOWN_DIFFERENCES], logs]), pytrace=False)
