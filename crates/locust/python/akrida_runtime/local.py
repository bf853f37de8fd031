"""One process: Locust's `LocalRunner` starts and stops the users itself, and Akrida observes it."""

from __future__ import annotations

import functools
import time
from contextlib import suppress
from typing import Any, Callable, NoReturn

import gevent
import psutil
from locust.rpc import Message

from . import listeners
from .arrivals import ArrivalPool
from .channel import OWN_REPORT, Channel
from .controller import Controller, load_of
from .lifecycle import UserLifecycle
from .patching import wrap
from .profiler import Profiler
from .ramp_steps import LocalSteps
from .run_limits import hold_tasks_after_run_time
from .run_link import RunLink
from .uncaught import UncaughtExceptions

# Just before the end of each second of the run, where Akrida seals its statistics.
FIRST_REPORT_S = 0.9
REPORT_INTERVAL_S = 1.0
# How long the last arrivals of an open model are awaited, in addition to the stop timeout.
LAST_ARRIVALS_WAIT_S = 10.0


class LocalController(Controller):
    def __init__(self, channel: Channel, environment: Any) -> None:
        super().__init__(channel, environment)
        self.process = psutil.Process()
        self.reporter: Any = None
        self.profiler = Profiler()
        # The users of an open model.
        self.pool: ArrivalPool | None = None
        self.deadline: Any = None
        wrap(self.runner, "log_exception", self.log_exception)
        report = functools.partial(self.send, "exception")
        UncaughtExceptions(self.runner, report)
        self.steps = LocalSteps(self.runner)
        self.users = UserLifecycle(self.runner, self.steps, report)
        # Since the last reset.
        self.has_late_users = False
        environment.events.spawning_complete.add_listener(self.reset_after_late_start)

    def command_connect(self, options: dict[str, Any]) -> None:
        # The run may have been given up.
        with suppress(ConnectionRefusedError):
            self.pool = RunLink(options, self.recorder, self.report_exception).pool

    def command_capture(self, settings: dict[str, Any]) -> None:
        self.recorder.sampler.configure(settings)

    def command_start(self, _: None) -> None:
        if not self.is_open:
            self.deadline = hold_tasks_after_run_time(self.environment)
            self.command_launched(None)
        super().command_start(None)

    def command_launched(self, _: None) -> None:
        if self.stopper is None:
            self.reporter = gevent.spawn(self.report_forever)

    def command_stop(self, _: None) -> None:
        super().command_stop(None)
        if self.stopper is not None:
            self.stopper.link(lambda _: self.channel.emit("stopped", None))

    def start_users(self, start: Callable[..., Any], users: int, rate: float, **keywords: Any) -> None:
        if not self.is_open:
            self.channel.emit("load", load_of(users, rate))
        self.steps.begin_ramp(int(users), float(rate))
        start(users, rate, **keywords)
        if self.is_open:
            self.launch_after_test_start(load_of(users, rate))

    def reset_after_late_start(self, **_: Any) -> None:
        """The recorder passes on no reset of empty statistics, but this one also ends the time without users."""
        if self.environment.reset_stats and self.has_late_users:
            self.on_reset()

    def on_reset(self) -> None:
        self.has_late_users = False
        super().on_reset()

    def launch_after_test_start(self, load: dict[str, Any]) -> None:
        self.runner.spawning_greenlet.join()
        if self.stopper is None and self.pool is not None:
            self.pool.set_available(True)
            self.channel.emit("launch", {"load": load, "run_time_s": self.environment.parsed_options.run_time or None})

    def stop_test(self) -> None:
        pool, self.pool = self.pool, None
        if pool is not None and pool.is_available:
            pool.is_finished.wait((self.environment.stop_timeout or 0) + LAST_ARRIVALS_WAIT_S)
            pool.set_available(False)
        try:
            if self.is_started.is_set():
                self.stock_stop()
        finally:
            # The runner's stop does nothing while the test_start of a second test is still firing.
            gevent.killall(
                [one for one in (self.runner.shape_greenlet, self.runner.spawning_greenlet, self.deadline) if one]
            )
            if self.reporter:
                self.reporter.kill()
                self.report(is_last=True)
        if self.is_headless:
            self.runner.greenlet.kill(block=False)

    def exit(self, error: SystemExit) -> NoReturn:
        if self.reporter:
            self.report(is_last=True)
        super().exit(error)

    def report_forever(self) -> None:
        self.recorder.reported_at = time.monotonic()
        self.process.cpu_percent()
        due = time.monotonic() + FIRST_REPORT_S
        while True:
            gevent.sleep(due - time.monotonic())
            self.report()
            due += REPORT_INTERVAL_S * (1 + max(time.monotonic() - due, 0) // REPORT_INTERVAL_S)

    def report(self, is_last: bool = False) -> None:
        memory_bytes = self.process.memory_info().rss
        self.send("heartbeat", {"current_cpu_usage": self.process.cpu_percent(), "current_memory_usage": memory_bytes})
        self.recorder.sampler.flush(self.send)
        late_users = self.steps.count_late()
        self.has_late_users |= late_users > 0
        report = {**self.recorder.take_report(is_last), "akrida_late_users": late_users}
        self.profiler.add_to(report, is_last)
        self.send("stats", {**report, "user_classes_count": self.users.count_by_class()})

    def log_exception(self, log: Callable[..., None], node_id: str, msg: str, formatted_tb: str) -> None:
        log(node_id, msg, formatted_tb)
        self.send("exception", {"msg": str(msg), "traceback": str(formatted_tb)})

    def report_exception(self, error: BaseException, suffix: str = "") -> None:
        self.send("exception", listeners.exception_message(error, suffix))

    def report_listener_error(self, error: BaseException) -> None:
        self.report_exception(error, listeners.OF_LISTENER)

    def send(self, kind: str, data: dict[str, Any]) -> None:
        self.channel.send(OWN_REPORT, Message(kind, data, "local").serialize())
