"""Installs Evenkeel's own metrics adapter for a load test in a cluster that has none."""

from __future__ import annotations

from base64 import b64encode

from evenkeel.chaos.faults.control_plane.certificates import self_signed
from evenkeel.chaos.load import keda
from evenkeel.chaos.load.context import LoadContext, NotApplicableError
from evenkeel.chaos.safety.rollback import rollback, rollback_action
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.base import Object
from evenkeel.kube.rest import Rest

API_SERVICE_PATH = "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.external.metrics.k8s.io"


def install(context: LoadContext) -> None:
    if not context.cluster.disposable:
        raise NotApplicableError(
            f"cluster {context.cluster.name!r} has no external metrics API, which this load test needs; "
            "Evenkeel installs its own metrics adapter only on disposable clusters"
        )
    if keda.is_served(context.rest, API_SERVICE_PATH):
        raise NotApplicableError(
            "can't install the metrics adapter that this load test needs: "
            "another adapter already serves external metrics"
        )
    context.record_rollback(rollback(remove, "remove Evenkeel's own metrics adapter", context.cluster))
    certificate, key = (b64encode(pem).decode() for pem in self_signed(f"adapter.{context.namespace}.svc"))
    prometheus_url = keda.prometheus_url(context)
    context.apply(*context.manifest("adapter", prometheus=prometheus_url, certificate=certificate, key=key))
    context.wait_ready(context.workload("adapter"), 1)
    context.wait("external metrics are served", lambda: keda.is_served(context.rest, keda.EXTERNAL_METRICS_API), 60)
    context.mark("ready", "external metrics are served by Evenkeel's own test adapter, not by one for production")


@rollback_action("delete-stand-in-metrics-api")
def remove(cluster: Cluster | None) -> None:
    """Delete the APIService if Evenkeel created it. The adapter itself is deleted with the load test's namespace."""
    assert cluster is not None
    rest = Rest.for_cluster(cluster)
    api_service = rest.find(API_SERVICE_PATH, Object)
    if api_service is not None and api_service.labels.get("app.kubernetes.io/managed-by") == "evenkeel":
        rest.delete(API_SERVICE_PATH)
