"""The authorization policies of Linkerd, Kuma and Consul. Only their metadata is read."""

from __future__ import annotations

from evenkeel.kube.objects.base import Kind, Object


@Kind(
    "servers",
    "policy.linkerd.io",
    "v1beta3",
    other_versions=("v1beta2", "v1beta1", "v1alpha1"),
    name="Server",
    optional=True,
    metadata_only=True,
)
class LinkerdServer(Object):
    """A port of some pods in its namespace, to which Linkerd admits only authorized clients."""


@Kind("meshtrafficpermissions", "kuma.io", "v1alpha1", optional=True, metadata_only=True)
class MeshTrafficPermission(Object):
    """Kuma's rules about which clients may call a service."""


@Kind("trafficpermissions", "kuma.io", "v1alpha1", namespaced=False, optional=True, metadata_only=True)
class TrafficPermission(Object):
    """The predecessor of MeshTrafficPermission."""


@Kind("serviceintentions", "consul.hashicorp.com", "v1alpha1", optional=True, metadata_only=True)
class ServiceIntentions(Object):
    """Consul's rules about which clients may call a service."""


MESH_POLICIES: tuple[type[Object], ...] = (LinkerdServer, MeshTrafficPermission, TrafficPermission, ServiceIntentions)
