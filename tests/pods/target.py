"""The target of all runs. It counts the requests under each /NAME/, and fails them if NAME starts with `failing`.

/count/NAME returns that number. After /finish/NAME, those requests get 204, which tells the k6 script to end.
"""

import collections
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

counts = collections.Counter()
finished = set()
lock = threading.Lock()


def answer(path):
    _, first, second = path.split("/")
    if first == "count":
        return 200, str(counts[second])
    if first == "finish":
        finished.add(second)
        return 200, ""
    counts[first] += 1
    if first in finished:
        return 204, ""
    return 500 if first.startswith("failing") else 200, ""


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        with lock:
            status, body = answer(self.path)
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128


if __name__ == "__main__":
    Server(("10.200.0.1", 8000), Handler).serve_forever()
