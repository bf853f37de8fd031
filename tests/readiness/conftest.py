"""Sums up the trials."""

import collections


def pytest_terminal_summary(terminalreporter):
    reports = [*terminalreporter.getreports("passed"), *terminalreporter.getreports("failed")]
    trials = {report.head_line: dict(report.user_properties) for report in reports}
    verdicts = collections.Counter(trial.get("verdict", "no verdict") for trial in trials.values())
    for verdict, count in verdicts.most_common():
        terminalreporter.write_line(f"{count:4} {verdict}")
    times = [(trial["noticed_s"], name) for name, trial in trials.items() if trial.get("noticed_s") is not None]
    if times:
        terminalreporter.write_line("longest time to notice: {} s, in {}".format(*max(times)))
