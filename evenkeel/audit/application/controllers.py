"""Controllers: which workloads are one, and whether their replicas elect a leader."""

from __future__ import annotations

import re
from dataclasses import dataclass

from evenkeel.audit.application.shutdown import settings
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.leases import elections
from evenkeel.snapshot.views.permissions import Permissions, by_account
from evenkeel.snapshot.views.workloads import Workload

_NAMED = re.compile(
    r"(^|[-.])(controller|controller-manager|operator|manager|provisioner|autoscaler|scheduler|reconciler|attacher"
    r"|resizer|snapshotter|descheduler)s?($|[-.])"
)
_SERVES = re.compile(r"[-.](webhooks?|api-?server|server|api|gateway|proxy|dashboard|ui)$")
_NOTHING = Permissions()
_ELECTION = re.compile(r"leader[-_]?elect", re.IGNORECASE)


@dataclass(frozen=True)
class Switch:
    """A flag or variable about leader election that does not say that it is on. `value` is None where a variable gets
    none from its ConfigMap, so that the program decides.
    """

    name: str
    value: str | None

    def __str__(self) -> str:
        return f"{self.name} is not set" if self.value is None else f"{self.name}={self.value}"


def permissions(workload: Workload) -> Permissions:
    """What its service account may do."""
    found = workload.snapshot.derive(by_account)
    return found.get((workload.namespace, workload.spec.account), _NOTHING)


def named(workload: Workload) -> bool:
    """Whether it is named as a controller, and not as something that serves one, such as `shop-operator-webhook`."""
    return _NAMED.search(workload.name) is not None and _SERVES.search(workload.name) is None


def is_controller(workload: Workload) -> bool:
    """Whether its account may watch objects and change some, and it is named as a controller or serves nobody."""
    return permissions(workload).controls and (named(workload) or not workload.services)


def switched_off(workload: Workload) -> Switch | None:
    """What keeps its replicas from electing a leader, or may do so."""
    for container in workload.spec.running_containers:
        taken = {each.name: each.value_from.config_map_key_ref for each in container.env or () if each.value_from}
        for name, value in settings(container):
            if not _ELECTION.search(name):
                continue
            source = taken.get(name)
            if source is not None:
                found = workload.snapshot.named(ConfigMap, workload.namespace, source.name)
                given = (found.data or {}).get(source.key) if found is not None else None
                if given is None:
                    return Switch(name, None)
                value = given
            if value.lower() == "false":
                return Switch(name, value)
    return None


def elects(workload: Workload) -> bool:
    """Whether its account may update Leases, or one of its pods holds one."""
    if permissions(workload).allows(("update", "patch"), "coordination.k8s.io", "leases"):
        return True
    names = tuple(pod.name for pod in workload.pods)
    return any(identity.startswith(names) for identity in workload.snapshot.derive(_leaders))


def _leaders(snapshot: Snapshot) -> list[str]:
    return [lease.spec.holder_identity or "" for lease in elections(snapshot)]
