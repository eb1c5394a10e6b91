"""Recognizes the pods of a service mesh. Probe pods join it, because strict mTLS admits no other client.

Source: the pages on sidecar injection in the documentation of Istio, Linkerd and Kuma.
"""

from __future__ import annotations

from collections.abc import Mapping

from evenkeel.chaos.clients.probes.routes import NODE_PLACEHOLDER
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.objects.pod import Container, Pod

PROXY_NAMES = ("istio-proxy", "linkerd-proxy", "kuma-sidecar")
PROXY_USERS = (1337, 2102, 5678)  # their traffic bypasses the proxy
OPT_IN_LABELS = ("sidecar.istio.io/inject", "istio.io/rev", "istio.io/dataplane-mode", "kuma.io/sidecar-injection")
OPT_IN_ANNOTATIONS = ("sidecar.istio.io/inject", "linkerd.io/inject")


def is_member(pod: Pod) -> bool:
    """Return whether a proxy takes over the pod's connections. A gateway, which is only a proxy, is no member."""
    containers = pod.spec.running_containers
    is_redirected = any(map(_may_redirect, pod.spec.init_containers or ()))  # as other meshes do, such as Consul's
    has_sidecar = len(containers) > 1 and (
        is_redirected or any(container.name in PROXY_NAMES for container in containers)
    )
    return has_sidecar or pod.annotations.get("ambient.istio.io/redirection") == "enabled"


def _may_redirect(container: Container) -> bool:
    capabilities = container.security_context.capabilities if container.security_context else None
    return capabilities is not None and "NET_ADMIN" in (capabilities.add or ())


def opt_ins(entries: Mapping[str, str], keys: tuple[str, ...]) -> dict[str, str]:
    """Return the labels or annotations among `keys` that request a mesh proxy. Values that opt out are left out."""
    return {key: value for key, value in entries.items() if key in keys and value not in ("false", "disabled", "none")}


def always_succeeds(probe: Probe) -> bool:
    """Return whether the request only connects, which the client's own proxy accepts even if the service is down."""
    return probe.protocol == "tcp" and not (probe.body or probe.expect)


def can_carry(probe: Probe) -> bool:
    """Return whether the request measures its service when it is sent from a pod in a mesh.

    A plain connect does not, because the pod's proxy always accepts it. A request to a NodePort does not either,
    because it would be sent without mTLS.
    """
    return not always_succeeds(probe) and NODE_PLACEHOLDER not in probe.url
