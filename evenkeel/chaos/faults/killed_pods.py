"""Faults that kill pods: all at once, and each known by its UID."""

from __future__ import annotations

from typing import ClassVar

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import inside, replacements
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Step, Victim
from evenkeel.chaos.observing.observer import Watched, pods_of
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import resource
from evenkeel.safety.preflight import APP, Permission, allow
from evenkeel.timing.waiting import together

SYSTEM = "kube-system"
DELETE = "delete"  # the target that lets a pod end in order


class PodsKill(Fault):
    """Which pods of the application, and when they may be killed, is each fault's own."""

    selector: ClassVar[str] = ""  # finds them where they are not the application's
    permissions = (
        *allow("delete get", "pods", "", APP),
        Permission("list", "poddisruptionbudgets", "policy", APP),
    )

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """The UID of each pod chosen, as long as it has this name and this UID."""
        seen = {}
        for pod, uid in _uids(victim).items():
            found = context.pod(victim.namespace, pod)
            seen[f"UID of {pod}"] = uid if found is not None and found.metadata.uid == uid else "gone"
        return seen

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """All at once: one after the other, the first is being replaced while the last still serves."""
        uids = _uids(victim)

        def kill(pod: str) -> None:
            path = resource("pods", victim.namespace, pod)
            context.rest.delete_this(path, uids[pod], at_once=victim.target != DELETE, missing_ok=False)

        together(kill, list(uids))

    def steps(self, seen: Observation) -> list[Step]:
        return replacements.steps(seen, self.selector)


class SystemPodsKill(PodsKill):
    """The same for a service of the cluster's own, in kube-system."""

    permissions = (
        *allow("delete get", "pods", "", SYSTEM),
        inside.PERMISSION,
    )

    def watches(self, context: ExperimentContext) -> list[Watched]:
        return [pods_of(context, SYSTEM, self.selector)]


def of_service(context: ExperimentContext, selector: str) -> list[Pod]:
    """All pods of a service of the cluster's own, in order of name. Raises `RestError`."""
    pods = context.rest.items(resource("pods", SYSTEM), Pod, {"labelSelector": selector})
    return sorted(pods, key=lambda p: p.name)


def _uids(victim: Victim) -> dict[str, str]:
    return dict(zip(victim.name.split(","), victim.uid.split(","), strict=True))
