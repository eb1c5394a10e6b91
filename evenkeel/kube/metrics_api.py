"""Finds the Deployment that serves the resource metrics API, which is usually metrics-server."""

from __future__ import annotations

from evenkeel.kube.objects.extension import APIService
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, resource_path

METRICS_API_SERVICE = "v1beta1.metrics.k8s.io"
METRICS_API_SERVICE_PATH = f"/apis/apiregistration.k8s.io/v1/apiservices/{METRICS_API_SERVICE}"


def metrics_deployment(rest: Rest) -> Deployment:
    """Return the Deployment behind the Service that the metrics API is registered with.

    Raises:
        LookupError: No Deployment serves the API.
        RestError: One of the objects can't be read.
    """
    api_service = rest.find(METRICS_API_SERVICE_PATH, APIService)
    if api_service is None:
        raise LookupError(f"the cluster has no APIService {METRICS_API_SERVICE}")
    backend = api_service.spec.service
    if backend is None:
        raise LookupError(f"APIService {METRICS_API_SERVICE} is served by the API server itself")
    service = rest.get(resource_path("services", backend.namespace, backend.name), Service)
    selector = (service.spec.selector or {}).items()
    for deployment in rest.items(resource_path("apps/v1/deployments", backend.namespace), Deployment):
        if selector and selector <= (deployment.spec.template.metadata.labels or {}).items():
            return deployment
    raise LookupError(
        f"no Deployment is behind Service {backend.namespace}/{backend.name}, which serves {METRICS_API_SERVICE}"
    )
