"""Runs the real Karpenter on the local control plane. Its KWOK provider creates Node objects instead of machines.

The control plane needs the program from `binaries.obtain_karpenter`. That build listens on no port. The provider's own
command can't replace it, because it serves metrics and health checks on all interfaces.
"""

from __future__ import annotations

from contextlib import AbstractContextManager

import msgspec

from evenkeel.audit.rehearsal.api import Manifest, api_version, path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.settling import wait_for

NAME = "karpenter"
NODE_CLASS = {"group": api_version("KWOKNodeClass").partition("/")[0], "kind": "KWOKNodeClass", "name": "default"}
"""The `nodeClassRef` that every NodePool must have."""
_FLAGS = ("--disable-leader-election", "--disable-cluster-state-observability")


def definitions(plane: ControlPlane) -> list[Manifest]:
    """Return the CustomResourceDefinitions that Karpenter needs."""
    return msgspec.json.decode(plane.processes.output(NAME, ("crds",)), type=list[Manifest])


def start(plane: ControlPlane, crds: list[Manifest], node_start_s: int) -> None:
    """Create the `definitions` and start Karpenter. Each node joins `node_start_s` seconds after it is launched.

    Karpenter ends with the API server, so `ControlPlane.reset` does not bring it back.

    Raises:
        RehearsalError: The API server does not accept the definitions, or Karpenter can't be executed.
    """
    for crd in crds:
        plane.api.create(crd)
    for crd in crds:
        _wait_until_established(plane, crd["metadata"]["name"])
    spec = {"nodeRegistrationDelay": f"{node_start_s}s"}
    plane.api.create({"kind": NODE_CLASS["kind"], "metadata": {"name": NODE_CLASS["name"]}, "spec": spec})
    plane.processes.start(NAME, _FLAGS, {"KUBECONFIG": str(plane.kubeconfig)})


def paused(plane: ControlPlane) -> AbstractContextManager[None]:
    """Return a context in which Karpenter does nothing, so that it finds several changes at once."""
    return plane.processes.paused(NAME)


def drift(plane: ControlPlane, pool: str) -> None:
    """Change a NodePool's template, as a new machine image does, so that Karpenter replaces all of its nodes."""
    template = {"metadata": {"annotations": {"evenkeel.dev/drifted": "true"}}}
    plane.api.request("PATCH", path("NodePool", name=pool), {"spec": {"template": template}})


def _wait_until_established(plane: ControlPlane, name: str) -> None:
    def outstanding() -> str:
        crd = msgspec.json.decode(plane.api.request("GET", path("CustomResourceDefinition", name=name)))
        conditions = {each["type"]: each["status"] for each in crd["status"].get("conditions") or ()}
        return "" if conditions.get("Established") == "True" else f"CustomResourceDefinition {name} to be established"

    wait_for(plane.state, plane.check_programs, outstanding)
