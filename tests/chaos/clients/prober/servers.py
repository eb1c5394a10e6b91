"""Servers on the loopback interface for probes to be sent to."""

from __future__ import annotations

import socket
import socketserver
import ssl
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from http.client import parse_headers
from threading import Thread
from typing import Any, NamedTuple

import grpc
from grpc_health.v1 import health, health_pb2, health_pb2_grpc


class Request(NamedTuple):
    """A request as the server received it."""

    line: str
    headers: dict[str, str]  # names in lower case
    body: bytes
    certificate: Any  # the client's


def response(status: int = 200, body: bytes = b"hello") -> list[bytes]:
    return [b"HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body)]


@contextmanager
def http_server(
    respond: Callable[[Request], Sequence[bytes]] = lambda _: response(),
    *,
    tls: ssl.SSLContext | None = None,
    host: str = "127.0.0.1",
) -> Iterator[tuple[int, list[Request]]]:
    """Yield the port and the requests so far. Each response is sent piece by piece, then the connection is closed."""
    requests: list[Request] = []

    class Server(socketserver.ThreadingTCPServer):
        address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        daemon_threads = True
        request_queue_size = 256

        def finish_request(self, request: Any, client_address: Any) -> None:
            with suppress(OSError), tls.wrap_socket(request, server_side=True) if tls else request as connection:
                serve(connection)

    def serve(connection: Any) -> None:
        with connection.makefile("rb") as stream:
            line = stream.readline().decode("latin-1").strip()
            if not line:
                return
            headers = {name.lower(): value for name, value in parse_headers(stream).items()}
            body = stream.read(int(headers.get("content-length", 0)))
        request = Request(line, headers, body, connection.getpeercert() if tls else None)
        requests.append(request)
        for piece in respond(request):
            connection.sendall(piece)
            time.sleep(0.002)

    with Server((host, 0), socketserver.BaseRequestHandler) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server.server_address[1], requests
        finally:
            server.shutdown()


@contextmanager
def grpc_server(pair: tuple[bytes, bytes] | None = None) -> Iterator[int]:
    """Yield the port of gRPC's own health server, with TLS if a certificate and key are given.

    The server and `shop.Up` are serving, `shop.Down` is not. A check of `shop.Leaving` starts a graceful shutdown.
    """

    class Health(health.HealthServicer):
        def Check(self, request: Any, context: Any) -> Any:  # noqa: N802
            if request.service == "shop.Leaving":
                server.stop(grace=10)
                time.sleep(0.2)
            return super().Check(request, context)

    servicer = Health()
    servicer.set("shop.Up", health_pb2.HealthCheckResponse.SERVING)
    servicer.set("shop.Leaving", health_pb2.HealthCheckResponse.SERVING)
    servicer.set("shop.Down", health_pb2.HealthCheckResponse.NOT_SERVING)
    server = grpc.server(ThreadPoolExecutor(4))
    health_pb2_grpc.add_HealthServicer_to_server(servicer, server)
    if pair is None:
        port = server.add_insecure_port("127.0.0.1:0")
    else:
        port = server.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([pair[::-1]]))
    server.start()
    try:
        yield port
    finally:
        server.stop(0).wait()
