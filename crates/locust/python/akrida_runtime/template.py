"""The template: a process that has imported the locustfile, runs no users, and forks the processes that do.

It forks where Locust's `--processes` does: after the import, and before the options are acted on.
"""

from __future__ import annotations

import atexit
import gc
import json
import os
import signal
import sys
from typing import Any

import psutil
from locust import main

from . import forks, parent
from .arguments import CommandLine, UsageError
from .channel import CONTROL
from .client.link import link
from .fork_server import ForkServer, close, fork_quietly
from .import_watch import ImportWatch
from .memory import ForkMemory
from .notices import notices
from .pairing import pairing
from .signals import SignalHandlers, ignore_sigterm
from .worker import Worker


def run(configuration: dict[str, Any]) -> None:
    """For a process that was started as a template."""
    ignore_sigterm()
    try:
        typed, arguments = configuration["typed"], configuration["arguments"]
        command_line = CommandLine(typed, configuration["stock_arguments"], True)
        command_line.set_worker_arguments(arguments, configuration["stock_arguments"], configuration["own_arguments"])
    except UsageError as error:
        sys.exit(str(error))
    template, watch = Template(configuration, command_line, SignalHandlers(lambda _: None)), ImportWatch()
    command_line.on_imported = lambda: template.serve(watch.finish(configuration["file"].split(",")))
    template.run_main()


class Template:
    def __init__(self, configuration: dict[str, Any], command_line: CommandLine, signals: SignalHandlers) -> None:
        self.control: int | None = configuration["descriptors"].get("template")
        self.command_line, self.signals = command_line, signals
        # Whether this process has become the template, or a child of it.
        self.has_served = False
        self.worker: Worker | None = None
        link.keep_definitions()

    def run_main(self) -> None:
        """Runs Locust's `main`, in which this process may become a worker."""
        try:
            main.main()
        except UsageError as error:
            if self.has_served:
                sys.exit(str(error))
            raise
        except SystemExit as error:
            if self.worker:
                self.worker.stop.warn_of_exit_code(error.code)
            raise
        finally:
            if self.worker:
                forks.let_fork_exit()
                self.worker.stop.finish()
                if self.worker.stop.deferred_exit:
                    self.worker.stop.deferred_exit()

    def split_off(self) -> None:
        """For a controller. Returns in it, and in each worker."""
        if self.control is None:
            return link.drop_definitions()
        share_heap()
        on_sigterm = signal.getsignal(signal.SIGTERM)
        if fork_quietly():
            close(self.control)
            return link.drop_definitions()
        # Otherwise the exit of the controller would not close them.
        null = os.open(os.devnull, os.O_WRONLY)
        os.dup2(null, 1)
        os.dup2(null, 2)
        os.setpgid(0, 0)
        self.signals.set_after_fork(on_sigterm)
        notices.send, self.signals.on_handler = None, lambda _: None
        self.serve({"files": {}, "state": None})

    def serve(self, described: dict[str, Any]) -> None:
        """Returns only in a worker."""
        self.has_served = True
        share_heap()
        on_sigterm, server = signal.getsignal(signal.SIGTERM), ForkServer(self.control or -1)
        body = json.dumps(described).encode()
        try:
            server.control.sendall(parent.HEADER.pack(len(body), CONTROL) + body)
        except OSError:
            os._exit(0)
        own = psutil.Process()
        resident_bytes = own.memory_info().rss
        # Exit handlers are for the processes that have run something.
        request = server.serve(prefers_no_fork=described["state"] is not None) or os._exit(0)
        close(request.status)
        forks.adopt_this_process()
        self.signals.set_after_fork(on_sigterm)
        self.become_worker(parent.attach(request.parent), None if own.pid == os.getpid() else resident_bytes)

    def become_worker(self, configuration: dict[str, Any], template_bytes: int | None) -> None:
        link.reopen(configuration["client"]["descriptor"])
        pairing.configure(configuration["is_paired"])
        arguments = (configuration[name] for name in ("arguments", "stock_arguments", "own_arguments"))
        self.command_line.set_worker_arguments(*arguments)
        self.worker = Worker(configuration, self.command_line, self.signals)
        if template_bytes is not None:
            self.worker.memory = ForkMemory(template_bytes, configuration["processes"])
        # Threads and exit handlers of the file may send further requests.
        atexit.register(self.worker.stop.finish)


def share_heap() -> None:
    """A collection in a child would write to all objects, and so copy their pages."""
    gc.collect()
    getattr(gc, "freeze", lambda: None)()
