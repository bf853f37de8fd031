"""The connection to the socket of a run that has rows or arrivals. `extensions/protocol.rs` lists the messages."""

from __future__ import annotations

from contextlib import suppress
from typing import Any, Callable

import gevent
from gevent import socket

from .arrivals import ArrivalPool
from .channel import Channel, parse_command
from .recorder import Recorder
from .rows import Rows


class RunLink(Channel):
    """Unlike the channel to the parent, it ends with its run, and the process goes on."""

    def __init__(self, options: dict[str, Any], recorder: Recorder, on_error: Callable[[BaseException], None]) -> None:
        """`on_error` is called when a user of an open model cannot be created."""
        with socket.socket(socket.AF_UNIX) as connecting:
            # A path, or on Linux an abstract name.
            address = options["address"]
            connecting.connect(address if address.startswith("/") else "\0" + address)
            super().__init__(connecting.detach())
        self.is_closed = False
        self.rows = Rows(self, recorder.environment.runner)
        self.pool = ArrivalPool(self, self.rows, recorder, on_error) if options["is_open"] else None
        gevent.spawn(self.read_until_closed)

    def emit(self, event: str, value: object) -> None:
        if not self.is_closed:
            super().emit(event, value)

    def read_until_closed(self) -> None:
        handlers: dict[str, Callable[[Any], None]] = {"row": self.rows.take_answer, "no_row": self.rows.take_answer}
        if self.pool:
            handlers.update(start=self.pool.start, serve=self.pool.serve, stop=self.pool.stop, finish=self.pool.finish)
        with suppress(OSError, SystemExit):
            for _, body in self.receive():
                name, argument = parse_command(body)
                if name in handlers:
                    handlers[name](argument)
        self.is_closed = True
        self.rows.close()
        if self.pool:
            self.pool.finish()
        self.writer.kill()
        self.socket.close()
