"""Detects API versions that Kubernetes has removed or has never served.

Source: Kubernetes documentation, "Deprecated API Migration Guide".
"""

from __future__ import annotations

from functools import cache

from evenkeel.kube.kinds import ALL_KINDS, by_api

_REMOVED_IN = {
    "apiextensions.k8s.io/v1beta1": "1.22",
    "apiregistration.k8s.io/v1beta1": "1.22",
    "apps/v1beta1": "1.16",
    "apps/v1beta2": "1.16",
    "autoscaling/v2beta1": "1.25",
    "autoscaling/v2beta2": "1.26",
    "batch/v1beta1": "1.25",
    "batch/v2alpha1": "1.21",
    "discovery.k8s.io/v1beta1": "1.25",
    "events.k8s.io/v1beta1": "1.25",
    "extensions/v1beta1": "1.16",
    "extensions/v1beta1 Ingress": "1.22",
    "flowcontrol.apiserver.k8s.io/v1beta1": "1.26",
    "flowcontrol.apiserver.k8s.io/v1beta2": "1.29",
    "flowcontrol.apiserver.k8s.io/v1beta3": "1.32",
    "node.k8s.io/v1beta1": "1.25",
    "policy/v1beta1": "1.25",
    "rbac.authorization.k8s.io/v1alpha1": "1.22",
    "rbac.authorization.k8s.io/v1beta1": "1.22",
    # only some kinds of these versions were removed
    "admissionregistration.k8s.io/v1beta1 MutatingWebhookConfiguration": "1.22",
    "admissionregistration.k8s.io/v1beta1 ValidatingWebhookConfiguration": "1.22",
    "certificates.k8s.io/v1beta1 CertificateSigningRequest": "1.22",
    "coordination.k8s.io/v1beta1 Lease": "1.22",
    "networking.k8s.io/v1beta1 Ingress": "1.22",
    "networking.k8s.io/v1beta1 IngressClass": "1.22",
    "scheduling.k8s.io/v1beta1 PriorityClass": "1.22",
    "storage.k8s.io/v1beta1 CSIDriver": "1.22",
    "storage.k8s.io/v1beta1 CSINode": "1.22",
    "storage.k8s.io/v1beta1 CSIStorageCapacity": "1.27",
    "storage.k8s.io/v1beta1 StorageClass": "1.22",
    "storage.k8s.io/v1beta1 VolumeAttachment": "1.22",
}
"""The Kubernetes version that removed each API version. A key may be limited to one kind."""

_SERVED_VERSIONS = {
    kind.name: [f"{kind.group}/{version}".lstrip("/") for version in kind.versions]
    for kind in ALL_KINDS
    if not kind.optional
}
_BUILT_IN_GROUPS = {version.rpartition("/")[0] for versions in _SERVED_VERSIONS.values() for version in versions}


def removed_in(version: str, kind: str) -> str:
    """Return the first Kubernetes version, such as "1.25", that no longer serves `kind` at `version`, or ""."""
    return _REMOVED_IN.get(f"{version} {kind}") or _REMOVED_IN.get(version, "")


@cache
def api_version_problem(version: str, kind: str) -> str:
    """Return why Kubernetes does not serve `kind` at `version`, or "" if it does or the kind is not built in."""
    if release := removed_in(version, kind):
        return f"is not served since Kubernetes {release}"
    served = _SERVED_VERSIONS.get(kind, [])
    if version.rpartition("/")[0] not in _BUILT_IN_GROUPS or not served or version in served:
        return ""
    problem = "is not a version that Kubernetes serves" if by_api(version, kind) else f"does not include {kind}"
    return f"{problem}: use {served[0]}"
