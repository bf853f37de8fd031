"""Turns what a run left behind into named values that do not depend on timing, and compares two sets of them."""

import json
import re
from collections import Counter, defaultdict

# Requests to paths below this are sent any number of times.
UNCOUNTED = "/any/"
ABSENT = "(not observed)"


def observations_of(execution, exit_code):
    directory = execution.directory
    entries = execution.journal.entries()
    observed = {"exit code": exit_code, **of_processes(entries), **of_target(entries)}
    for name, pattern in [("main", "main.out"), ("workers", "worker*.out")]:
        outputs = [path.read_text() for path in directory.glob(pattern)]
        if name == "main" and "--json" in execution.scenario.options.split():
            observed |= of_json_output("".join(outputs))
        elif lines := "".join(outputs).splitlines():
            # Only the lines of one process have an order.
            observed[f"stdout of {name}"] = lines if execution.mode == "alone" else sorted(lines)
    log = "".join(path.read_text() for path in directory.glob("*.err"))
    observed |= {f"log has {text!r}": text in log for text in execution.scenario.logged}
    report = directory / "report.json"
    if execution.scenario.compares_report and report.exists():
        observed |= of_report("report", json.loads(report.read_text()))
    text = json.dumps(observed).replace(execution.target.url, "<target>").replace(str(directory), "<directory>")
    for name, port in [("master", execution.master_port), ("web", execution.web_port)]:
        text = text.replace(f'"port {port}"', f'"<{name} port>"')
    return json.loads(text)


def check_finished(observed, directory):
    failures = {key: value for key, value in observed.items() if key.endswith("script failed")}
    assert not failures, f"the run has not finished: {failures}; commands, logs and journals: {directory}"
    return observed


def of_processes(entries):
    roles = {None: "driver"} | {entry["pid"]: entry["value"] for entry in entries if entry["kind"] == "role"}
    values = defaultdict(lambda: defaultdict(list))
    for entry in entries:
        if entry["kind"] in ("note", "tally", "seen"):
            role = roles.get(entry["pid"], "process without init")
            values[entry["kind"], f"{role}: {entry['key']}"][entry["pid"]].append(entry["value"])
    observed = {}
    for (kind, key), by_process in values.items():
        sequences = sorted(by_process.values(), key=json.dumps)
        counts = Counter(json.dumps(value) for sequence in sequences for value in sequence)
        if kind == "note":
            observed[key] = sequences
        elif kind == "tally":
            observed[key] = [[json.loads(value), times] for value, times in sorted(counts.items())]
        else:
            observed[key] = [json.loads(value) for value in sorted(counts)]
    return observed


def of_target(entries):
    requests = Counter(f"{e['key']} {e['value']}".strip() for e in entries if e["kind"] == "request")
    return {f"target: {request}": "some" if UNCOUNTED in request else times for request, times in requests.items()}


def of_report(source, rows):
    observed = {}
    for row in rows:
        if UNCOUNTED in row["name"] or not (row["num_requests"] or row["num_failures"]):
            continue
        fields = ["num_requests", "num_failures", "num_none_requests", "total_content_length"]
        # The times of this request type are given by the locustfile, not measured.
        if row["method"] == "FIXED":
            fields += ["min_response_time", "max_response_time", "total_response_time", "response_times"]
        observed[f"{source}: {row['method']} {row['name']}"] = {field: row.get(field) for field in fields}
    return observed


def of_json_output(text):
    start = re.search(r"^\[", text, re.MULTILINE)
    if not start:
        return {"stdout of main": text.splitlines()}
    rows, end = json.JSONDecoder().raw_decode(text, start.start())
    around = (text[: start.start()] + text[end:]).split("\n")
    return {"stdout beside JSON": list(filter(None, around)), **of_report("stdout", rows)}


def differences(locust, akrida):
    """Maps each name whose values differ to both of them."""
    pairs = {key: (locust.get(key, ABSENT), akrida.get(key, ABSENT)) for key in sorted({*locust, *akrida})}
    # A subclass may have more attributes than Locust's class; it must not have fewer.
    added = [key for key in akrida if key not in locust and re.search(r": (runner|environment|options)\.\w+ at ", key)]
    return {key: pair for key, pair in pairs.items() if pair[0] != pair[1] and key not in added}
