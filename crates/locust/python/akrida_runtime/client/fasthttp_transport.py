"""The transport path of `FastHttpUser`: geventhttpclient runs as it is, with our sockets."""

from __future__ import annotations

import os
import ssl
from typing import Any, Callable

import gevent.socket
import gevent.ssl
from geventhttpclient import client, connectionpool, response
from locust.contrib import fasthttp

from ..patching import wrap
from . import hosts
from .call import Call, UseStock, count_stock_exchange, current_call, time_module
from .link import Server, Tls
from .pools import Route, close_pools, route_to, seconds
from .sockets import HandshakeTimeout, NativeSocket, Restart, check_body, check_native

STOCK_POOLS = (connectionpool.ConnectionPool, connectionpool.SSLConnectionPool)
STOCK_CONTEXTS = (getattr(fasthttp, "insecure_ssl_context_factory", None), gevent.ssl.create_default_context)


class HostNotAllowed(OSError):
    pass


def install() -> None:
    vars(fasthttp).update(time=time_module())
    wrap(client.HTTPClient, "request", request)
    wrap(client.HTTPClientPool, "close", close)
    wrap(response.HTTPSocketResponse, "_read_headers", read_headers)


def request(
    stock: Callable[..., Any], http_client: Any, method: str, request_uri: str, body: Any = b"", headers: Any = None
) -> Any:
    """Each hop of a call comes through here, on every path but the fast one."""
    call = current_call()
    if call is None or not isinstance(call.owner, client.HTTPClientPool):
        return stock(http_client, method, request_uri, body, headers or {})
    refusal, connections = hosts.refusal(http_client.host, http_client.port), http_client._connection_pool
    if http_client.use_proxy:
        refusal = refusal or hosts.refusal(connections._connection_host, connections._connection_port)
    if refusal:
        call.stock_reason = "the host is not allowed"
        raise HostNotAllowed(refusal)
    try:
        route = call.replays[0].pool.route if call.replays else route_of(call, http_client, body, headers)
        pool = NativePool(call, route)
        native = object.__new__(type(http_client))
        vars(native).update(vars(http_client), _connection_pool=pool)
        try:
            answer = stock(native, method, request_uri, body, headers)
        except Restart:
            answer = stock(native, method, request_uri, body, headers)
    except UseStock as fallback:
        call.stock_reason = fallback.reason
    else:
        answer.akrida_head_s = pool.socket and pool.socket.head_s()
        return answer
    return stock(http_client, method, request_uri, body, headers)


def route_of(call: Call, http_client: Any, body: object, headers: Any) -> Route:
    pool, options = http_client._connection_pool, call.owner.client_args
    if http_client.use_proxy:
        raise UseStock("a proxy")
    check_body(body or None)
    if any(str(name).lower() == "expect" for name in (*(headers or ()), *http_client.default_headers)):
        raise UseStock("an Expect header")
    if type(pool) not in STOCK_POOLS or pool.disable_ipv6 or pool._closed:
        raise UseStock("a custom connection pool")
    tls = None
    if http_client.ssl:
        context = pool.ssl_context
        is_verified = context.verify_mode != ssl.CERT_NONE
        # The pool's `Host` header would be the name in the handshake.
        has_host = any(str(name).lower() == "host" for name in options.get("headers") or ())
        is_custom = options.get("ssl_options") or has_host or is_verified != context.check_hostname
        if is_custom or options.get("ssl_context_factory") not in STOCK_CONTEXTS:
            raise UseStock("custom TLS settings")
        tls = Tls(os.path.abspath(pool.ssl_options["ca_certs"]) if is_verified else None, offers_alpn=False)
    server = Server(http_client.host, http_client.port, tls)
    route = route_to(server, pool.size, pool.size, (seconds(pool.connection_timeout), seconds(pool.network_timeout)))
    check_native(call, route)
    return route


def close(stock: Callable[[Any], None], pool: Any) -> None:
    close_pools(pool)
    stock(pool)


def read_headers(stock: Callable[..., None], answer: Any, *arguments: Any, **options: Any) -> None:
    if isinstance(answer._sock, gevent.socket.socket):
        count_stock_exchange()
    stock(answer, *arguments, **options)


class NativePool:
    """Takes the place of geventhttpclient's pool for one hop. The stock pool keeps Python's own connections."""

    def __init__(self, call: Call, route: Route) -> None:
        self.call, self.route, self.size = call, route, route.idle_max
        self.socket: NativeSocket | None = None

    def get_socket(self) -> NativeSocket:
        is_first, self.socket = self.socket is None, NativeSocket(self.call, self.route, self.route.timeouts_s[0])
        try:
            self.socket.connect(may_restart=is_first)
        except HandshakeTimeout as timeout:
            raise self.connect_timeout(timeout.as_python_has_it()) from None
        except TimeoutError as timeout:
            raise self.connect_timeout(timeout) from None
        self.socket.settimeout(self.route.timeouts_s[1])
        return self.socket

    def connect_timeout(self, cause: OSError) -> OSError:
        """geventhttpclient has its own error for this since 2.7."""
        kind, server = getattr(connectionpool, "ConnectTimeoutError", None), self.route.server
        return kind(f"connecting to {server.host}:{server.port} timed out") if kind else cause

    def return_socket(self, used: NativeSocket) -> None:
        used.release()

    def release_socket(self, used: NativeSocket) -> None:
        used.close()
