"""The interface between faults and the stateful systems, such as Redis or Kafka, that a provider can deploy."""

from __future__ import annotations

import socket
import urllib.request
from base64 import b64decode
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, Protocol
from urllib.error import HTTPError
from urllib.parse import urlsplit

import msgspec

from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, quote_name

NAMESPACE = "reference"  # the namespace of the reference application; the manifests repeat it
LABEL = "app.kubernetes.io/name"  # the pod label whose value is the system's name
RESPONSE_TIMEOUT_S = 5.0


class SystemAccess(msgspec.Struct, frozen=True, kw_only=True):
    """Provides access to the pods, Secrets and node ports of the systems in one namespace.

    Methods that send a request raise `RestError` if it fails.
    """

    cluster: Cluster
    rest: Rest
    namespace: str = NAMESPACE

    def path(self, kind: str) -> str:
        """Return the API path of a core resource, such as `pods`, in the namespace."""
        return f"/api/v1/namespaces/{quote_name(self.namespace)}/{kind}"

    def pods(self, system: str) -> list[Pod]:
        """Return the system's pods, sorted by name."""
        pods = self.rest.items(self.path("pods"), Pod, {"labelSelector": f"{LABEL}={system}"})
        return sorted(pods, key=lambda pod: pod.name)

    def pod_responses(self, pods: Iterable[Pod], port: int, path: str) -> Iterator[dict[str, Any]]:
        """Yield each Ready pod's JSON response to a GET request through the API server's pod proxy."""
        for pod in pods:
            if pod.ready:
                yield self.rest.get(f"{self.path('pods')}/{quote_name(pod.name)}:{port}/proxy/{path}", dict)

    def secret(self, system: str, key: str = "password") -> str:
        """Return the decoded value of a key in the system's Secret."""
        return b64decode(self.rest.get(f"{self.path('secrets')}/{quote_name(system)}", dict)["data"][key]).decode()

    def address(self, node_port: int) -> str:
        """Return the `host:port` at which this machine reaches a node port.

        Raises:
            RestError: The cluster's provider knows no such address.
        """
        url = self.cluster.node_port_url(node_port)
        if url is None:
            raise RestError(
                f"node port {node_port} of cluster {self.cluster.name!r} can't be reached from this machine: "
                "no address is known for it"
            )
        return urlsplit(url).netloc

    def tcp_request(self, node_port: int, text: str) -> str:
        """Send `text` to a node port over TCP, and return up to 64 KiB of the response.

        Raises:
            RestError: The node port is unreachable, or does not respond.
        """
        host, _, port = self.address(node_port).partition(":")
        try:
            with socket.create_connection((host, int(port)), RESPONSE_TIMEOUT_S) as connection:
                connection.sendall(text.encode())
                connection.shutdown(socket.SHUT_WR)  # Redis Sentinel has no QUIT command
                with connection.makefile("rb") as response:
                    return response.read(65536).decode(errors="replace")
        except OSError as error:
            raise RestError(
                f"node port {node_port} of cluster {self.cluster.name} does not respond: {error}; "
                "check that the pods behind it are Ready"
            ) from error

    def http(
        self, node_port: int, path: str, method: str = "GET", body: bytes | None = None, headers: Mapping[str, str] = {}
    ) -> bytes:
        """Send an HTTP request to a node port, and return the response body.

        Raises:
            RestError: The node port is unreachable, or the response has an error status.
        """
        url = f"http://{self.address(node_port)}/{path}"
        try:
            request = urllib.request.Request(url, body, dict(headers), method=method)
            with urllib.request.urlopen(request, timeout=RESPONSE_TIMEOUT_S) as response:
                return bytes(response.read())
        except OSError as error:
            raise RestError(f"{url}: {error}", error.code if isinstance(error, HTTPError) else 0) from error


class ApiPermission(msgspec.Struct, frozen=True):
    """An RBAC permission that is needed in the system's namespace."""

    verb: str
    resource: str
    name: str = ""  # the name of one object, or empty for all objects of the resource


class LeaderProbe(msgspec.Struct, frozen=True):
    """A request that succeeds only while a system has a leader. A `tcp://` URL sends just the body."""

    url: str
    method: str = "GET"
    headers: dict[str, str] = {}
    body: str = ""  # `{seq}` becomes the number of the request
    expect: str = ""  # a successful response's body contains this text


class LeaderBasedSystem(Protocol):
    """A replicated system whose members elect a leader, which faults can kill."""

    @property
    def name(self) -> str:
        """The system's name, which is also the value of `LABEL` on its pods."""

    @property
    def title(self) -> str:
        """The system's name in messages and reports."""

    @property
    def node_port(self) -> int:
        """The node port of the Service that clients use."""

    @property
    def leader(self) -> Callable[[SystemAccess], str]:
        """A function that returns the name of the pod that the members agree is their leader, or raises `RestError`."""

    @property
    def probe(self) -> Callable[[SystemAccess], LeaderProbe] | None:
        """A function that returns a probe which succeeds only while there is a leader; None if there is none."""

    @property
    def write_check_suffix(self) -> str | None:
        """The text to append to `client_url` for checking acknowledged writes; None if they cannot be checked."""

    @property
    def permissions(self) -> tuple[ApiPermission, ...]:
        """The permissions that `leader` and `probe` need."""

    def client_url(self, access: SystemAccess) -> str:
        """Return the URL for clients on this machine, including the password, or raise `RestError`."""
