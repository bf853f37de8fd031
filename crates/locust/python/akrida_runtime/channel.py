"""The socket to the parent process. A frame is its length, an address and a body; `frames.rs` is the other end."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import gevent
from gevent import socket
from gevent.event import Event

from .forks import block_if_forked
from .parent import HEADER

# The body is a command or an event, in JSON.
CONTROL = 0xFFFFFFFF
# The body is a message of Locust's protocol about this process. Lower addresses are positions of workers.
OWN_REPORT = 0xFFFFFFFE

READ_BYTES = 256 * 1024
# Senders wait while more is unwritten.
BUFFER_BYTES_MAX = 16 * 1024 * 1024


class Channel:
    def __init__(self, descriptor: int) -> None:
        self.socket = socket.socket(fileno=descriptor)
        os.register_at_fork(after_in_child=self.socket.close)
        self.unread = bytearray()
        self.unwritten = bytearray()
        self.has_output, self.is_flushed = Event(), Event()
        self.is_flushed.set()
        # One writer: a sender that is killed in mid-frame would corrupt the stream.
        self.writer = gevent.spawn(self.write_forever)

    def send(self, address: int, body: bytes) -> None:
        if len(self.unwritten) > BUFFER_BYTES_MAX:
            self.flush()
        self.unwritten += HEADER.pack(len(body), address)
        self.unwritten += body
        self.is_flushed.clear()
        self.has_output.set()

    def emit(self, event: str, value: object) -> None:
        # Lone surrogates are not valid in the parent's strings.
        self.send(CONTROL, json.dumps({event: value}, default=str, ensure_ascii=False).encode(errors="replace"))

    def flush(self) -> None:
        self.is_flushed.wait()

    def receive(self) -> Iterator[tuple[int, bytes]]:
        while True:
            while len(self.unread) >= HEADER.size:
                length, address = HEADER.unpack_from(self.unread)
                end = HEADER.size + length
                if len(self.unread) < end:
                    break
                body = bytes(self.unread[HEADER.size : end])
                del self.unread[:end]
                yield address, body
            try:
                data = self.socket.recv(READ_BYTES)
            except ConnectionResetError:
                data = b""
            except OSError:
                block_if_forked()
                raise
            if not data:
                raise SystemExit(1)
            self.unread += data

    def write_forever(self) -> None:
        while True:
            self.has_output.wait()
            self.has_output.clear()
            data, self.unwritten = self.unwritten, bytearray()
            # Once the other end has closed the socket, output is dropped, so that no `flush` waits forever.
            with suppress(OSError):
                self.socket.sendall(data)
            if not self.unwritten:
                self.is_flushed.set()


def parse_command(body: bytes) -> tuple[str, Any]:
    """The name and the argument of a command."""
    command = json.loads(body)
    return (command, None) if isinstance(command, str) else next(iter(command.items()))
