"""A grpcio server for probe/service.proto, with reflection. It logs each call, and runs until its input ends.

usage: server.py DIRECTORY CONNECTION_AGE_MS

DIRECTORY has server.pem and server.key, and gets calls.log. It prints its plain port and its TLS port.
"""

from __future__ import annotations

import itertools
import os
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import grpc
from google.protobuf import json_format
from grpc_reflection.v1alpha import reflection

types = grpc.protos("probe/types.proto")
services = grpc.services("probe/service.proto")
CODES = {code.value[0]: code for code in grpc.StatusCode}


class Log(grpc.ServerInterceptor):
    """Writes the method of each call whose headers have arrived."""

    def __init__(self, path: Path) -> None:
        self._file = path.open("ab", buffering=0)

    def intercept_service(self, continuation: Any, details: Any) -> Any:
        self._file.write(f"{details.method}\n".encode())
        return continuation(details)


def compare(request: Any, context: grpc.ServicerContext) -> Any:
    expected = dict(context.invocation_metadata())["x-expected-bin"]
    if json_format.Parse(expected, types.Sample()) != request:
        context.abort(grpc.StatusCode.INVALID_ARGUMENT, json_format.MessageToJson(request, indent=None))
    context.send_initial_metadata([("x-deadline", str(round(context.time_remaining() / 3600)))])
    context.set_trailing_metadata([("x-raw-bin", request.raw)])
    return request


def answer(request: Any, context: grpc.ServicerContext) -> Any:
    if request.number:
        context.abort(CODES[request.number], request.text)
    context.set_compression(grpc.Compression.Gzip)
    return types.Order(text=request.text * 1000)


def hang(_request: Any, context: grpc.ServicerContext) -> Iterator[Any]:
    ended = threading.Event()
    if context.add_callback(ended.set):
        ended.wait()
    yield from ()


def count(request: Any, _context: grpc.ServicerContext) -> Iterator[Any]:
    for number in range(request.number) if request.number else itertools.count():
        yield types.Order(number=number)


def add_up(requests: Iterator[Any], _context: grpc.ServicerContext) -> Any:
    return types.Order(number=sum(request.number for request in requests))


def echo(requests: Iterator[Any], _context: grpc.ServicerContext) -> Iterator[Any]:
    yield from requests


def main() -> None:
    directory, age_ms = Path(sys.argv[1]), int(sys.argv[2])
    options = [("grpc.max_connection_age_ms", age_ms), ("grpc.so_reuseport", 0)]
    server = grpc.server(ThreadPoolExecutor(32), interceptors=[Log(directory / "calls.log")], options=options)
    methods = {"Compare": compare, "Answer": answer, "Hang": hang, "Count": count, "Sum": add_up, "Echo": echo}
    services.add_ProbeServicer_to_server(type("Probe", (), methods), server)
    reflection.enable_server_reflection(["probe.Probe"], server)
    identity = ((directory / "server.key").read_bytes(), (directory / "server.pem").read_bytes())
    plain = server.add_insecure_port("127.0.0.1:0")
    secure = server.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([identity]))
    server.start()
    print(plain, secure, flush=True)
    sys.stdin.read()
    os._exit(0)


if __name__ == "__main__":
    main()
