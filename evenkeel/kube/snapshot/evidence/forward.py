"""Connects to a pod's port through the API server (pods/portforward), which also reaches its loopback interface."""

from __future__ import annotations

import ssl
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from evenkeel.base.inputs.limits import MAX_RESPONSE_MIB, MIB
from evenkeel.kube import pod_stream
from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.pod_stream import FORBIDDEN, StreamError
from evenkeel.kube.snapshot.role import EVIDENCE_ROLE_HINT
from evenkeel.kube.snapshot.snapshot import Unreadable

TIMEOUT_S = 10.0


@contextmanager
def port_forward(client: Client, pod: Pod, port: int) -> Iterator[Any]:
    """Yield a socket that is connected to the pod's port.

    Raises:
        Unreadable: The port-forward could not be opened.
    """
    try:
        forwarded = pod_stream.open_stream(client, pod.namespace, pod.name, "portforward", [("ports", str(port))])
    except StreamError as error:
        raise Unreadable(
            f"{error}; {EVIDENCE_ROLE_HINT}" if error.status == FORBIDDEN else f"{pod.name}: {error}"
        ) from error
    stream = forwarded.socket(port)
    stream.settimeout(TIMEOUT_S)
    try:
        yield stream
    finally:
        with suppress(OSError):
            stream.close()


def read_until_closed(stream: Any) -> bytes:
    """Return all data until the peer closes the connection. Closing earlier would break the forwarder's thread.

    Raises:
        Unreadable: The data exceeds the size limit.
    """
    parts: list[bytes] = []
    size = 0
    with suppress(OSError):
        while part := stream.recv(65536):
            parts.append(part)
            size += len(part)
            if size > MAX_RESPONSE_MIB.value * MIB:
                raise Unreadable(str(MAX_RESPONSE_MIB.exceeded("a pod's response is larger than")))
    return b"".join(parts)


def http_get(client: Client, pod: Pod, port: int, path: str) -> bytes:
    """Send a plain HTTP GET to the pod and return the response body.

    Raises:
        Unreadable: There is no response, or its status is not 200.
    """
    with port_forward(client, pod, port) as stream:
        try:
            stream.sendall(f"GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode())
        except OSError as error:
            raise Unreadable(f"{pod.name}:{port}: {error}") from error
        head, _, body = read_until_closed(stream).partition(b"\r\n\r\n")
    if b" 200 " not in head[:40]:
        raise Unreadable(f"{pod.name}:{port}{path}: {head[:60].decode(errors='replace').strip() or 'no response'}")
    return body


def serving_certificate(client: Client, pod: Pod, port: int) -> bytes:
    """Return the certificate (DER) that the pod presents on this port, without verifying it.

    Raises:
        Unreadable: The connection or the TLS handshake failed.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    with port_forward(client, pod, port) as stream:
        try:
            secured = context.wrap_socket(stream)
            certificate = secured.getpeercert(binary_form=True)
            # This request only makes the server close the connection. Closing it first would break the forwarder's
            # thread.
            secured.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
            read_until_closed(secured)
        except (OSError, ValueError) as error:
            raise Unreadable(f"{pod.name}:{port}: the TLS connection failed: {error}") from error
    if not certificate:
        raise Unreadable(f"{pod.name}:{port} presented no TLS certificate")
    return certificate
