"""The namespace that is Evenkeel's own in a cluster: its Lease and what the prober writes live there, nothing else.

It is made when it is missing and removed when the last experiment of a run has ended, if the run made it. Where it
stands already, as deploy/rbac/disruptor.yaml makes it, no right to make namespaces is needed.
"""

from __future__ import annotations

import msgspec

from evenkeel.clusters.cluster import Cluster
from evenkeel.kube import own_namespace
from evenkeel.kube.raw import Page
from evenkeel.kube.rest import Rest, RestError, resource
from evenkeel.safety.preflight import Permission
from evenkeel.safety.undo import undoes

NAMESPACE = "evenkeel"
RUN_LABEL = "evenkeel.dev/run"
CONFIG_MAPS = resource("configmaps", NAMESPACE)
PORTION = 500  # objects that are removed by one request
MOST_PORTIONS = 1_000


def namespace(cluster: Cluster) -> str:
    """Return where a run keeps its Lease and probe pods. A namespace that it is confined to is used as it is."""
    return cluster.confined_to or NAMESPACE


def make(rest: Rest, patience_s: float = 60.0) -> None:
    """Make the namespace unless it is there; one that is being deleted is waited for. Raises `RestError`."""
    own_namespace.make(rest, NAMESPACE, "restricted", patience_s)


def permissions(rest: Rest) -> tuple[Permission, ...]:
    """What `make`, and removing it afterwards, will need: nothing where the namespace is somebody else's. Raises
    `RestError`."""
    found = own_namespace.find(rest, NAMESPACE)
    if found is not None and not own_namespace.made_by_a_run(found):
        return ()
    return (Permission("create", "namespaces"), Permission("delete", "namespaces", name=NAMESPACE))


def made_by_a_run(rest: Rest) -> bool:
    """Whether the namespace is there, and one of our runs made it. Raises `RestError`."""
    found = own_namespace.find(rest, NAMESPACE)
    return found is not None and own_namespace.made_by_a_run(found) and not found.metadata.deletion_timestamp


@undoes
def remove_writes(cluster: Cluster, run: str) -> None:
    """Remove every ConfigMap that the prober of a run wrote. After minutes there are thousands, and an API server can't
    remove them all within the time of one request."""
    query: dict[str, str | int] = {"labelSelector": f"{RUN_LABEL}={run}", "limit": PORTION}
    for _ in range(MOST_PORTIONS):
        try:
            answer = Rest.of(cluster).request("DELETE", CONFIG_MAPS, query, timeout_s=30.0)
        except RestError as error:
            if error.status != 404:
                raise
            return
        if not msgspec.json.decode(answer, type=Page).metadata.continue_:
            return
    raise RestError(f"DELETE {CONFIG_MAPS}: objects were left after {MOST_PORTIONS} portions of {PORTION}")
