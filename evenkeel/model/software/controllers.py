"""Detects which workloads are Kubernetes controllers, and whether their replicas elect a leader."""

from __future__ import annotations

import re
from dataclasses import dataclass

from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.leases import election_leases
from evenkeel.kube.snapshot.views.permissions import Permissions, by_account
from evenkeel.kube.snapshot.views.shutdown import container_settings
from evenkeel.kube.snapshot.views.webhooks import all_webhooks
from evenkeel.kube.snapshot.views.workloads import Workload

_CONTROLLER_NAME = re.compile(
    r"(^|[-.])(controller|controller-manager|operator|manager|provisioner|autoscaler|scheduler|reconciler|attacher"
    r"|resizer|snapshotter|descheduler)s?($|[-.])"
)
_SERVER_NAME_SUFFIX = re.compile(r"[-.](webhooks?|api-?server|server|api|gateway|proxy|dashboard|ui)$")
_NO_PERMISSIONS = Permissions()
_LEADER_ELECTION_SETTING = re.compile(r"leader[-_]?elect", re.IGNORECASE)
_LOCK_NAME = re.compile(r"leader|election|(^|[-_.])lock($|[-_.])")


@dataclass(frozen=True)
class ElectionSetting:
    """A flag or variable that disables leader election, or may do so.

    `value` is None if the variable's ConfigMap does not provide it, so that the program's default applies.
    """

    name: str
    value: str | None

    def __str__(self) -> str:
        return f"{self.name} is not set" if self.value is None else f"{self.name}={self.value}"


def permissions(workload: Workload) -> Permissions:
    """Return the RBAC permissions of the workload's service account."""
    by_service_account = workload.snapshot.derive(by_account)
    return by_service_account.get((workload.namespace, workload.spec.effective_service_account), _NO_PERMISSIONS)


def has_controller_name(workload: Workload) -> bool:
    """Return whether the workload's name suggests a controller, and not a server such as `shop-operator-webhook`."""
    return _CONTROLLER_NAME.search(workload.name) is not None and _SERVER_NAME_SUFFIX.search(workload.name) is None


def is_controller(workload: Workload) -> bool:
    """Return whether the workload may watch and change objects, and has a controller's name or no Service."""
    return permissions(workload).is_controller and (has_controller_name(workload) or not workload.services)


def disabled_election_setting(workload: Workload) -> ElectionSetting | None:
    """Return the setting that disables the workload's leader election, or may do so; None if there is none."""
    for container in workload.spec.running_containers:
        config_map_refs = {
            variable.name: variable.value_from.config_map_key_ref
            for variable in container.env or ()
            if variable.value_from
        }
        for name, value in container_settings(container):
            if not _LEADER_ELECTION_SETTING.search(name):
                continue
            source = config_map_refs.get(name)
            if source is not None:
                config_map = workload.snapshot.get_object(ConfigMap, workload.namespace, source.name)
                configured = (config_map.data or {}).get(source.key) if config_map is not None else None
                if configured is None:
                    return ElectionSetting(name, None)
                value = configured
            if value.lower() == "false":
                return ElectionSetting(name, value)
    return None


def uses_leader_election(workload: Workload) -> bool:
    """Return whether the workload's service account may update Leases, or one of its pods holds one.

    Older controllers lock with a ConfigMap or Endpoints instead, which counts if a rule names it as a lock.

    Source: Kubernetes documentation, "Leases".
    """
    if permissions(workload).allows(("update", "patch"), "coordination.k8s.io", "leases"):
        return True
    updates = (rule for rule in permissions(workload).rules if "update" in (rule.verbs or ()))
    if any(_LOCK_NAME.search(name) for rule in updates for name in rule.resource_names or ()):
        return True
    pod_names = tuple(pod.name for pod in workload.pods)
    return any(identity.startswith(pod_names) for identity in workload.snapshot.derive(_lease_holders))


def serves_webhooks(workload: Workload) -> bool:
    """Return whether an admission webhook calls one of the workload's Services."""
    references = (webhook.client_config.service for _, _, webhook in workload.snapshot.derive(all_webhooks))
    webhook_services = {service.key for service in references if service is not None}
    return any(service.key in webhook_services for service in workload.services)


def _lease_holders(snapshot: Snapshot) -> list[str]:
    return [lease.spec.holder_identity or "" for lease in election_leases(snapshot)]


def has_controller_permissions(workload: Workload) -> bool:
    """Return whether the workload's service account may watch objects, and modify others than Leases and Events."""
    return permissions(workload).is_controller
