"""Uses the socket of a stream, for test_native_client.py."""

import socket

import locust
import probe


class Reader(locust.HttpUser):
    host, wait_time = probe.TARGET, probe.ONCE

    @locust.task
    def read_peers(self):
        try:
            responses = [self.client.get("/page", stream=True) for _ in range(3)]
            copies = [socket.fromfd(one.raw.fileno(), socket.AF_INET, socket.SOCK_STREAM) for one in responses]
            probe.note("peers", [copy.getpeername()[0] for copy in copies])
        finally:
            self.environment.runner.quit()
