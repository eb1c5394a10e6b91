"""A view of the cluster's DNS, whether it is CoreDNS, kube-dns or a distribution's own."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

import msgspec

from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.snapshot.snapshot import Unreadable, View
from evenkeel.kube.snapshot.views import indexes

NAMESPACE = "kube-system"


class PodLookupResult(msgspec.Struct, frozen=True):
    """The result of the test queries to one DNS pod (see `evenkeel.kube.snapshot.evidence.dns`)."""

    pod: str
    latencies_s: list[float] = msgspec.field(default_factory=list, name="seconds")
    response_code: int = msgspec.field(default=0, name="code")
    addresses: list[str] = []
    error: str = ""  # set if the pod did not respond
    not_queried_reason: str = msgspec.field(default="", name="refused")  # set if the pod could not be queried

    @property
    def median_s(self) -> float:
        """The median latency of the queries in seconds, or 0 if none completed."""
        return median(self.latencies_s) if self.latencies_s else 0.0


class LookupResults(msgspec.Struct, frozen=True):
    """The name that was queried, and the result from each Ready DNS pod."""

    name: str
    pod_results: list[PodLookupResult] = msgspec.field(default_factory=list, name="answers")


class ClusterDNS(View):
    """A view of the cluster's DNS Service and its pods."""

    @property
    def service(self) -> Service:
        """The DNS Service in kube-system.

        Raises:
            Unreadable: There is none.
        """
        dns_service = self.snapshot.get_object(Service, NAMESPACE, "kube-dns")
        labelled = (
            s for s in self.snapshot.list_in_namespace(Service, NAMESPACE) if s.labels.get("k8s-app") == "kube-dns"
        )
        if dns_service := dns_service or next((service for service in labelled if service.spec.selector), None):
            return dns_service
        raise Unreadable(f"no DNS Service (k8s-app=kube-dns) in {NAMESPACE}, so the cluster's DNS can't be checked")

    @property
    def pods(self) -> list[Pod]:
        """The unfinished pods that the DNS Service selects."""
        service = self.service
        system_pods = self.snapshot.list_in_namespace(Pod, NAMESPACE)
        return [pod for pod in system_pods if indexes.selects(service, pod.labels) and not pod.finished]

    @property
    def budgets(self) -> Sequence[PodDisruptionBudget]:
        """The PodDisruptionBudgets that select the first of the `pods`."""
        budgets = self.snapshot.list_in_namespace(PodDisruptionBudget, NAMESPACE)
        return [budget for pod in self.pods[:1] for budget in budgets if indexes.budget_selects(budget, pod.labels)]

    @property
    def lookup_results(self) -> LookupResults:
        """The results of resolving a well-known name on each Ready DNS pod. The queries run on first use."""
        return msgspec.convert(self.snapshot.evidence("dns"), LookupResults)
