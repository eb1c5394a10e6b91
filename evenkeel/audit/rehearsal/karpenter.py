"""Runs the real Karpenter on the local control plane. Its KWOK provider creates Node objects instead of machines.

The control plane needs the Karpenter build from `binaries.obtain_karpenter`, which listens on no port. The KWOK
provider's standard binary can't be used instead, because it serves metrics and health checks on all interfaces.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta

import msgspec

from evenkeel.audit.rehearsal.api import Manifest, api_version, path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.manifests import fields
from evenkeel.audit.rehearsal.settling import wait_for
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.model.simulation.upgrades.providers.karpenter import DO_NOT_DISRUPT, INITIALIZED_LABEL, opts_out

NAME = "karpenter"
NODE_CLASS = {"group": api_version("KWOKNodeClass").partition("/")[0], "kind": "KWOKNodeClass", "name": "default"}
"""The `nodeClassRef` that every NodePool must have."""
NO_DISRUPTION = ({"nodes": "0"},)
"""The budgets of a NodePool that Karpenter must leave alone."""
_HASH_ANNOTATION = "karpenter.sh/nodepool-hash"
_POLL_S = 1.0
_REACTION_S = 40.0  # Karpenter polls every 10 s, validates a consolidation for 15 s, and batches pods for up to 10 s
_FLAGS = ("--disable-leader-election", "--disable-cluster-state-observability")


def definitions(plane: ControlPlane) -> list[Manifest]:
    """Return the CustomResourceDefinitions that Karpenter needs."""
    return msgspec.json.decode(plane.processes.output(NAME, ("crds",)), type=list[Manifest])


def install(plane: ControlPlane, crds: list[Manifest]) -> None:
    """Create the `definitions`, and the class of all nodes.

    Raises:
        RehearsalError: The API server does not accept them.
    """
    for crd in crds:
        plane.api.create(crd)
    for crd in crds:
        _wait_until_established(plane, crd["metadata"]["name"])
    plane.api.create({"kind": NODE_CLASS["kind"], "metadata": {"name": NODE_CLASS["name"]}, "spec": {}})


def start(
    plane: ControlPlane,
    node_start_s: float,
    instance_types: Sequence[Manifest] = (),
    settings: Mapping[str, str] | None = None,
) -> None:
    """Start Karpenter, after `install` or a reset. Each node joins `node_start_s` seconds after it is launched.

    Without `instance_types`, it has those of its KWOK provider. `settings` are its environment variables.

    Raises:
        RehearsalError: Karpenter can't be executed.
    """
    spec = {"nodeRegistrationDelay": f"{node_start_s:.0f}s"}
    plane.api.request("PATCH", path(NODE_CLASS["kind"], name=NODE_CLASS["name"]), {"spec": spec})
    variables = {**(settings or {}), "KUBECONFIG": str(plane.kubeconfig)}
    if instance_types:
        file = plane.processes.directory / "instance-types.json"
        file.write_bytes(msgspec.json.encode(instance_types))
        variables["INSTANCE_TYPES_FILE_PATH"] = str(file)
    plane.processes.start(NAME, _FLAGS, variables)


def adopt(plane: ControlPlane, node: Node, claim: Manifest) -> None:
    """Before `start`, make an existing node look as if Karpenter had launched it for this new NodeClaim."""
    provider_id = f"kwok://{node.name}"
    labels = {
        "karpenter.sh/registered": "true",
        INITIALIZED_LABEL: "true",
        f"{NODE_CLASS['group']}/kwoknodeclass": NODE_CLASS["name"],
    }
    metadata = {"labels": labels, "finalizers": ["karpenter.sh/termination"]}
    plane.api.patch(node, {"metadata": metadata, "spec": {"providerID": provider_id}})
    now = datetime.now(UTC).isoformat(timespec="seconds")
    conditions = [
        {"type": name, "status": "True", "reason": name, "message": "", "lastTransitionTime": now}
        for name in ("Launched", "Registered", "Initialized", "Ready")
    ]
    status = fields(node.status, "capacity", "allocatable")
    status |= {"providerID": provider_id, "nodeName": node.name, "conditions": conditions}
    name = plane.api.create(claim)["metadata"]["name"]
    plane.api.request("PATCH", f"{path('NodeClaim', name=name)}/status", {"status": status})


def node_claims(plane: ControlPlane) -> list[Manifest]:
    """Return all NodeClaims."""
    return plane.api.list_manifests("NodeClaim")


def drift(plane: ControlPlane, order: Sequence[str]) -> None:
    """Make Karpenter see the nodes named in `order` as outdated (drifted), as a new machine image does.

    Karpenter replaces empty nodes first, and the others by the time at which it noticed their drift. These times are
    rewritten to follow `order`. Until this returns, the NodePools must have a disruption budget of 0, so that Karpenter
    does not begin early.

    Raises:
        RehearsalError: Karpenter does not notice the drift.
    """

    def claims() -> list[Manifest]:
        return [claim for claim in node_claims(plane) if claim["status"].get("nodeName") in order]

    def wait_until_all(holds: Callable[[Manifest], object], what: str) -> None:
        wait_for(plane.state, plane.check_programs, lambda: "" if all(map(holds, claims())) else what)

    wait_until_all(lambda claim: _HASH_ANNOTATION in claim["metadata"].get("annotations", {}), "Karpenter to start")
    outdated = {"metadata": {"annotations": {_HASH_ANNOTATION: "of an earlier template"}}}
    for claim in claims():
        plane.api.request("PATCH", path("NodeClaim", name=claim["metadata"]["name"]), outdated)
    wait_until_all(_drift_condition, "Karpenter to notice the drift")
    now = datetime.now(UTC)
    with plane.processes.paused(NAME):
        for claim in claims():
            noticed = now - timedelta(seconds=len(order) - order.index(claim["status"]["nodeName"]))
            _drift_condition(claim)["lastTransitionTime"] = noticed.isoformat(timespec="seconds")
            url = f"{path('NodeClaim', name=claim['metadata']['name'])}/status"
            plane.api.request("PATCH", url, {"status": {"conditions": claim["status"]["conditions"]}})


def set_budgets(plane: ControlPlane, budgets: Mapping[str, Sequence[Manifest]]) -> None:
    """Give each named NodePool these disruption budgets."""
    for pool, pool_budgets in budgets.items():
        plane.api.request("PATCH", path("NodePool", name=pool), {"spec": {"disruption": {"budgets": pool_budgets}}})


def while_active(plane: ControlPlane, longest_wait_s: float) -> Iterator[float]:
    """Yield the seconds since the last change, every second, until they show that Karpenter has nothing left to do.

    `longest_wait_s` is the longest time for which a pod, a node or a deadline can make it wait.

    Raises:
        RehearsalError: A program has exited.
    """
    changes, changed_at = plane.state.changes, time.monotonic()
    while time.monotonic() - changed_at < longest_wait_s + _REACTION_S:
        time.sleep(_POLL_S)
        plane.check_programs()
        plane.state.check()
        if changes != plane.state.changes:
            changes, changed_at = plane.state.changes, time.monotonic()
        yield time.monotonic() - changed_at


def refusal(plane: ControlPlane, pod: Pod) -> str:
    """Return why Karpenter can't evict the pod now, or an empty string if it can."""
    if opts_out(pod.annotations):
        return f"{pod.name} has the annotation {DO_NOT_DISRUPT}"
    return plane.api.evict(pod, dry_run=True)


def _drift_condition(claim: Manifest) -> Manifest:
    return next(
        (condition for condition in claim["status"].get("conditions", ()) if condition["type"] == "Drifted"), {}
    )


def _wait_until_established(plane: ControlPlane, name: str) -> None:
    def outstanding() -> str:
        crd = msgspec.json.decode(plane.api.request("GET", path("CustomResourceDefinition", name=name)))
        conditions = {condition["type"]: condition["status"] for condition in crd["status"].get("conditions") or ()}
        return "" if conditions.get("Established") == "True" else f"CustomResourceDefinition {name} to be established"

    wait_for(plane.state, plane.check_programs, outstanding)
