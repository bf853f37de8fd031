"""ZeroMQ sends from a thread, and drops its queue at the exit. So a process first waits for the bridge."""

from __future__ import annotations

import time
from contextlib import suppress
from typing import Any

import zmq
from locust.rpc import Message

from . import messages

FLUSH_WAIT_S = 10.0


def flush(runner: Any) -> None:
    """Waits until the bridge has read all messages. After a timeout, the bridge reports what it lacks."""
    # Without gevent, so that the locustfile's greenlets do not go on.
    socket: zmq.Socket[bytes] = zmq.Socket.shadow(runner.client.socket.underlying)
    deadline = time.monotonic() + FLUSH_WAIT_S

    def remaining_ms() -> int:
        return max(int((deadline - time.monotonic()) * 1000), 0)

    with suppress(zmq.ZMQError):
        socket.setsockopt(zmq.SNDTIMEO, remaining_ms())
        socket.send(Message(messages.FLUSH, None, runner.client_id).serialize())
        while True:
            socket.setsockopt(zmq.RCVTIMEO, remaining_ms())
            if Message.unserialize(socket.recv()).type == messages.FLUSHED:
                return
