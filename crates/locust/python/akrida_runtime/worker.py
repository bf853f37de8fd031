"""A process with users: Locust's `WorkerRunner`, connected to the bridge in its parent process."""

from __future__ import annotations

import atexit
import json
import logging
import math
import os
import signal
import sys
from collections import deque
from typing import Any, Callable

import gevent
import locust
from gevent.event import Event
from locust import argument_parser, env, log, main, runners
from locust.rpc import Message, zmqrpc

from . import listeners, messages
from .arguments import RUN_OPTIONS, CommandLine, UsageError, stock_names
from .arrivals import ArrivalPool
from .client import real_sockets
from .flush import flush
from .forks import block_if_forked, is_forked
from .local_modules import is_of_project
from .patching import module_of, wrap
from .recorder import UNREPORTED, Recorder
from .run_limits import exempt_startup, hold_tasks_after_run_time
from .run_link import RunLink
from .settings import protect_task_lists, set_options
from .signals import SignalHandlers, ignore_sigterm
from .users import STOP_GRACE_S, exit_if_user, let_requests_finish

# How long test_stop waits for the master's. A lost master side must not hold up the end.
MASTER_STOP_WAIT_S = 5.0
# Locust keeps a count for each second, and each error text, for as long as it runs. Rates need the last 12 seconds.
SECONDS_KEPT = 20
ERRORS_KEPT = 1_000
REPORT_INTERVAL_S = 1.0
# Messages that arrive during init, before their handlers are registered.
EARLY_MESSAGES_MAX = 10_000

# Set if the run has rows or arrivals. `external_runner.rs` writes it.
LINK_VARIABLE = "AKRIDA_RUN_LINK"

STOCK_KINDS = ("ack", "spawn", "stop", "reconnect", "heartbeat", "update_user_class", "spawning_complete")
# The master's listeners decide the exit code at the end of a run.
END_EVENTS = ("test_stopping", "test_stop", "quitting", "quit")
# Locust's, after an exception of a listener or a greenlet.
UNHANDLED_EXCEPTION_EXIT_CODE = 2


def run(configuration: dict[str, Any]) -> None:
    try:
        worker = Worker(configuration)
        # Threads and exit handlers of the file may send further requests.
        atexit.register(worker.finish)
        try:
            main.main()
        except SystemExit as error:
            worker.warn_of_exit_code(error.code)
            raise
        finally:
            worker.finish()
            if worker.deferred_exit:
                worker.deferred_exit()
    except UsageError as error:
        sys.exit(str(error))


class Worker:
    def __init__(self, configuration: dict[str, Any]) -> None:
        self.configuration = configuration
        self.runner: Any = None
        self.reader: Any = None
        self.stopper: Any = None
        # The greenlet that is sending the last report.
        self.last_reporter: Any = None
        self.has_sent_last_report = self.has_sent_quit = self.has_reported_error = False
        # Set by an `os._exit` that had to wait for the last report.
        self.deferred_exit: Callable[[], None] | None = None
        self.deadline: Any = None
        self.link_options = json.loads(os.environ.pop(LINK_VARIABLE, "null"))
        # The users of an open model.
        self.pool: ArrivalPool | None = None
        self.is_initialized, self.has_master_stopped = Event(), Event()
        self.early_messages: deque[Any] = deque(maxlen=EARLY_MESSAGES_MAX)
        self.warnings: set[str] = set()
        typed, arguments = configuration["typed"], configuration["arguments"]
        self.command_line = CommandLine(typed, arguments, [], configuration["stock_arguments"], True)
        sys.argv += configuration["own_arguments"]
        self.command_line.argv = list(sys.argv)
        # Locust calls this for each option of each spawn message, and builds its whole parser each time.
        stock = dict.fromkeys(stock_names() - set(RUN_OPTIONS))
        vars(argument_parser).update(default_args_dict=lambda: stock)
        # The master's timeout is measured by the wall clock, which may jump. This process exits with its parent.
        vars(runners).update(
            WORKER_REPORT_INTERVAL=REPORT_INTERVAL_S, CPU_MONITOR_INTERVAL=1.0, MASTER_HEARTBEAT_TIMEOUT=math.inf
        )
        # Older versions complain of newer messages. Custom messages without a handler get a warning of their own.
        runners.logger.addFilter(lambda record: "Unknown message type received" not in record.getMessage())
        wrap(gevent, "signal_handler", skip_sigterm)
        self.handled_signals: set[int] = set()
        self.signals = SignalHandlers(self.handled_signals.add)
        wrap(zmqrpc.Client, "send", self.send)
        wrap(zmqrpc.Client, "recv", self.receive)
        wrap(runners.WorkerRunner, "stats_reporter", self.report_once_initialized)
        protect_task_lists()
        if hasattr(env.Environment, "update_user_class"):
            wrap(env.Environment, "update_user_class", update_user_class)
        wrap(locust.events.init, "fire", self.init)
        listeners.on_listener_error(self.on_listener_error)
        listeners.on_slow_listener(self.warn)
        listeners.on_slow_task(self.warn)
        let_requests_finish()

    def init(self, fire: Callable[..., None], environment: Any, **arguments: Any) -> None:
        self.runner = runner = environment.runner
        real_sockets.provide_for(environment)
        options = self.configuration["options"]
        own = self.command_line.parse_own(self.configuration["own_arguments"], self.configuration["contested"])
        set_options(environment, {**options, **own})
        environment.host = options.get("host") or environment.host
        # Last, as these fire in reverse. A Locust worker has reported its errors by now, and exits with 0.
        environment.events.quitting._handlers.insert(0, lambda **_: runner.stats.errors.clear())
        # A worker would forget what it has reported, and code that watches the statistics would see next to nothing.
        self.recorder = Recorder(environment, on_reset=lambda: None, warn=self.warn)
        if self.configuration["capture"]:
            self.recorder.sampler.configure(self.configuration["capture"])
        handlers = environment.events.report_to_master._handlers
        handlers[:] = [self.fill_report if module_of(one) == "locust.stats" else one for one in handlers]
        listeners.on_spawn_error(runner, self.report_exception)
        listeners.on_late_stop_timeout(environment, self.warn)
        exempt_startup(runner)
        if self.link_options:
            self.pool = RunLink(self.link_options, self.recorder, self.report_exception).pool
        wrap(runner, "start_worker", self.start_unless_stopping)
        self.stock_quit = runner.quit
        wrap(runner, "quit", self.quit)
        wrap(gevent.get_hub(), "handle_system_error", self.handle_system_error)
        wrap(os, "_exit", self.exit_at_once)
        self.signals.quit_on_own_signal(runner)
        for event in (environment.events.test_stopping, environment.events.test_stop):
            wrap(event, "fire", self.fire_during_stop)
        wrap(environment.events.quitting, "fire", self.fire_after_last_report)
        os.register_at_fork(after_in_child=self.disconnect_child)
        fire(environment=environment, **arguments)
        # Older versions would go on.
        if log.unhandled_greenlet_exception:
            sys.exit(1)
        self.signals.end_init()
        self.is_initialized.set()
        self.signals.on_handler = self.warn_of_handler
        for number in self.handled_signals:
            self.warn_of_handler(number)

    def warn_of_handler(self, number: int) -> None:
        self.warn(f"the locustfile's handler of {signal.Signals(number).name} gets no signal that is sent to a worker")

    def report_once_initialized(self, report_forever: Callable[[Any], None], runner: Any) -> None:
        """The first report tells the bridge that this process is ready for users."""
        self.is_initialized.wait()
        report_forever(runner)

    def fill_report(self, data: dict[str, Any], **_: Any) -> None:
        # The file may have raised it, and the bridge takes a process that reports less often for stalled.
        vars(runners).update(WORKER_REPORT_INTERVAL=min(runners.WORKER_REPORT_INTERVAL, REPORT_INTERVAL_S))
        self.recorder.sampler.flush(self.notify)
        data.update(self.recorder.take_report(is_last=gevent.getcurrent() is self.last_reporter))
        statistics = self.runner.stats
        keep_last(ERRORS_KEPT, statistics.errors)
        for entry in (statistics.total, *statistics.entries.values()):
            keep_last(SECONDS_KEPT, entry.num_reqs_per_sec)
            keep_last(SECONDS_KEPT, entry.num_fail_per_sec)

    def report_before_reset(self) -> None:
        """The bridge and the master side wait for this report."""
        data: dict[str, Any] = {}
        self.runner.environment.events.report_to_master.fire(client_id=self.runner.client_id, data=data)
        self.notify("stats", {**data, messages.BEFORE_RESET: True})
        self.recorder.sampler.reset()

    # The transport.

    def send(self, send: Callable[[Any, Any], None], client: Any, message: Any) -> None:
        if is_forked():
            return
        self.has_sent_quit |= message.type == "quit"
        if message.type == "client_ready":
            send(client, Message(messages.INDEX, self.configuration["index"], message.node_id))
        body = message.serialize()
        if len(body) > messages.MESSAGE_BYTES_MAX and message.type != "stats":
            error = messages.MessageTooLarge(message, len(body))
            self.warn(str(error))
            raise error
        message.serialize = lambda: body
        send(client, message)

    def receive(self, receive: Callable[[Any], Any], client: Any) -> Any:
        self.reader = gevent.getcurrent()
        while True:
            block_if_forked()
            is_early = not self.is_initialized.is_set()
            message = receive(client) if is_early or not self.early_messages else self.early_messages.popleft()
            kind = message.type
            if kind == "spawn" and message.data["stop_timeout"] <= STOP_GRACE_S:
                # The bridge never asks for less than the grace period, which these users have anyway.
                message.data["stop_timeout"] = min(self.configuration["stop_timeout_s"], STOP_GRACE_S)
            if kind == "ack":
                # The bridge numbers only its own processes.
                message.data = {"index": self.configuration["index"]}
            if kind == "quit":
                self.begin_stop(self.end_run)
            elif kind == messages.RESET_SAMPLES:
                if not is_early:
                    self.report_before_reset()
            elif kind == messages.MASTER_STOPPED:
                self.has_master_stopped.set()
            elif kind in STOCK_KINDS or (self.runner and kind in self.runner.custom_messages):
                if self.early_messages and self.is_initialized.is_set() and is_early:
                    self.early_messages.append(message)
                else:
                    return message
            elif is_early:
                self.early_messages.append(message)
            else:
                self.warn(f"the master sent the message {kind!r}, for which this worker has no handler")

    def disconnect_child(self) -> None:
        """In a forked child, a ZeroMQ call on the inherited socket spins forever."""
        if self.reader is not gevent.getcurrent():
            gevent.kill(self.reader)
        self.runner.client.close()

    def notify(self, kind: str, data: object) -> None:
        try:
            self.runner.client.send(Message(kind, data, self.runner.client_id))
        except Exception:
            logging.exception("the bridge cannot be reached")

    def warn(self, text: str) -> None:
        if text not in self.warnings and len(self.warnings) < ERRORS_KEPT:
            self.warnings.add(text)
            self.notify(messages.WARNING, text)

    def report_exception(self, error: BaseException, suffix: str = "") -> None:
        self.has_reported_error = True
        self.notify("exception", listeners.exception_message(error, suffix))

    def on_listener_error(self, event: str | None, error: BaseException) -> None:
        self.has_reported_error = True
        if event is None:
            self.warn(f"a message handler raised {listeners.summarize(error)}")
        elif event in END_EVENTS:
            self.warn(f"a listener of {event} raised {listeners.summarize(error)}")
        elif event != "init":
            self.report_exception(error, listeners.OF_LISTENER)

    # The end.

    def start_unless_stopping(self, start: Callable[..., None], *arguments: Any, **keywords: Any) -> None:
        """Users that start during the stop would be killed in mid-request."""
        if self.stopper is None and self.pool is None:
            if self.deadline is None:
                self.deadline = hold_tasks_after_run_time(self.runner.environment)
            start(*arguments, **keywords)
        elif self.stopper is None and self.pool is not None:
            # The order is one for no users, and would stop those that arrivals have started.
            start(self.runner.user_classes_count)
            self.pool.set_available(True)

    def begin_stop(self, stop: Callable[[], None]) -> None:
        # Not by its truth value, which is false once it has ended.
        if self.stopper is None:
            self.stopper = gevent.spawn(stop)

    def end_run(self) -> None:
        def wait_for_master(**_: Any) -> None:
            self.runner._send_stats()
            self.notify(messages.USERS_STOPPED, None)
            self.has_master_stopped.wait(MASTER_STOP_WAIT_S)

        self.is_initialized.wait()
        if self.configuration["is_hosted"]:
            self.runner.environment.events.test_stop._handlers.insert(0, wait_for_master)
        self.report_and_quit()

    def report_and_quit(self) -> None:
        if self.pool:
            self.pool.set_available(False)
        try:
            # Users that have just ended are still in the group.
            gevent.sleep(0)
            self.runner.stop()
            self.last_reporter = gevent.getcurrent()
            self.runner._send_stats()
            self.has_sent_last_report = True
            if not self.recorder.side_entries.add_up():
                self.warn(
                    "the locustfile has changed single entries of a worker's environment.stats: no report shows that"
                )
        finally:
            self.stock_quit()

    def quit(self, _: Callable[[], None]) -> None:
        """Locust's own would lose what was measured since the last report."""
        is_first = self.stopper is None
        has_users = self.runner.target_user_count or self.runner.user_count
        if is_first and not has_users and is_of_project(sys._getframe(2)):
            self.warn("the locustfile called runner.quit() in a process without users; see the worker's log")
        self.begin_stop(self.report_and_quit)
        exit_if_user(self.runner)
        # A later call may come from a listener that the stop is waiting for.
        if is_first:
            self.stopper.join()

    def handle_system_error(self, handle: Callable[..., None], kind: type, error: Any, *more: Any) -> None:
        """After `sys.exit` the process would count as dead, and its successor would exit again."""
        if isinstance(error, SystemExit) and self.is_initialized.is_set() and not is_forked():
            gevent.spawn(self.exit, error)
        else:
            handle(kind, error, *more)

    def fire_during_stop(self, fire: Callable[..., None], **keywords: Any) -> None:
        """A listener's `sys.exit` must not end the stop before the last report."""
        try:
            fire(**keywords)
        except SystemExit as error:
            if is_forked():
                raise
            self.exit(error)

    def fire_after_last_report(self, fire: Callable[..., None], **keywords: Any) -> None:
        """Locust's `main` also gets here without a stop, if the file kills `runner.greenlet`."""
        if gevent.getcurrent().parent is None and not is_forked():
            self.begin_stop(self.report_and_quit)
            self.stopper.join()
        fire(**keywords)

    def exit_at_once(self, exit_process: Callable[[int], None], code: int) -> None:
        """Until the last report, `os._exit` acts as `sys.exit`."""
        is_running = self.is_initialized.is_set() and not self.has_sent_last_report and not is_forked()
        if is_running and is_of_project(sys._getframe(2)):
            self.deferred_exit = lambda: exit_process(code)
            raise SystemExit(code)
        self.warn_of_exit_code(code)
        self.finish()
        exit_process(code)

    def exit(self, error: SystemExit) -> None:
        text = f"the locustfile called sys.exit({error.code!r}) on a worker; runner.quit() ends one without an error"
        # Listeners of the end exit with the test's result, which cuts no load short.
        if error.code or self.stopper is None:
            self.notify("exception", {**listeners.exception_message(error), "msg": text})
        self.begin_stop(self.report_and_quit)

    def warn_of_exit_code(self, code: object) -> None:
        """As in Locust, it does not count: a listener that judges the statistics sees only a part of them here."""
        if not code or not self.has_sent_last_report:
            return
        if not log.unhandled_greenlet_exception or code != UNHANDLED_EXCEPTION_EXIT_CODE:
            self.warn(f"the locustfile set the exit code {code!r} on a worker, which does not change the run's")
        elif not self.has_reported_error:
            self.warn("a greenlet raised an exception on a worker, which does not fail the run; see the worker's log")

    def finish(self) -> None:
        """Leaves nothing unsent, so that the process can exit."""
        if self.runner is None or is_forked() or self.runner.client.socket.closed:
            return
        if self.has_sent_last_report:
            if self.recorder.has_unreported():
                self.warn(UNREPORTED)
            if not self.has_sent_quit:
                # A listener has exited before Locust's own.
                self.notify("quit", None)
        flush(self.runner)


def skip_sigterm(install: Callable[..., Any], number: int, *handler: Any, **keywords: Any) -> Any:
    return ignore_sigterm() if number == signal.SIGTERM else install(number, *handler, **keywords)


def update_user_class(update: Callable[[Any, Any], None], environment: Any, settings: Any) -> None:
    update(environment, settings)
    if environment.parsed_options.equal_weights:
        environment.assign_equal_weights()


def keep_last(count: int, entries: dict[Any, Any]) -> None:
    while len(entries) > count:
        del entries[next(iter(entries))]
