"""What surrounds a cluster: a server that records requests, and a firewall in front of a master."""

import collections
import contextlib
import http.server
import socket
import socketserver
import threading

WORKER_PREFIX = "generator-"


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, address, handler):
        super().__init__(address, handler)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request, client_address):
        # Clients are killed.
        with contextlib.suppress(OSError):
            super().finish_request(request, client_address)

    def close(self):
        self.shutdown()
        self.server_close()


class RecorderHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        with self.server.lock:
            self.server.counts[self.path] += 1
            hold, self.server.hold = self.server.hold, None
        if hold:
            hold(self.path)
        self.answer(500 if self.path.startswith("/broken") else 200)

    def do_POST(self):
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if len(body) == length:
            self.server.posts.append((self.headers, body))
            self.answer(200)

    def answer(self, status):
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class Recorder(Server):
    """Counts GETs by path and keeps POSTs: a target, a receiver of webhooks, or a collector."""

    def __init__(self):
        self.counts, self.posts, self.lock = collections.Counter(), [], threading.Lock()
        self.hold = None
        super().__init__(("127.0.0.1", 0), RecorderHandler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.url = f"http://{self.address}"

    @contextlib.contextmanager
    def holding(self):
        """Keeps the next GET unanswered. Yields a list that gets its path."""
        paths, released = [], threading.Event()

        def hold(path):
            paths.append(path)
            released.wait()

        with self.lock:
            self.hold = hold
        try:
            yield paths
        finally:
            released.set()


def hang_up(*connections):
    for connection in connections:
        with contextlib.suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)


class FirewallHandler(socketserver.BaseRequestHandler):
    def handle(self):
        self.greeting = greeting = self.request.recv(65536)
        self.server.handlers.append(self)
        if self.has_fault("close"):
            return
        with socket.create_connection(("127.0.0.1", self.server.server_address[1])) as master:
            back = threading.Thread(target=self.forward, args=(master, self.request), daemon=True)
            back.start()
            self.forward(self.request, master, greeting)
            back.join()

    def has_fault(self, fault):
        return self.server.fault == fault and self.server.victim.encode() in self.greeting

    def forward(self, source, sink, data=b""):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := data or source.recv(65536):
                if not self.has_fault("drop"):
                    sink.sendall(data)
                data = b""
        if not self.has_fault("drop"):
            hang_up(source, sink)


class Firewall(Server):
    """Forwards a port of HOST to the master on 127.0.0.1. It knows a worker by the name in its greeting."""

    HOST = "127.0.0.2"

    def __init__(self, port):
        self.fault, self.victim, self.handlers = None, WORKER_PREFIX, []
        super().__init__((self.HOST, port), FirewallHandler)

    def block_workers(self, fault, victim=WORKER_PREFIX):
        """`close` ends their connections. `drop` passes nothing on, not even the end of a connection."""
        self.victim, self.fault = victim, fault
        hang_up(*(handler.request for handler in self.handlers if handler.has_fault("close")))
