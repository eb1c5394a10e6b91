"""ResourceQuotas, as far as they limit the creation of pods.

Source: Kubernetes documentation, "Resource Quotas".
"""

from __future__ import annotations

from collections.abc import Iterable
from math import inf

from evenkeel.kube import selectors, unstructured
from evenkeel.kube.objects.pod import Requirement
from evenkeel.kube.objects.policy import ResourceQuota
from evenkeel.model.scheduling.pods import PodInfo, ResourceList, effective_requests, parse_resources

REPLICA_SET_COUNT = "count/replicasets.apps"


class Quota:
    """A quota, with the amount of each resource that existing pods leave `free`.

    Without `defaults_known`, a LimitRange that was not read may fill in the resources that a container omits.
    """

    def __init__(self, quota: ResourceQuota, pods: Iterable[PodInfo], *, defaults_known: bool) -> None:
        self._defaults_known = defaults_known
        self.reference = quota.reference
        self._scopes = [Requirement(key=scope, operator="Exists") for scope in unstructured.texts(quota.spec, "scopes")]
        self._scopes += [
            Requirement(
                key=str(expression.get("scopeName")),
                operator=str(expression.get("operator")),
                values=unstructured.texts(expression, "values"),
            )
            for expression in unstructured.mappings(quota.spec, "scopeSelector.matchExpressions")
        ]
        self.free = _amounts(quota.spec, "hard")
        self._usage: dict[PodInfo, ResourceList] = {}
        for pod in pods:
            for name, amount in self.usage(pod).items():
                self.free[name] -= amount

    def charge_reported_usage(self, quota: ResourceQuota) -> None:
        """Lower `free` to what the quota's `status.used` leaves. Admission trusts that field even if it is stale."""
        hard = _amounts(quota.spec, "hard")
        for name, used in _amounts(quota.status, "used").items():
            if name in hard:
                self.free[name] = min(self.free[name], hard[name] - used)

    def usage(self, pod: PodInfo) -> ResourceList:
        """Return what such a pod is charged, by the names in `spec.hard`. It is empty outside the quota's scopes."""
        if pod not in self._usage:
            amounts = {name: _charge(pod, name) for name in self.free} if self._applies_to(pod) else {}
            self._usage[pod] = {name: amount for name, amount in amounts.items() if amount}
        return self._usage[pod]

    def room_for(self, pod: PodInfo) -> float:
        """Return how many more such pods the quota admits. It is infinite if they are not charged."""
        return min((max(0, self.free[name] // amount) for name, amount in self.usage(pod).items()), default=inf)

    def unspecified(self, pod: PodInfo) -> str:
        """Return the name of a CPU or memory quota that rejects the pod because a container sets no value for it.

        The result is empty if there is none. A quota on limits, such as `limits.cpu`, needs a limit. A quota on
        requests is also satisfied by a limit, because the request defaults to it.
        """
        pod_level = pod.spec.resources
        if not self._defaults_known or pod_level.requests or pod_level.limits or not self._applies_to(pod):
            return ""
        for name in self.free:
            kind, _, resource = name.rpartition(".")
            for container in (*(pod.spec.containers or ()), *(pod.spec.init_containers or ())):
                requests = container.resources.requests if kind != "limits" else None
                specified = (*(container.resources.limits or ()), *(requests or ()))
                if resource in ("cpu", "memory") and resource not in specified:
                    return name
        return ""

    def _applies_to(self, pod: PodInfo) -> bool:
        best_effort = not pod.requests.get("cpu") and not pod.requests.get("memory")
        scopes = {"BestEffort" if best_effort else "NotBestEffort": "", "NotTerminating": ""}
        if pod.spec.priority_class_name:
            scopes["PriorityClass"] = pod.spec.priority_class_name
        terms = (*pod.affinity, *pod.anti_affinity)
        if any(term.namespaces != (pod.namespace,) or term.namespace_selector is not None for term in terms):
            scopes["CrossNamespacePodAffinity"] = ""
        return all(selectors.matches_requirement(scope, scopes) for scope in self._scopes)


def _amounts(fields: object, key: str) -> ResourceList:
    amounts: ResourceList = {}
    for name, value in unstructured.quantities(fields, key).items():
        resource = name.removeprefix("requests.").removeprefix("limits.")
        amounts[name] = parse_resources({resource: value})[resource]
    return amounts


def _charge(pod: PodInfo, name: str) -> int:
    if name.startswith("limits."):
        return effective_requests(pod.spec, limits=True).get(name.removeprefix("limits."), 0)
    return pod.requests.get(name.removeprefix("requests.").removeprefix("count/"), 0)
