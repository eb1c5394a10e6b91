"""The description of a system that the lab can deploy: its images, its clients' URL, and how to find its leader."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.systems import ApiPermission, LeaderProbe, SystemAccess
from evenkeel.kube.quantities import quantity
from evenkeel.lab import systems
from evenkeel.lab.artifacts.extras.extra import ExtraImage


class NotBuiltError(ClusterError):
    """The system's manifest is generated with its images, and these have not been built on this machine."""


class Component(msgspec.Struct, frozen=True, kw_only=True):
    """A component that `evenkeel lab add` deploys."""

    name: str  # also the name of its manifest
    title: str
    purpose: str
    images: tuple[ExtraImage, ...]
    depends_on: tuple[str, ...] = ()  # the names of the systems that must be ready before this one
    runs_on_control_plane: bool = False  # whether it also has pods on control-plane nodes
    secrets: tuple[str, ...] = ()  # the keys of its Secret, each of which gets a random password
    cleanup_arguments: tuple[str, ...] = ()  # `kubectl delete` arguments for objects that it creates elsewhere
    post_deploy: Callable[[SystemAccess], None] | None = None  # setup after its pods are ready; retried on `RestError`
    operand_condition: str = "Ready"  # the status condition of each of `operands` that is waited for
    generated_size: tuple[int, int] = (0, 0)  # the pods and bytes of memory of objects outside its manifest

    @property
    def manifest(self) -> Path:
        """The path of the component's manifest."""
        return next(file for folder in systems.__path__ if (file := Path(folder, f"{self.name}.yaml")).exists())

    def objects(self) -> list[dict[str, Any]]:
        """Return the component's Kubernetes objects.

        Raises:
            NotBuiltError: They are generated with its images, which have not been built.
        """
        return parse_documents(self.manifest.read_text(encoding="utf-8"))

    def operands(self) -> list[dict[str, Any]]:
        """Return the custom resources that are applied once `objects` are ready, and are deleted with them."""
        return []

    def require_built(self, file: Path) -> Path:
        """Return the path of a file that is generated with the component's images.

        Raises:
            NotBuiltError: The file does not exist.
        """
        if not file.exists():
            raise NotBuiltError(f"{file} does not exist: run `evenkeel lab add {self.name}` first")
        return file

    def size(self) -> tuple[int, int]:
        """Return the number of the component's pods, and the bytes of memory that they request in total."""
        pods, memory = self.generated_size
        for document in parse_documents(self.manifest.read_text(encoding="utf-8")):
            if replicas := document.get("spec", {}).get("replicas", 0):
                pods += replicas
                containers = document["spec"]["template"]["spec"]["containers"]
                memory += replicas * sum(int(quantity(c["resources"]["requests"]["memory"])) for c in containers)
        return pods, memory


def parse_documents(text: str) -> list[dict[str, Any]]:
    """Return the non-empty documents of a YAML stream."""
    return [dict(document) for document in yaml.load_all(text, yaml.CSafeLoader) if document]


class Operator(Component, frozen=True, kw_only=True):
    """An operator from the manifest that its project publishes, with a custom resource in the component's manifest."""

    upstream_manifest: Callable[[], Path]  # where building the images puts it
    namespace: str  # of the operator
    kind: str  # of the custom resource

    def objects(self) -> list[dict[str, Any]]:
        upstream = parse_documents(self.require_built(self.upstream_manifest()).read_text(encoding="utf-8"))
        own = [item for item in super().objects() if item["kind"] != self.kind]
        return [*own, *map(self._adapt_to_lab, upstream)]

    def operands(self) -> list[dict[str, Any]]:
        return [item for item in super().objects() if item["kind"] == self.kind]

    def _adapt_to_lab(self, item: dict[str, Any]) -> dict[str, Any]:
        """Set the namespace of an upstream object, and make the operator run the first of the component's images."""
        if item["kind"] in ("ConfigMap", "Deployment", "Secret", "Service", "ServiceAccount"):
            item["metadata"]["namespace"] = self.namespace
        if item["kind"] == "Deployment":
            [container] = item["spec"]["template"]["spec"]["containers"]
            container |= {"image": self.images[0].reference, "imagePullPolicy": "IfNotPresent"}
        return item


class System(Component, frozen=True, kw_only=True):
    """A component that has clients. Its name is also its pods' label value and the name of its Secret and Service."""

    node_port: int  # the node port of that Service, unique among the systems
    url: str  # the clients' URL, with the placeholders {password} and {address}

    def client_url(self, access: SystemAccess) -> str:
        """Return the URL for clients on this machine, including the password.

        Raises:
            RestError: The Secret cannot be read, or the node port is unreachable.
        """
        password = access.secret(self.name) if self.secrets else ""
        return self.url.format(password=password, address=access.address(self.node_port))


class LeaderElectedSystem(System, frozen=True, kw_only=True):
    """A system whose members elect a leader. It implements `evenkeel.kube.clusters.systems.LeaderBasedSystem`."""

    leader: Callable[[SystemAccess], str]
    """Return the name of the pod that the members agree is their leader, or raise `RestError`."""
    probe: Callable[[SystemAccess], LeaderProbe] | None = None
    """Return a probe through the clients' Service that succeeds only while there is a leader, or raise `RestError`.

    This is None if no single request can show that. Then only the check of acknowledged writes shows an outage.
    """
    write_check_suffix: str | None = None  # appended to `url` to check acknowledged writes; None if unsupported
    permissions: tuple[ApiPermission, ...] = ()  # what `leader` and `probe` need
