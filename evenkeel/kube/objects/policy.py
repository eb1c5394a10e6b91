"""PodDisruptionBudgets, autoscalers, PriorityClasses, quotas and network policies."""

from __future__ import annotations

from typing import Any

import msgspec

from evenkeel.kube.objects.base import CustomResource, Kind, Model, Object, Reference, Status, default_instance
from evenkeel.kube.objects.pod import LabelSelector, Toleration


class BudgetSpec(Model):
    """The spec of a PodDisruptionBudget.

    In policy/v1, an absent `selector` selects no pod and an empty one selects every pod in the namespace.

    Source: Kubernetes documentation, "Specifying a Disruption Budget for your Application".
    """

    min_available: int | str | None = None
    max_unavailable: int | str | None = None
    selector: LabelSelector | None = None
    unhealthy_pod_eviction_policy: str | None = None


class BudgetStatus(Status):
    """The status of a PodDisruptionBudget."""

    current_healthy: int = 0
    desired_healthy: int = 0
    disruptions_allowed: int = 0
    expected_pods: int = 0


@Kind("poddisruptionbudgets", "policy")
class PodDisruptionBudget(Object):
    """A PodDisruptionBudget resource."""

    spec: BudgetSpec = default_instance(BudgetSpec)
    status: BudgetStatus | None = None


class HorizontalPodAutoscalerSpec(Model):
    """The spec of a HorizontalPodAutoscaler."""

    scale_target_ref: Reference = default_instance(Reference)
    min_replicas: int | None = None
    max_replicas: int = 0
    metrics: list[dict[str, Any]] | None = None
    behavior: dict[str, Any] | None = None
    target_cpu_utilization: int | None = msgspec.field(default=None, name="targetCPUUtilizationPercentage")  # in v1


class MetricValue(Model):
    """The current value of a metric, for the average pod."""

    average_utilization: int | None = None
    average_value: str | int | float | None = None


class ResourceMetricStatus(Model):
    """The current usage of a resource by whole pods, or by one `container` of each."""

    name: str = ""
    container: str = ""
    current: MetricValue = default_instance(MetricValue)


class MetricStatus(Model):
    """What a HorizontalPodAutoscaler last read for one of its metrics. Only resource metrics are kept."""

    resource: ResourceMetricStatus | None = None
    container_resource: ResourceMetricStatus | None = None


class HorizontalPodAutoscalerStatus(Status):
    """The status of a HorizontalPodAutoscaler."""

    current_replicas: int | None = None
    desired_replicas: int | None = None
    current_metrics: list[MetricStatus] | None = None
    current_cpu_utilization: int | None = msgspec.field(default=None, name="currentCPUUtilizationPercentage")  # in v1


@Kind("horizontalpodautoscalers", "autoscaling", "v2", other_versions=("v1",))
class HorizontalPodAutoscaler(Object):
    """A HorizontalPodAutoscaler resource."""

    spec: HorizontalPodAutoscalerSpec = default_instance(HorizontalPodAutoscalerSpec)
    status: HorizontalPodAutoscalerStatus = default_instance(HorizontalPodAutoscalerStatus)

    @property
    def target(self) -> Reference:
        """The workload that is scaled."""
        return _qualified(self.spec.scale_target_ref)

    @property
    def min_replicas(self) -> int:
        """The minimum number of replicas; 1 by default.

        Source: Kubernetes documentation, "HorizontalPodAutoscaler" in the API reference.
        """
        return 1 if self.spec.min_replicas is None else self.spec.min_replicas

    @property
    def max_replicas(self) -> int:
        """The maximum number of replicas."""
        return self.spec.max_replicas


def _qualified(target: Reference) -> Reference:
    """Return the scale target, with the API group appended to its kind if it only looks like a built-in workload.

    The autoscaler finds its target by group and kind, so a `Deployment` outside `apps` must not match a real one.
    """
    group = target.api_version.rpartition("/")[0]
    if target.kind not in ("Deployment", "StatefulSet", "ReplicaSet") or group == "apps":
        return target
    return Reference(api_version=target.api_version, kind=f"{target.kind}.{group or 'core'}", name=target.name)


class ScaledObjectSpec(Model):
    """The spec of a KEDA ScaledObject."""

    scale_target_ref: Reference = default_instance(Reference)
    min_replica_count: int | None = None
    max_replica_count: int | None = None


@Kind("scaledobjects", "keda.sh", "v1alpha1", optional=True)
class ScaledObject(Object):
    """A KEDA ScaledObject resource.

    Source of the defaults: KEDA documentation, "ScaledObject specification".
    """

    spec: ScaledObjectSpec = default_instance(ScaledObjectSpec)

    @property
    def target(self) -> Reference:
        """The workload that is scaled. Its kind defaults to Deployment."""
        target = self.spec.scale_target_ref
        version = target.api_version or "apps/v1"
        return _qualified(Reference(api_version=version, kind=target.kind or "Deployment", name=target.name))

    @property
    def paused_replicas(self) -> int | None:
        """The number of replicas at which it is paused, if any. Source: KEDA documentation, "Pausing autoscaling"."""
        count = self.annotations.get("autoscaling.keda.sh/paused-replicas", "")
        return int(count[:9]) if count.isdecimal() else None

    @property
    def is_paused(self) -> bool:
        """Whether it keeps `paused_replicas`, or else leaves the workload as it is."""
        return self.paused_replicas is not None or self.annotations.get("autoscaling.keda.sh/paused") == "true"

    @property
    def min_replicas(self) -> int:
        """The minimum number of replicas; 0 (scale to zero) by default."""
        return (self.spec.min_replica_count or 0) if self.paused_replicas is None else self.paused_replicas

    @property
    def max_replicas(self) -> int:
        """The maximum number of replicas; 100 by default."""
        return 100 if self.spec.max_replica_count is None else self.spec.max_replica_count


@Kind("priorityclasses", "scheduling.k8s.io", namespaced=False)
class PriorityClass(Object):
    """A PriorityClass resource."""

    value: int = 0
    global_default: bool = False
    preemption_policy: str = "PreemptLowerPriority"


class RuntimeScheduling(Model):
    """The node selector and tolerations that a RuntimeClass adds to its pods."""

    node_selector: dict[str, str] | None = None
    tolerations: list[Toleration] | None = None


class RuntimeOverhead(Model):
    """The resources that a runtime needs for each pod, beside those of the containers."""

    pod_fixed: dict[str, str | int | float] | None = None


@Kind("runtimeclasses", "node.k8s.io", namespaced=False)
class RuntimeClass(Object):
    """A RuntimeClass resource."""

    scheduling: RuntimeScheduling = default_instance(RuntimeScheduling)
    overhead: RuntimeOverhead = default_instance(RuntimeOverhead)


@Kind("resourcequotas")
class ResourceQuota(Object):
    """A ResourceQuota resource, with an unstructured spec and status."""

    spec: dict[str, Any] = msgspec.field(default_factory=dict)
    status: dict[str, Any] = msgspec.field(default_factory=dict)


class LimitRangeSpec(Model):
    """The spec of a LimitRange."""

    limits: list[dict[str, Any]] | None = None


@Kind("limitranges")
class LimitRange(Object):
    """A LimitRange resource."""

    spec: LimitRangeSpec = default_instance(LimitRangeSpec)


class IPBlock(Model):
    """A range of addresses, without those in `except_`."""

    cidr: str = ""
    except_: list[str] | None = msgspec.field(default=None, name="except")


class NetworkPolicyPeer(Model):
    """An entry of a rule's `from` or `to`."""

    pod_selector: LabelSelector | None = None
    namespace_selector: LabelSelector | None = None
    ip_block: IPBlock | None = None


class NetworkPolicyPort(Model):
    """A port of the pods, or the range up to `end_port`. Without `port`, it is all ports of the protocol."""

    protocol: str | None = None
    port: int | str | None = None
    end_port: int | None = None


class NetworkPolicyRule(Model):
    """An ingress or egress rule. An empty list of peers or of ports allows all of them."""

    from_: list[NetworkPolicyPeer] | None = msgspec.field(default=None, name="from")
    to: list[NetworkPolicyPeer] | None = None
    ports: list[NetworkPolicyPort] | None = None


class NetworkPolicySpec(Model):
    """The spec of a NetworkPolicy. Without `pod_selector`, it selects all pods of its namespace."""

    pod_selector: LabelSelector | None = None
    policy_types: list[str] | None = None
    ingress: list[NetworkPolicyRule] | None = None
    egress: list[NetworkPolicyRule] | None = None

    @property
    def directions(self) -> list[str]:
        """The `policyTypes`, which default to Ingress, and also to Egress if there is an egress rule.

        Source: Kubernetes documentation, "Network Policies".
        """
        return self.policy_types or (["Ingress", "Egress"] if self.egress else ["Ingress"])


@Kind("networkpolicies", "networking.k8s.io")
class NetworkPolicy(Object):
    """A NetworkPolicy resource."""

    spec: NetworkPolicySpec = default_instance(NetworkPolicySpec)


@Kind("ciliumnetworkpolicies", "cilium.io", "v2")
class CiliumNetworkPolicy(CustomResource):
    """A namespaced Cilium network policy."""


@Kind("ciliumclusterwidenetworkpolicies", "cilium.io", "v2", namespaced=False)
class CiliumClusterwideNetworkPolicy(CustomResource):
    """A cluster-scoped Cilium network policy."""


@Kind("globalnetworkpolicies", "crd.projectcalico.org", "v1", namespaced=False)
class GlobalNetworkPolicy(CustomResource):
    """A Calico GlobalNetworkPolicy resource."""


@Kind("networkpolicies", "crd.projectcalico.org", "v1", name="NetworkPolicy")
class CalicoNetworkPolicy(CustomResource):
    """A namespaced Calico network policy."""


@Kind("adminnetworkpolicies", "policy.networking.k8s.io", "v1alpha1", namespaced=False)
class AdminNetworkPolicy(CustomResource):
    """An AdminNetworkPolicy resource, which takes precedence over NetworkPolicies."""


@Kind("baselineadminnetworkpolicies", "policy.networking.k8s.io", "v1alpha1", namespaced=False)
class BaselineAdminNetworkPolicy(CustomResource):
    """A BaselineAdminNetworkPolicy resource, which applies where no NetworkPolicy does."""


PLUGIN_POLICIES: tuple[type[CustomResource], ...] = (
    *(CiliumNetworkPolicy, CiliumClusterwideNetworkPolicy, GlobalNetworkPolicy, CalicoNetworkPolicy),
    *(AdminNetworkPolicy, BaselineAdminNetworkPolicy),
)
"""The kinds beside NetworkPolicy that allow or deny connections."""
