"""A target for what nginx cannot answer: a body in many chunks, and HTTP/1.0."""

from __future__ import annotations

import contextlib
import os
import selectors
import socket
import threading

EVENT = b'data: {"choices": [{"delta": {"content": "word"}}]}\n\n'
EVENTS = b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n%b0\r\n\r\n" % (
    b"%x\r\n%b\r\n" % (len(EVENT), EVENT) * 20
)
OLD = b"HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nok"


def start(cpu: int) -> str:
    """Serves until the process ends: `/events` with 20 events, and any other path in HTTP/1.0. Returns its URL."""
    listener = socket.create_server(("127.0.0.1", 0), backlog=1024)
    threading.Thread(target=serve, args=(listener, cpu), daemon=True).start()
    return f"http://127.0.0.1:{listener.getsockname()[1]}"


def serve(listener: socket.socket, cpu: int) -> None:
    os.sched_setaffinity(0, {cpu})
    selector = selectors.DefaultSelector()
    selector.register(listener, selectors.EVENT_READ)
    while True:
        for key, _ in selector.select():
            if key.data is None:
                connection, _ = listener.accept()
                selector.register(connection, selectors.EVENT_READ, connection)
            elif not answer(key.data):
                selector.unregister(key.data)
                key.data.close()


def answer(connection: socket.socket) -> bool:
    """Returns whether the connection stays open."""
    with contextlib.suppress(ConnectionError):
        wants_events = connection.recv(65536).startswith(b"GET /events ")
        connection.sendall(EVENTS if wants_events else OLD)
        return wants_events
    return False
