"""What a system says about itself: its images, how clients reach it, and who leads it if somebody does."""

from __future__ import annotations

import socket
import urllib.request
from base64 import b64decode
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlsplit

import msgspec
import yaml

from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, RestError, name
from evenkeel.lab import systems
from evenkeel.lab.artifacts.extras.extra import Extra
from evenkeel.prober.config import Target

NAMESPACE = "reference"  # that of the application which they serve; the manifests say it too
LABEL = "app.kubernetes.io/name"
ANSWER_S = 5.0


class Place(msgspec.Struct, frozen=True, kw_only=True):
    """Where a system runs."""

    cluster: Cluster
    rest: Rest
    namespace: str = NAMESPACE

    def path(self, kind: str) -> str:
        """Of the system's objects of this kind in the API."""
        return f"/api/v1/namespaces/{name(self.namespace)}/{kind}"

    def pods(self, system: str) -> list[Pod]:
        """In order of name. Raises `RestError`."""
        found = self.rest.items(self.path("pods"), Pod, {"labelSelector": f"{LABEL}={system}"})
        return sorted(found, key=lambda pod: pod.name)

    def answers(self, pods: Iterable[Pod], port: int, path: str) -> Iterator[dict[str, Any]]:
        """What each Ready pod answers to a GET, which the API server passes on to it. Raises `RestError`."""
        for pod in pods:
            if pod.ready:
                yield self.rest.get(f"{self.path('pods')}/{name(pod.name)}:{port}/proxy/{path}", dict)

    def secret(self, system: str, key: str = "password") -> str:
        """Raises `RestError`."""
        return b64decode(self.rest.get(f"{self.path('secrets')}/{name(system)}", dict)["data"][key]).decode()

    def address(self, node_port: int) -> str:
        """host:port that leads from here to a node port. Raises `RestError` where none does."""
        door = self.cluster.door(node_port)
        if door is None:
            raise RestError(f"node port {node_port} of cluster {self.cluster.name!r} can't be reached from here")
        return urlsplit(door).netloc

    def asked(self, node_port: int, text: str) -> str:
        """The whole answer to `text` of a server with a protocol of lines, such as Redis. Raises `RestError`."""
        host, _, port = self.address(node_port).partition(":")
        try:
            with socket.create_connection((host, int(port)), ANSWER_S) as connection:
                connection.sendall(text.encode())
                connection.shutdown(socket.SHUT_WR)  # a Sentinel knows no QUIT
                with connection.makefile("rb") as answer:
                    return answer.read(65536).decode(errors="replace")
        except OSError as error:
            raise RestError(f"node port {node_port} of cluster {self.cluster.name} does not answer: {error}") from error

    def http(
        self, node_port: int, path: str, method: str = "GET", body: bytes | None = None, headers: Mapping[str, str] = {}
    ) -> bytes:
        """What a server with HTTP answers. Raises `RestError`."""
        url = f"http://{self.address(node_port)}/{path}"
        try:
            request = urllib.request.Request(url, body, dict(headers), method=method)
            with urllib.request.urlopen(request, timeout=ANSWER_S) as answer:
                return bytes(answer.read())
        except OSError as error:
            raise RestError(f"{url}: {error}", error.code if isinstance(error, HTTPError) else 0) from error


class NotBuiltError(ClusterError):
    """This machine has never built the program that writes the system's manifest, so its lab can't have the system."""


class Right(msgspec.Struct, frozen=True):
    """Something that is asked of the API, in the system's namespace."""

    verb: str
    resource: str
    name: str = ""  # of the one object; empty: all


class Addition(msgspec.Struct, frozen=True, kw_only=True):
    """What `evenkeel lab add` starts."""

    name: str  # that of its manifest, too
    title: str
    purpose: str
    images: tuple[Extra, ...]
    needs: tuple[str, ...] = ()  # names of the systems that must serve before it does
    everywhere: bool = False  # it has pods on control-plane nodes, too
    secrets: tuple[str, ...] = ()  # keys of its Secret, each of which gets a password
    leaves: tuple[str, ...] = ()  # what `kubectl delete` must be told to remove what it has made elsewhere
    once_ready: Callable[[Place], None] | None = None  # may be called again: so it is after a `RestError`
    published: tuple[int, int] = (0, 0)  # pods, and bytes of memory, of objects that are not in its manifest

    @property
    def manifest(self) -> Path:
        return next(file for folder in systems.__path__ if (file := Path(folder, f"{self.name}.yaml")).exists())

    def objects(self) -> list[dict[str, Any]]:
        """Those of its manifest. Raises `NotBuiltError`."""
        return documents(self.manifest.read_text(encoding="utf-8"))

    def built(self, file: Path) -> Path:
        """A file that is made with its images. Raises `NotBuiltError`."""
        if not file.exists():
            raise NotBuiltError(f"{file} does not exist: run `evenkeel lab add {self.name}` first")
        return file

    def size(self) -> tuple[int, int]:
        """How many pods it has, and how many bytes of memory they reserve together."""
        pods, memory = self.published
        for one in documents(self.manifest.read_text(encoding="utf-8")):
            if replicas := one.get("spec", {}).get("replicas", 0):
                pods += replicas
                containers = one["spec"]["template"]["spec"]["containers"]
                memory += replicas * sum(int(quantity(c["resources"]["requests"]["memory"])) for c in containers)
        return pods, memory


def documents(text: str) -> list[dict[str, Any]]:
    """The objects in a stream of YAML."""
    return [dict(one) for one in yaml.load_all(text, yaml.CSafeLoader) if one]


class System(Addition, frozen=True, kw_only=True):
    """One that has clients. Its name is also that of its pods' label, of its Secret, and of its clients' Service."""

    node_port: int  # of that Service; each system has its own
    url: str  # what clients use, with {password} and {address}

    def address_for_clients(self, place: Place) -> str:
        """The URL for clients on this machine, with the password in it. Raises `RestError`."""
        password = place.secret(self.name) if self.secrets else ""
        return self.url.format(password=password, address=place.address(self.node_port))


class Led(System, frozen=True, kw_only=True):
    """One whose members agree on a leader."""

    leader: Callable[[Place], str]
    """The pod that the members agree is their leader; its own claim is not enough. Raises `RestError`."""
    probe: Callable[[Place], Target] | None = None
    """A request that only a leader can answer well, sent the way that clients go. Raises `RestError`.
    None if no single request can do that. Then only the writes (`keeps`) show an outage."""
    keeps: str | None = None  # what `url` needs at its end to have acknowledged writes followed; None: nobody can
    rights: tuple[Right, ...] = ()  # what `leader` and `probe` need


def probed(system: str, url: str, **more: Any) -> Target:
    """Ten times a second."""
    return Target(name=system, kind=system, url=url, interval_s=0.1, **more)
