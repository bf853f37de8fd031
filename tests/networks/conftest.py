"""A real nginx with several addresses, whose access log shows where requests went."""

import collections
import contextlib
import json
import os
import socket
import subprocess
import types

import pytest
from clusters import AKRIDA, WAIT_S, wait_for

ADDRESSES = [f"127.0.0.{last}" for last in range(2, 6)]
FIELDS = "uri", "server_addr", "remote_addr", "connection", "ssl_session_reused", "ssl_server_name", "status"
CONFIGURATION = """
user root; daemon off; master_process off; pid pid; error_log stderr; events {{}}
http {{
    log_format fields '{fields}';
    access_log access.log fields;
    ssl_certificate server.pem; ssl_certificate_key server.key; ssl_protocols {protocol};
    http2_max_concurrent_streams 2; keepalive_requests {keepalive};
    server {{
        {listen}
        location / {{ return 200 ok; }}
        location /slow {{ limit_rate 100k; try_files /file =404; root {root}; }}
        location /broken {{ if ($server_addr = 127.0.0.3) {{ return 500; }} return 200; }}
    }}
}}
"""


def reserve_port(stack):
    reserved = stack.enter_context(socket.socket())
    reserved.bind(("127.0.0.250", 0))
    return reserved.getsockname()[1]


def is_listening(address):
    with socket.socket() as probe:
        return probe.connect_ex(address) == 0


class Farm:
    """`shop.test`, with plain HTTP on one port and TLS on another."""

    def __init__(self, directory, stack):
        self.directory, self.stack = directory, stack
        self.ports = {scheme: reserve_port(stack) for scheme in ("http", "https")}

    def start(self, addresses=ADDRESSES, protocol="TLSv1.3", keepalive=1000):
        server = "-subj /CN=shop.test -addext subjectAltName=DNS:shop.test -addext basicConstraints=CA:FALSE"
        for name, options in {"ca": "-subj /CN=ca", "server": f"{server} -CA ca.pem -CAkey ca.key"}.items():
            command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes {options}"
            files = ["-keyout", f"{name}.key", "-out", f"{name}.pem"]
            subprocess.run([*command.split(), *files], cwd=self.directory, check=True, capture_output=True)
        plain, secure = self.ports.values()
        listen = "".join(f"listen {one}:{plain}; listen {one}:{secure} ssl http2;" for one in addresses)
        fields = " ".join(f"${field}" for field in FIELDS)
        text = CONFIGURATION.format(
            fields=fields, listen=listen, protocol=protocol, keepalive=keepalive, root=self.directory
        )
        (self.directory / "nginx.conf").write_text(text)
        (self.directory / "file").write_bytes(b"x" * 30_000)
        server = subprocess.Popen(["/usr/sbin/nginx", "-p", self.directory, "-c", "nginx.conf", "-e", "stderr"])
        self.stack.enter_context(server)
        self.stack.callback(server.kill)
        wait_for("nginx", lambda: is_listening((addresses[-1], secure)))

    def silence(self, address):
        """The kernel drops attempts to connect to a listener whose queue is full."""
        place = address, self.ports["http"]
        self.stack.enter_context(socket.create_server(place, backlog=0))
        self.stack.enter_context(socket.create_connection(place))

    def run(self, scenario, *arguments, scheme="http", host="shop.test", addresses=ADDRESSES, **variables):
        """The result has our `summary`, and nginx's `requests`."""
        file = "locustfile.py" if "from locust" in scenario else "s.yml"
        (self.directory / file).write_text(scenario)
        server = f"{host}:{self.ports[scheme]}"
        options = ["-H", f"{scheme}://{server}", "--resolve", f"{server}:{','.join(addresses)}"]
        options += ["--cacert", "ca.pem"] if scheme == "https" else []
        command = [AKRIDA, "-f", file, "--headless", "--only-summary", "--summary-json", "s.json", *options]
        done = subprocess.run(
            [*command, *arguments],
            cwd=self.directory,
            env=os.environ | variables,
            capture_output=True,
            text=True,
            timeout=WAIT_S,
        )
        print(done.stderr[-3000:])
        done.summary = json.loads((self.directory / "s.json").read_text())
        done.counts = done.summary["totals"]["requests"], done.summary["totals"]["failures"]
        log = self.directory / "access.log"
        lines = log.read_text().splitlines() if log.exists() else []
        done.requests = [types.SimpleNamespace(**dict(zip(FIELDS, line.split(), strict=True))) for line in lines]
        done.count_by = lambda *keys: collections.Counter(
            " ".join(getattr(request, key) for key in keys) for request in done.requests
        )
        return done


@pytest.fixture
def farm(tmp_path):
    with contextlib.ExitStack() as stack:
        yield Farm(tmp_path, stack)
