"""Finds the Deployment that `--app` names, and the Service through which it gets requests."""

from __future__ import annotations

import pytest

from evenkeel.chaos.clients.probes import routes
from evenkeel.chaos.context import application as workloads
from evenkeel.chaos.context.application import DEPLOYMENT, Application
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest, RestError, resource_path

ADVICE = "name one Deployment as NAMESPACE/NAME, or leave out --app"


def find(cluster: Cluster, name: str) -> Application:
    """Raises `pytest.UsageError` unless `name` is one Deployment with a Service."""
    try:
        return _find(Rest.for_cluster(cluster), name, cluster.confined_to)
    except (ClusterError, ValueError) as error:
        is_missing = isinstance(error, RestError) and error.status == 404
        reason = f"there is no such Deployment; {ADVICE}" if is_missing else error
        raise pytest.UsageError(f"--app {name}: {reason}") from error


def _find(rest: Rest, name: str, namespace: str) -> Application:
    try:
        parsed = workloads.parse(name, namespace)
    except ValueError:
        raise ValueError(ADVICE) from None
    named = [each for app in parsed for each in workloads.workloads_of(rest, app)]
    if [app.kind for app in named] != [DEPLOYMENT]:
        raise ValueError(ADVICE)
    app = named[0]
    template = workloads.workload(rest, app).spec.template
    services = rest.items(resource_path("services", app.namespace), Service)
    for service in sorted(services, key=lambda service: (service.name != (app.service or app.name), service.name)):
        if routes.selects(service, template):
            return Application(DEPLOYMENT, app.namespace, app.name, service.name)
    raise ValueError("no Service selects its pods; name an application that gets requests")
