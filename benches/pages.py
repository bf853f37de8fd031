#!/usr/bin/env python3
"""Shows how soon Chromium shows the pages of 1000 stored runs, and of a run of 8 hours with 500 endpoints.

Exits with 1 if a page takes more than a second, or the selection of a period more than 300 ms.
"""

import json
import os
import statistics
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from measure.ports import await_port, free_ports
from measure.process import Process
from measure.restored import parse_programs, restore, start_master
from measure.script import Goal, show_goals

RUNS, ROUNDS = 1000, 5
PAGE_MS_MAX, SELECTION_MS_MAX = 1000, 300

# Each page, and what it has once its content is shown.
PAGES = {
    "runs": "tbody tr:nth-child(100)",
    "overview": ".side-by-side figure + figure canvas",
    "statistics": "[aria-label=Requests] tbody tr:nth-child(50)",
    "charts": "figure canvas",
    "endpoint": "figure canvas",
}

# Sets the address, if one is given, and ends after the first frame that shows the selector, with the time since then.
AWAIT_SHOWN = """
const [selector, hash, done] = arguments;
const began = hash ? performance.now() : 0;
if (hash) location.hash = hash;
const look = () => document.querySelector(selector)
  ? setTimeout(() => done(performance.now() - began))
  : requestAnimationFrame(look);
requestAnimationFrame(look);
"""


def ask(url: str, body: object = None, method: str | None = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(url, data, method=method), timeout=60) as answer:
        return json.load(answer)


@contextmanager
def open_browser(directory: Path) -> Iterator[str]:
    """Yields the URL of a WebDriver session."""
    [port] = free_ports(1)
    flags = ["--headless", "--disable-gpu", "--disable-background-networking", "--window-size=1366,800"]
    flags += ["--no-sandbox"] if os.geteuid() == 0 else []
    with Process(["chromedriver", f"--port={port}"], directory / "chromedriver.log") as driver:
        await_port(port, driver)
        wanted = {"capabilities": {"alwaysMatch": {"goog:chromeOptions": {"args": flags}}}}
        sessions = f"http://127.0.0.1:{port}/session"
        session = f"{sessions}/{ask(sessions, wanted)['value']['sessionId']}"
        try:
            yield session
        finally:
            ask(session, method="DELETE")


def await_shown_ms(session: str, selector: str, address: str = "") -> float:
    return float(ask(f"{session}/execute/async", {"script": AWAIT_SHOWN, "args": [selector, address]})["value"])


def load_ms(session: str, url: str, selector: str) -> float:
    ask(f"{session}/url", {"url": "about:blank"})
    ask(f"{session}/url", {"url": url})
    return await_shown_ms(session, selector)


def judge(name: str, times_ms: list[float], limit_ms: int) -> Goal:
    median = statistics.median(times_ms)
    return Goal(name, f"{median:.0f} ms; the first {times_ms[0]:.0f} ms", f"{limit_ms} ms", median <= limit_ms)


def measure(session: str, web: str) -> Iterator[Goal]:
    query = f"run={RUNS:016x}&method=GET&name=/page/7"
    for page, selector in PAGES.items():
        address = "#runs" if page == "runs" else f"#{page}?{query}"
        yield judge(page, [load_ms(session, f"{web}/{address}", selector) for _ in range(ROUNDS)], PAGE_MS_MAX)
        if page in ("overview", "statistics"):
            times_ms = []
            for hour in range(ROUNDS):
                load_ms(session, f"{web}/{address}", selector)
                period = f"{address}&from={hour * 3600}&to={(hour + 2) * 3600}"
                times_ms.append(await_shown_ms(session, ".period strong", period))
            yield judge(f"{page}: a selection", times_ms, SELECTION_MS_MAX)


def main() -> int:
    akrida, generator = parse_programs(__doc__, "long_history")
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        port = restore(akrida, directory, [generator, "backup", str(RUNS)])
        with start_master(akrida, directory, port), open_browser(directory) as session:
            return int(show_goals("Pages, medians of five", list(measure(session, f"http://127.0.0.1:{port}"))))


if __name__ == "__main__":
    sys.exit(main())
