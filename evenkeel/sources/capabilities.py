"""Lists the Kubernetes version and the APIs that charts are rendered for, and the kinds that are cluster-scoped."""

from __future__ import annotations

from evenkeel.sources import semver

_CURRENT_MINOR = 36  # what the pinned Helm assumes

_KINDS = {
    "v1": "ConfigMap PersistentVolumeClaim Pod Secret Service ServiceAccount",
    "admissionregistration.k8s.io/v1": (
        "MutatingWebhookConfiguration ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding "
        "ValidatingWebhookConfiguration"
    ),
    "apiextensions.k8s.io/v1": "CustomResourceDefinition",
    "apiregistration.k8s.io/v1": "APIService",
    "apps/v1": "DaemonSet Deployment ReplicaSet StatefulSet",
    "autoscaling/v1": "HorizontalPodAutoscaler",
    "autoscaling/v2": "HorizontalPodAutoscaler",
    "batch/v1": "CronJob Job",
    "coordination.k8s.io/v1": "Lease",
    "discovery.k8s.io/v1": "EndpointSlice",
    "networking.k8s.io/v1": "Ingress IngressClass NetworkPolicy",
    "policy/v1": "PodDisruptionBudget",
    "rbac.authorization.k8s.io/v1": "ClusterRole ClusterRoleBinding Role RoleBinding",
    "scheduling.k8s.io/v1": "PriorityClass",
    "storage.k8s.io/v1": "CSIDriver StorageClass",
    # Charts refuse to render if values ask for one of these add-ons and the cluster lacks it.
    "cert-manager.io/v1": "Certificate ClusterIssuer Issuer",
    "gateway.networking.k8s.io/v1": "GRPCRoute Gateway GatewayClass HTTPRoute",
    "monitoring.coreos.com/v1": "Alertmanager PodMonitor Probe Prometheus PrometheusRule ServiceMonitor",
}
API_VERSIONS = (*_KINDS, *(f"{version}/{kind}" for version, kinds in _KINDS.items() for kind in kinds.split()))
"""The entries of `.Capabilities.APIVersions`. Without a cluster, Helm knows group versions but no kinds."""

_CLUSTER_SCOPED_KINDS = frozenset(
    {
        "APIService",
        "CSIDriver",
        "CSINode",
        "CustomResourceDefinition",
        "FlowSchema",
        "GatewayClass",
        "IngressClass",
        "MutatingWebhookConfiguration",
        "Namespace",
        "Node",
        "PersistentVolume",
        "PodSecurityPolicy",
        "PriorityClass",
        "PriorityLevelConfiguration",
        "RuntimeClass",
        "StorageClass",
        "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding",
        "ValidatingWebhookConfiguration",
        "VolumeSnapshotClass",
    }
)


def kubernetes_version(constraint: str) -> str:
    """Return the current version, or the nearest one that a chart's `kubeVersion` allows."""
    minors = sorted(range(2 * _CURRENT_MINOR), key=lambda minor: abs(minor - _CURRENT_MINOR))
    return f"1.{next((minor for minor in minors if semver.satisfies(f'1.{minor}.0', constraint)), _CURRENT_MINOR)}.0"


def is_cluster_scoped(kind: str) -> bool:
    """Return whether objects of a kind have no namespace. By convention, that includes kinds like `ClusterIssuer`."""
    return kind in _CLUSTER_SCOPED_KINDS or (kind.startswith("Cluster") and kind != "Cluster")
