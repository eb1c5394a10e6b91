"""What an estimate may look at: one cluster, or manifests, and how soon Kubernetes notices and acts there."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass

from evenkeel.audit.application.eviction import DEFAULT_S, tolerated_s
from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.profile import Profile
from evenkeel.snapshot.snapshot import NotApplicable, Snapshot, Unreadable
from evenkeel.snapshot.views.control_plane import (
    API_SERVER,
    CONTROLLER_MANAGER,
    NAMESPACE,
    ControlPlane,
    default_grace_s,
    duration_s,
    flags,
)

LEASE_S = 15.0
DETACHED_S = 360.0
"""After which a volume is taken from a node that does not answer (the attach/detach controller's maxWaitForUnmount)."""
UNREACHABLE = "node.kubernetes.io/unreachable"


@dataclass(frozen=True, eq=False)
class World:
    """Seconds are those of the control plane's flags; `assumed` names the flags that could not be read, with the
    defaults that were taken."""

    snapshot: Snapshot
    profile: Profile
    grace_s: float  # until a dead node counts as lost, and its pods get no more requests
    toleration_s: float  # that pods without tolerations of their own stay on it
    lease_s: float  # until another controller takes over
    leading: str  # the node of the controller-manager that leads; empty when it can't be seen
    assumed: tuple[str, ...]

    def noticed_s(self, lost: Collection[str]) -> float:
        """Until these nodes count as lost. Where the leading controller-manager dies with them, another one must take
        over first, and begins to count anew.
        """
        return self.grace_s + (self.lease_s if self.leading in lost else 0)

    def tolerated_s(self, spec: PodSpec) -> float:
        """How long such a pod stays bound to a dead node; infinite when it always does."""
        live = self.snapshot.live  # the tolerations of a cluster's pods are complete
        found = tolerated_s(spec.tolerations, UNREACHABLE, admitted=live)
        return self.toleration_s if found == DEFAULT_S and not live else found


def of(snapshot: Snapshot, profile: Profile) -> World:
    """Never raises: what can't be seen is assumed."""
    plane = ControlPlane(snapshot, profile)
    assumed = ["other nodes have capacity for replacements: outages may be longer"] if snapshot.namespace else []

    def flag(component: str, name: str, default: float, parse: Callable[[str], float | None] = duration_s) -> float:
        try:
            given = [flags(pod).get(name, "") for pod in plane.pods(component)]
        except (Unreadable, NotApplicable):
            given = []
        if not given:
            assumed.append(f"--{name} of {component}: {default:g} s")
        return max((found for text in given if text and (found := parse(text)) is not None), default=default)

    return World(
        snapshot,
        profile,
        grace_s=flag(CONTROLLER_MANAGER, "node-monitor-grace-period", default_grace_s(snapshot)),
        toleration_s=flag(API_SERVER, "default-unreachable-toleration-seconds", DEFAULT_S, float),
        lease_s=flag(CONTROLLER_MANAGER, "leader-elect-lease-duration", LEASE_S),
        leading=_leading(snapshot),
        assumed=tuple(assumed),
    )


def _leading(snapshot: Snapshot) -> str:
    try:
        lease = snapshot.named(Lease, NAMESPACE, CONTROLLER_MANAGER)
    except Unreadable:
        return ""
    return (lease.spec.holder_identity or "").partition("_")[0] if lease is not None else ""
