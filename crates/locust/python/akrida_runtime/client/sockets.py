"""What stock code takes for a socket on the transport path. It parses the same bytes, and gets the same errors."""

from __future__ import annotations

import errno
import io
import os
import socket
import ssl
import time
from typing import Any

from . import link as wire
from .call import Call, UseStock
from .link import Reply, Server, link
from .patches import watch_sockets
from .pools import Pool, Route, pool_of, seconds
from .tally import tally

HANDSHAKE_REASON = "the TLS handshake failed on the native connection"
# This machine is at its limit. The texts are those of `GeneratorFault` in Rust.
GENERATOR_ERRORS = {
    errno.EMFILE: "too many open files in this process",
    errno.ENFILE: "too many open files on this machine",
    errno.ENOBUFS: "no network buffers left",
}

patches = watch_sockets()
# Python's TLS library talks to some servers that ours does not, and has its own texts for the others.
failed_handshakes: set[Server] = set()


def check_native(call: Call, route: Route) -> None:
    """Raises `UseStock` unless a request may use our connections."""
    reason = call.stock_reason or patches.reason() or (route.server in failed_handshakes and HANDSHAKE_REASON)
    if reason:
        raise UseStock(reason)


class NativeSocket:
    """Serves one request. What is written is held back until the response is read, and both are one operation."""

    def __init__(self, call: Call, route: Route | None, timeout: object) -> None:
        """`route` is None for the call's next replay."""
        self.call, self.timeout_s = call, seconds(timeout)
        self.connect_s = self.timeout_s
        self.unsent, self.received, self.offset = bytearray(), b"", 0
        self.is_written = self.has_ended = self.is_closed = self.is_released = False
        self.fault = self.readers = 0
        self.began_us = call.waited_us
        self.replay: Reply | None = None
        self.interruption: BaseException | None = None
        self.addresses = b""
        self.pool: Pool
        if call.replays:
            self.pool, self.connection, self.replay, self.interruption = call.replays.pop(0)
        else:
            assert route is not None
            self.pool = pool_of(call.owner, route)
            self.connection = self.pool.acquire()

    def connect(self) -> None:
        try:
            reply = self.replay or self.perform(wire.CONNECT, b"")
            if self.replay is None or reply.flags & wire.IS_UNCONNECTED:
                self.call.add(reply)
                self.addresses = reply.body
                if reply.fault:
                    raise self.error_of(reply.fault, is_connecting=True)
        except BaseException:
            self.close()
            raise

    def perform(self, kind: int, payload: bytes) -> Reply:
        if self.connection.is_closed or self.is_released:
            raise OSError(errno.EBADF, os.strerror(errno.EBADF))
        began = time.perf_counter()
        try:
            return link.perform(self.connection, kind, payload, self.connect_s, self.timeout_s)
        except BaseException:
            self.call.add(wire.aborted_since(began))
            raise

    def error_of(self, fault: int, is_connecting: bool = False) -> BaseException:
        server = self.pool.route.server
        if fault == wire.LOOKUP_FAILED:
            return UseStock("the name lookup failed")
        if fault == wire.HANDSHAKE_FAILED:
            failed_handshakes.add(server)
            return UseStock(HANDSHAKE_REASON)
        if fault == wire.HANDSHAKE_TIMEOUT:
            return HandshakeTimeout()
        if fault == wire.TIMEOUT:
            return socket.timeout("The read operation timed out" if server.tls and not is_connecting else "timed out")
        if fault == wire.TLS_FAILED:
            return ssl.SSLError(ssl.SSL_ERROR_SSL, "[SSL] the TLS connection has failed")
        if fault in GENERATOR_ERRORS:
            tally.generator_errors[GENERATOR_ERRORS[fault]] += 1
        return OSError(fault, os.strerror(fault))

    def getsockname(self) -> tuple[str, int]:
        return self.address(0)

    def getpeername(self) -> tuple[str, int]:
        return self.address(1)

    def address(self, position: int) -> tuple[str, int]:
        if not self.addresses:
            raise OSError(errno.ENOTCONN, os.strerror(errno.ENOTCONN))
        host, _, port = self.addresses.decode().split()[position].rpartition(":")
        return host.strip("[]"), int(port)

    def settimeout(self, timeout: object) -> None:
        self.timeout_s = seconds(timeout)

    def sendall(self, data: bytes) -> None:
        if self.replay is not None:
            return
        self.unsent += data
        while len(self.unsent) > wire.PAYLOAD_BYTES_MAX:
            reply = self.perform(wire.SEND, bytes(self.unsent[: wire.PAYLOAD_BYTES_MAX]))
            del self.unsent[: wire.PAYLOAD_BYTES_MAX]
            self.call.add(reply)
            if reply.fault:
                self.unsent.clear()
                raise self.error_of(reply.fault, is_connecting=True)

    def recv(self, length: int) -> bytes:
        while self.offset == len(self.received):
            fault, self.fault = self.fault, 0
            if fault:
                raise self.error_of(fault)
            if self.has_ended:
                return b""
            self.receive()
        data = self.received[self.offset : self.offset + length]
        self.offset += len(data)
        return data

    def receive(self) -> None:
        request, self.unsent = bytes(self.unsent), bytearray()
        if request and self.call.first is None:
            self.call.first = (self.pool.route, request)
        reply, self.replay = self.replay or self.perform(wire.EXCHANGE if request else wire.READ, request), None
        self.call.add(reply, is_first_read=not self.is_written)
        interruption, self.interruption = self.interruption, None
        if interruption is not None:
            raise interruption
        self.is_written, self.received, self.offset = True, reply.wire_bytes(), 0
        self.fault, self.has_ended = reply.fault, bool(reply.flags & wire.HAS_ENDED)

    def head_s(self) -> float:
        """From the start of this request to the first byte of its response."""
        return max(self.call.first_byte_us - self.began_us, 0) / 1e6

    def makefile(self, _: str) -> io.BufferedReader[Any]:
        self.readers += 1
        return io.BufferedReader(SocketReader(self))

    def release(self) -> None:
        """Keeps the connection for the next request, unless bytes are left on it."""
        if not self.is_released:
            self.is_released = True
            if self.is_closed or self.fault or self.offset < len(self.received):
                self.connection.close()
            self.pool.release(self.connection)

    def close(self) -> None:
        """As with a real socket, the connection stays open for a file that is still being read."""
        self.is_closed = True
        if not self.readers:
            self.release()


class SocketReader(io.RawIOBase):
    def __init__(self, native: NativeSocket) -> None:
        self.socket = native

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        data = self.socket.recv(len(buffer))
        buffer[: len(data)] = data
        return len(data)

    def close(self) -> None:
        if not self.closed:
            super().close()
            self.socket.readers -= 1
            if self.socket.is_closed:
                self.socket.close()


class HandshakeTimeout(BaseException):
    """Passes the code that would take it for a timeout of connecting."""

    def as_python_has_it(self) -> OSError:
        return socket.timeout("The handshake operation timed out")
