"""A connection to a port of a pod, through the API (pods/portforward): reaches what listens on its loopback too."""

from __future__ import annotations

import ssl
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from evenkeel.inputs.limits import ANSWER_MIB, MIB
from evenkeel.kube import pod_stream
from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.pod_stream import FORBIDDEN, StreamError
from evenkeel.snapshot.role import ALLOWED_BY
from evenkeel.snapshot.snapshot import Unreadable

TIMEOUT_S = 10.0


@contextmanager
def connected(client: Client, pod: Pod, port: int) -> Iterator[Any]:
    """A socket to the port. Raises `Unreadable` when forwarding is refused."""
    try:
        forwarded = pod_stream.opened(client, pod.namespace, pod.name, "portforward", [("ports", str(port))])
    except StreamError as error:
        raise Unreadable(f"{error}; {ALLOWED_BY}" if error.status == FORBIDDEN else f"{pod.name}: {error}") from error
    stream = forwarded.socket(port)
    stream.settimeout(TIMEOUT_S)
    try:
        yield stream
    finally:
        with suppress(OSError):
            stream.close()


def drained(stream: Any) -> bytes:
    """All that comes until the other end closes. Closing before that would break the forwarder's thread. Raises
    `Unreadable` for an answer that is too long.
    """
    parts: list[bytes] = []
    size = 0
    with suppress(OSError):
        while part := stream.recv(65536):
            parts.append(part)
            size += len(part)
            if size > ANSWER_MIB.value * MIB:
                raise Unreadable(str(ANSWER_MIB.passed("a pod's answer is longer than")))
    return b"".join(parts)


def http_get(client: Client, pod: Pod, port: int, path: str) -> bytes:
    """The body of a plain HTTP answer. Raises `Unreadable` when there is none."""
    with connected(client, pod, port) as stream:
        try:
            stream.sendall(f"GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode())
        except OSError as error:
            raise Unreadable(f"{pod.name}:{port}: {error}") from error
        head, _, body = drained(stream).partition(b"\r\n\r\n")
    if b" 200 " not in head[:40]:
        raise Unreadable(f"{pod.name}:{port}{path}: {head[:60].decode(errors='replace').strip() or 'no answer'}")
    return body


def certificate(client: Client, pod: Pod, port: int) -> bytes:
    """The certificate (DER) that a port serves with. It is looked at, not trusted. Raises `Unreadable`."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    with connected(client, pod, port) as stream:
        try:
            secured = context.wrap_socket(stream)
            found = secured.getpeercert(binary_form=True)
            secured.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
            drained(secured)
        except (OSError, ValueError) as error:
            raise Unreadable(f"{pod.name}:{port}: no TLS: {error}") from error
    if not found:
        raise Unreadable(f"{pod.name}:{port}: no certificate")
    return found
