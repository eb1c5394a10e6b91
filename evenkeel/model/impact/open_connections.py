"""Names the Services whose clients keep one connection open, and so stay with a failed node until they notice it.

Removing an endpoint redirects only new connections. A gRPC channel sends all calls over one, and a call that misses its
deadline does not close it. No manifest shows whether a client has keepalive, which is off by default.

Source: gRPC documentation, "Keepalive".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.base.result.matrix import Strength
from evenkeel.base.wording import join_truncated
from evenkeel.kube.objects.networking import Service
from evenkeel.model.simulation.model import Cluster

NEEDS_KEEPALIVE = "clients of these gRPC Services have keepalive, or else a failed node costs them minutes"


def assumptions(cluster: Cluster) -> Iterator[str]:
    """Yield one sentence if any workload needs a gRPC Service."""
    needed = {link.target for link in cluster.links if link.edge.strength is not Strength.SOFT}
    names = {"/".join(service.key) for backend in needed for service in backend.services if _serves_grpc(service)}
    if names:
        yield f"{NEEDS_KEEPALIVE}: {join_truncated(sorted(names))}"


def _serves_grpc(service: Service) -> bool:
    return any("grpc" in (port.app_protocol, *port.name.split("-")) for port in service.spec.ports or ())
