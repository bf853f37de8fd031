"""A target that speaks every protocol on one port, has one fault, and counts the requests that it has received."""

import contextlib
import socket
import struct
import threading
import time

import h2.config
import h2.connection
import h2.events
import h2.exceptions
import wsproto
import wsproto.events

TRICKLE_GAP_S = 0.3
# Long enough to trickle for longer than any run.
PADDING = b"x" * 100


def answer(reply):
    reply.begin()
    reply.write(reply.body)
    reply.end()


def hang(reply):
    pass


def hang_in_body(reply):
    reply.begin()
    reply.write(reply.body[:20])


def trickle(reply):
    hang_in_body(reply)
    for byte in reply.body[20:]:
        reply.write(bytes([byte]))
        time.sleep(TRICKLE_GAP_S)


def reset(reply):
    reply.begin()
    reply.reset()


def end_early(reply):
    hang_in_body(reply)
    reply.close()


def refuse(reply):
    reply.refuse()


# What each fault does, by the endpoint and the seconds since the first request.
FAULTS = {
    "healthy": lambda name, age_s: answer,
    "all-hang": lambda name, age_s: hang,
    "one-hangs": lambda name, age_s: hang if name == "pay" else answer,
    "hangs-at-end": lambda name, age_s: hang if age_s > 3 else answer,
    "hangs-in-body": lambda name, age_s: hang_in_body if name == "pay" else answer,
    "resets": lambda name, age_s: reset if name == "pay" else answer,
    "trickles": lambda name, age_s: trickle if name == "pay" else answer,
    "login-fails": lambda name, age_s: refuse if name == "login" else answer,
    "ends-early": lambda name, age_s: end_early if name == "pay" else answer,
    "recovers": lambda name, age_s: refuse if 1 < age_s < 3 else answer,
}


class Http1Reply:
    def __init__(self, connection, is_stream=False):
        self.connection = connection
        self.content_type = b"text/event-stream" if is_stream else b"text/plain"
        self.body = b"data: one\n\ndata: " + PADDING + b"\n\n"

    def begin(self):
        head = b"HTTP/1.1 200 OK\r\nContent-Type: %b\r\nTransfer-Encoding: chunked\r\n\r\n"
        self.connection.sendall(head % self.content_type)

    def write(self, data):
        self.connection.sendall(b"%x\r\n%b\r\n" % (len(data), data))

    def end(self):
        self.write(b"")

    def refuse(self):
        self.connection.sendall(b"HTTP/1.1 500 Error\r\nContent-Length: 0\r\n\r\n")

    def close(self):
        self.connection.shutdown(socket.SHUT_RDWR)

    def reset(self):
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        # Wakes the reading thread, which closes the socket.
        self.connection.shutdown(socket.SHUT_RD)


class WebSocketReply(Http1Reply):
    def begin(self):
        self.write(bytes([0x81, len(self.body)]))

    def write(self, data):
        self.connection.sendall(data)

    def refuse(self):
        self.write(b"\x88\x02" + (1011).to_bytes(2, "big"))


class Http2Reply:
    def __init__(self, send, stream, is_grpc):
        self.send, self.stream, self.is_grpc = send, stream, is_grpc
        message = bytes([0x0A, len(PADDING)]) + PADDING
        self.body = struct.pack(">BI", 0, len(message)) + message

    def begin(self):
        header = ("content-type", "application/grpc") if self.is_grpc else ("content-length", str(len(self.body)))
        self.send("send_headers", self.stream, [(":status", "200"), header])

    def write(self, data):
        self.send("send_data", self.stream, data)

    def end(self):
        if self.is_grpc:
            self.send("send_headers", self.stream, [("grpc-status", "0")], True)
        else:
            self.send("end_stream", self.stream)

    close = end

    def refuse(self):
        of_grpc = [(":status", "200"), ("content-type", "application/grpc"), ("grpc-status", "13")]
        self.send("send_headers", self.stream, of_grpc if self.is_grpc else [(":status", "500")], True)

    def reset(self):
        self.send("reset_stream", self.stream, 2)


def spawn(function, *arguments):
    def run():
        # The client may leave at any time.
        with contextlib.suppress(OSError, h2.exceptions.ProtocolError):
            function(*arguments)

    threading.Thread(target=run, daemon=True).start()


class Target:
    """The last segment of a path names the endpoint. Opening a WebSocket is a request, and so is each message."""

    def __init__(self, fault=FAULTS["healthy"]):
        self.fault, self.received, self.first_at = fault, [], None
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        spawn(self.accept)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        while True:
            spawn(self.serve, self.listener.accept()[0])

    def serve(self, connection):
        with connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            is_http2 = connection.recv(3, socket.MSG_PEEK | socket.MSG_WAITALL) == b"PRI"
            (self.serve_http2 if is_http2 else self.serve_http1)(connection)

    def handle(self, path, reply):
        self.received.append(path)
        self.first_at = self.first_at or time.monotonic()
        spawn(self.fault(path.rpartition("/")[2], time.monotonic() - self.first_at), reply)

    def serve_http1(self, connection):
        head = b""
        while data := connection.recv(65536):
            head += data
            if head.endswith(b"\r\n\r\n"):
                path = head.split()[1].decode()
                if path.startswith("/ws/"):
                    return self.serve_websocket(connection, path, head)
                self.handle(path, Http1Reply(connection, path.startswith("/events/")))
                head = b""

    def serve_websocket(self, connection, path, data):
        peer = wsproto.WSConnection(wsproto.ConnectionType.SERVER)
        while data:
            peer.receive_data(data)
            for event in peer.events():
                if isinstance(event, wsproto.events.Request):
                    self.received.append(path)
                    connection.sendall(peer.send(wsproto.events.AcceptConnection()))
                elif isinstance(event, wsproto.events.Message):
                    self.handle(path, WebSocketReply(connection))
                elif isinstance(event, wsproto.events.CloseConnection):
                    return connection.sendall(peer.send(event.response()))
            data = connection.recv(65536)

    def serve_http2(self, connection):
        peer = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False, header_encoding="utf-8"))
        lock, paths = threading.Lock(), {}

        def send(method, *arguments):
            with lock:
                result = getattr(peer, method)(*arguments)
                connection.sendall(peer.data_to_send())
                return result

        send("initiate_connection")
        while data := connection.recv(65536):
            for event in send("receive_data", data):
                if isinstance(event, h2.events.RequestReceived):
                    paths[event.stream_id] = dict(event.headers)[":path"]
                elif isinstance(event, h2.events.StreamEnded):
                    path = paths.pop(event.stream_id)
                    self.handle(path, Http2Reply(send, event.stream_id, path.startswith("/Shop/")))
