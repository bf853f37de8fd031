"""Samples where a process spends its CPU time, while it is saturated. `python_time.rs` reads the result."""

from __future__ import annotations

import dis
import functools
import os
from collections import Counter
from enum import Enum, auto
from time import monotonic, process_time, thread_time
from types import CodeType, FrameType
from typing import Any

from .cpu_timer import CpuTimer
from .local_modules import is_installed, list_standard_libraries
from .patching import frames

# No multiple of it is a usual length of work, or of the kernel's tick.
PERIOD_S = 0.0071
# The limits of `generator_cpu` and `schedule_lag`: `BUSY_PERMILLE` and `LAG_DEGRADED` in Rust are the same.
BUSY_SHARE, LAG_US, LAG_QUANTILE = 0.8, 10_000, 0.99
# A process that shares its core lags below `BUSY_SHARE`. One that lags below this is blocked, and not computing.
LAGGING_SHARE_MIN = 0.1
LINES_PER_REPORT_MAX = 50
FILES_CACHED_MAX = 4096
LOCUSTS_LIBRARIES = {
    *("gevent", "geventhttpclient", "greenlet", "msgpack", "psutil", "zmq", "zope"),
    *("brotli", "certifi", "chardet", "charset_normalizer", "idna", "requests", "urllib3"),
}
RESUME = dis.opmap.get("RESUME")


class Origin(Enum):
    PROJECT = auto()
    AKRIDA = auto()
    LOCUST = auto()
    LOCUSTS_LIBRARY = auto()
    OTHER_PACKAGE = auto()
    # The standard library and generated code, which work for their caller.
    PYTHON = auto()


class Profiler:
    def __init__(self) -> None:
        self.timer = CpuTimer(PERIOD_S, self.sample)
        # Both count periods. The lines are those of the file's code.
        self.periods: Counter[Origin] = Counter()
        self.lines: Counter[tuple[CodeType, int]] = Counter()
        self.began, self.process_s, self.thread_s = monotonic(), process_time(), thread_time()
        self.sampled_until_s = 0.0

    def sample(self, _: int, frame: FrameType | None) -> None:
        # Python runs one handler for all signals that came during a call of C code.
        periods = int((thread_time() - self.sampled_until_s) / PERIOD_S)
        self.sampled_until_s += periods * PERIOD_S
        origin, frame = find_owner(frame.f_back if frame and is_entering(frame) else frame)
        self.periods[origin] += periods
        if frame:
            self.lines[frame.f_code, frame.f_lineno or frame.f_code.co_firstlineno] += periods

    def add_to(self, report: dict[str, Any], is_last: bool) -> None:
        """Adds the samples since the last report if that time was saturated, and then also samples until the next."""
        now, process_s, thread_s = monotonic(), process_time(), thread_time()
        used_s, main_s, elapsed_s = process_s - self.process_s, thread_s - self.thread_s, now - self.began
        self.began, self.process_s, self.thread_s = now, process_s, thread_s
        periods, lines, self.periods, self.lines = self.periods, self.lines, Counter(), Counter()
        is_saturated = used_s > BUSY_SHARE * elapsed_s or (
            used_s > LAGGING_SHARE_MIN * elapsed_s and is_lagging(report["akrida_schedule_lag"])
        )
        if is_saturated and self.timer.is_running:
            report["akrida_python_time"] = {
                "file_us": to_us(periods[Origin.PROJECT]),
                "locust_us": to_us(periods[Origin.LOCUST]),
                "akrida_us": to_us(periods[Origin.AKRIDA]),
                "threads_us": max(round((used_s - main_s) * 1e6), 0),
                "lines": [describe(*line, count) for line, count in lines.most_common(LINES_PER_REPORT_MAX)],
            }
        if is_last or not is_saturated:
            return self.timer.stop()
        if not self.timer.is_running:
            # Its first call imports modules, which a signal handler must not.
            list_standard_libraries()
            self.sampled_until_s = thread_time()
        self.timer.start()


def is_lagging(counts_by_us: dict[int, int]) -> bool:
    late = sum(count for lag_us, count in counts_by_us.items() if lag_us > LAG_US)
    return late > (1 - LAG_QUANTILE) * sum(counts_by_us.values())


def is_entering(frame: FrameType) -> bool:
    """Python looks for signals at the start of a function, which has then done nothing yet."""
    return frame.f_lasti < 0 or frame.f_code.co_code[frame.f_lasti] == RESUME


def find_owner(innermost: FrameType | None) -> tuple[Origin, FrameType | None]:
    """`PROJECT` and its frame, or `LOCUST` or `AKRIDA`. A library that the file calls counts for the calling line."""
    first: tuple[Origin, FrameType] | None = None
    for frame in frames(innermost):
        origin = find_origin(frame.f_code.co_filename, str(frame.f_globals.get("__name__")))
        if origin is Origin.PROJECT:
            return origin, frame
        if origin is not Origin.PYTHON:
            first = first or (origin, frame)
            if origin in (Origin.AKRIDA, Origin.LOCUST):
                break
    if first and first[0] is Origin.OTHER_PACKAGE:
        # A plugin, or a project that is installed.
        return Origin.PROJECT, first[1]
    return Origin.AKRIDA if first and first[0] is Origin.AKRIDA else Origin.LOCUST, None


@functools.lru_cache(maxsize=FILES_CACHED_MAX)
def find_origin(file: str, module: str) -> Origin:
    package = module.partition(".")[0]
    if package in (__package__, "akrida"):
        return Origin.AKRIDA
    if package == "locust":
        return Origin.LOCUST
    if file.startswith("<"):
        return Origin.PYTHON
    if package in LOCUSTS_LIBRARIES:
        return Origin.LOCUSTS_LIBRARY
    if not is_installed(file):
        return Origin.PROJECT
    return Origin.OTHER_PACKAGE if "-packages" + os.sep in file else Origin.PYTHON


def to_us(periods: int) -> int:
    return round(periods * PERIOD_S * 1e6)


def describe(code: CodeType, line: int, periods: int) -> list[object]:
    directory, file = os.path.split(code.co_filename)
    if file == "__init__.py":
        file = os.path.join(os.path.basename(directory), file)
    return [code.co_name, file.encode(errors="replace").decode(), code.co_firstlineno, line, to_us(periods)]
