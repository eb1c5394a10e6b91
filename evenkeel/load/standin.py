"""Installs Evenkeel's own metrics adapter for a load test in a cluster that has none."""

from __future__ import annotations

from base64 import b64encode

from evenkeel.chaos.faults.control_plane.certificates import certify
from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.objects.base import Object
from evenkeel.kube.rest import Rest
from evenkeel.load import keda
from evenkeel.load.stage import AbsentError, Stage
from evenkeel.safety.undo import rollback, undoes

SERVED_BY = "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.external.metrics.k8s.io"


def install(stage: Stage) -> None:
    """One external metric is served when this returns. Raises AbsentError where somebody else serves such already, or
    where a stand-in may not be installed."""
    if not stage.cluster.disposable:
        raise AbsentError(
            f"cluster {stage.cluster.name!r} has no external metrics; "
            "Evenkeel's own adapter is for disposable clusters only"
        )
    if keda.served(stage.rest, SERVED_BY):
        raise AbsentError("another adapter already serves external metrics, so Evenkeel's own is not installed")
    stage.journal(rollback(remove, "remove Evenkeel's own metrics adapter", stage.cluster))
    certificate, key = (b64encode(pem).decode() for pem in certify(f"adapter.{stage.namespace}.svc"))
    asked = keda.prometheus(stage)
    stage.apply(*stage.manifest("adapter", prometheus=asked, certificate=certificate, key=key))
    stage.wait_ready(stage.workload("adapter"), 1)
    stage.wait("external metrics are served", lambda: keda.served(stage.rest, keda.METRICS), 60)
    stage.mark("ready", "external metrics are served by Evenkeel's own test adapter, not by one for production")


@undoes
def remove(cluster: Cluster | None) -> None:
    """Take the API away if it is ours; what serves it goes with the play's namespace."""
    assert cluster is not None
    rest = Rest.of(cluster)
    found = rest.find(SERVED_BY, Object)
    if found is not None and found.labels.get("app.kubernetes.io/managed-by") == "evenkeel":
        rest.delete(SERVED_BY)
