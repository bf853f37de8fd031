"""Evaluates a load shape in advance, for runs whose master-side process is lost or missing.

This happens in a forked process, with simulated clocks and no side effects, so the live shape is untouched. A shape
that needs more than the time, the user count and the options has no result.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import time
import warnings
from contextlib import suppress
from types import SimpleNamespace
from typing import Any, NoReturn

import greenlet
from gevent import monkey

from .patching import is_json

TIMEOUT_S = 20
# The seconds after the run time in which the end of a shape is looked for. It may be one late by rounding.
LATER_SECONDS = range(2, 3600)

SIDE_EFFECTS = ("socket.", "subprocess.", "os.system", "os.exec", "os.posix_spawn", "os.fork", "os.kill")
FILE_EFFECTS = ("open", "os.listdir", "os.scandir", "os.mkdir", "os.remove", "os.rename", "os.rmdir")


class NeedsLiveRun(Exception):
    """A plan cannot hold what the shape asks for."""


def evaluate(shape: Any, options: dict[str, Any], request: dict[str, Any], lacks_init: bool) -> dict[str, Any]:
    """`lacks_init` if listeners of init are still to prepare what the shape may need."""
    description = {
        "name": type(shape).__name__,
        "uses_common_options": bool(getattr(shape, "use_common_options", False)),
    }
    reading, writing = os.pipe()
    with warnings.catch_warnings():
        # The child takes no locks of other threads.
        warnings.simplefilter("ignore", DeprecationWarning)
        child = monkey.get_original("os", "fork")()
    if child == 0:
        try:
            Evaluation(shape, options, writing).run(request, lacks_init)
        finally:
            os._exit(1)
    # gevent's own waits for its event loop.
    monkey.get_original("os", "close")(writing)
    with open(reading, "rb") as pipe:
        answers = [json.loads(line) for line in pipe]
    try:  # noqa: SIM105
        monkey.get_original("os", "waitpid")(child, 0)
    except ChildProcessError:
        # gevent's own handler has reaped it.
        pass
    if not answers:
        return {**description, "problem": f"it took more than {TIMEOUT_S} s"}
    return {**description, **answers[0], "ends_later": answers[-1].get("ends_later", False)}


class Evaluation:
    def __init__(self, shape: Any, options: dict[str, Any], answer: int) -> None:
        self.shape, self.answer = shape, answer
        self.run_time_s = options.get("run_time")
        self.seen: dict[str, Any] = {}
        self.now_s = 0.0
        shape.runner = SimpleNamespace(environment=SimpleNamespace(parsed_options=self.watch(options)), user_count=0)

    def watch(self, options: dict[str, Any]) -> SimpleNamespace:
        """Options that record which of them are read: the result holds only for these values."""
        seen = self.seen

        class Options(SimpleNamespace):
            def __getattribute__(self, name: str) -> Any:
                read = options if name == "__dict__" else [name]
                seen.update({one: options[one] for one in read if one in options})
                return super().__getattribute__(name)

        return Options(**options)

    def run(self, request: dict[str, Any], lacks_init: bool) -> NoReturn:
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.alarm(TIMEOUT_S)
        # Open files and connections are shared with the parent.
        null = os.open(os.devnull, os.O_RDWR)
        for descriptor in {int(name) for name in os.listdir("/dev/fd")} - {self.answer, null}:
            os.dup2(null, descriptor)
        began = time.time()
        vars(time).update(time=lambda: began + self.now_s, perf_counter=self.clock, monotonic=self.clock)
        greenlet.settrace(lambda *_: self.finish(problem="it waits"))
        sys.addaudithook(self.audit)
        try:
            stages, is_cut = self.stages(request)
        except Exception as error:
            needs_runner = isinstance(error, AttributeError) and SimpleNamespace.__name__ in str(error)
            is_broken = self.now_s == 0 and not needs_runner and not lacks_init and not isinstance(error, NeedsLiveRun)
            self.finish(problem=f"{type(error).__name__}: {error}", is_broken=is_broken)
        # The stages hold, whatever the shape does after the run time.
        self.write(stages=stages, is_cut=is_cut)
        self.finish(ends_later=is_cut and "run_time" in self.seen and self.ends_later())

    def ends_later(self) -> bool:
        """Whether it goes on after the run time to an end of its own, as when it adds a warm-up to that time."""
        # No run gets this far.
        with suppress(Exception):
            for second in range(1, LATER_SECONDS.stop):
                self.now_s += 1
                if self.shape.tick() is None:
                    return second in LATER_SECONDS
        return False

    def clock(self) -> float:
        return self.now_s

    def audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        is_import = event == "open" and str(arguments[0]).endswith((".py", ".pyc"))
        if event.startswith(SIDE_EFFECTS) or (event in FILE_EFFECTS and not is_import):
            self.finish(problem=f"it uses files, the network or other processes ({event})")

    def finish(self, **result: Any) -> NoReturn:
        self.write(**result)
        os._exit(0)

    def write(self, **result: Any) -> None:
        seen = {name: value for name, value in self.seen.items() if is_json(value)}
        data = json.dumps({**result, "seen": seen}).encode() + b"\n"
        while data:
            data = data[os.write(self.answer, data) :]

    def stages(self, request: dict[str, Any]) -> tuple[list[dict[str, Any]], bool]:
        """The stages, of which the last may be endless, and whether the run time cuts the shape short."""
        self.shape.reset_time()
        if request["ignores_run_time"]:
            self.run_time_s = None
        stages: list[dict[str, Any]] = []
        classes: list[str] = []
        users = 0.0
        while self.now_s < (self.run_time_s or request["seconds_max"]):
            tick = self.shape.tick()
            if tick is None:
                return stages, False
            target, rate = int(tick[0]), float(tick[1])
            # As in Locust, a choice of classes holds until the next one.
            classes = chosen_classes(tick) or classes
            stage = {"users": target, "spawn_rate": rate, "classes": classes}
            if not stages or any(stages[-1][key] != stage[key] for key in stage):
                stages.append({**stage, "seconds": 0})
            if len(stages) > request["stages_max"]:
                raise ValueError(f"it has more than {request['stages_max']} stages; --run-time limits them")
            stages[-1]["seconds"] += 1
            users = min(target, users + rate) if users < target else max(target, users - rate)
            self.shape.runner.user_count = int(users)
            self.now_s += 1
        if not self.run_time_s:
            stages[-1]["seconds"] = None
            return stages, False
        try:
            return stages, self.shape.tick() is not None
        except Exception:
            # No run gets this far.
            return stages, True


def chosen_classes(tick: tuple[Any, ...]) -> list[str]:
    classes = tick[2] if len(tick) > 2 and tick[2] else []
    fixed = [one.__name__ for one in classes if one.fixed_count]
    if fixed:
        raise NeedsLiveRun(f"it chooses {', '.join(fixed)}, which has a fixed_count")
    return [one.__name__ for one in classes]
