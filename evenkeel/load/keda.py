"""KEDA for a load test: the cluster's own, or one installed only for the test where that is permitted."""

from __future__ import annotations

import time
from contextlib import ExitStack

from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.objects.base import Items, Object
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, resource
from evenkeel.load.apply import Applier
from evenkeel.load.sampler import Workload
from evenkeel.load.stage import AbsentError, Stage, StageError
from evenkeel.profile.fields import MonitoringServer
from evenkeel.prometheus.client import Prometheus
from evenkeel.safety.undo import rollback, undoes

METRICS = "/apis/external.metrics.k8s.io/v1beta1"
METRICS_PORT = 8405  # of the gateway
RETRIES = 120  # of the gateway, one every 250 ms: a request waits up to 30 s for a pod
_API = "/apis/keda.sh/v1alpha1"
_READY_S = 90.0
_SCRAPED_S = 30.0


def require(stage: Stage) -> None:
    """See to it that KEDA serves external metrics. Raises AbsentError where it is not there and may not be installed,
    or where its programs were never built: that takes minutes, so somebody must ask for it."""
    if served(stage.rest, _API) and served(stage.rest, METRICS):
        return
    if not stage.cluster.disposable:
        raise AbsentError(f"cluster {stage.cluster.name!r} has no KEDA (it serves no {_API})")
    _install(stage)


def prometheus(stage: Stage) -> str:
    """Where pods ask the Prometheus that KEDA is to go by. Raises StageError where none is known."""
    known = stage.cluster.prometheus_for_pods() or stage.profile.prometheus.in_cluster_url
    if not known:
        raise StageError(
            "KEDA needs a Prometheus that counts the gateway's requests: set prometheus.in_cluster_url in the profile"
        )
    return known


def counted(stage: Stage, retries: int = RETRIES) -> None:
    """Make a service that may sleep, behind a gateway that tries a request so many times. When this returns, Prometheus
    counts the gateway's requests: what came before its first look would wake nobody."""
    stage.apply(*stage.manifest("sleeper", retries=retries))
    stage.wait_ready(stage.workload("gateway"), 2)
    pods = stage.rest.items(resource("pods", stage.namespace), Pod, {"labelSelector": "app=gateway"})
    stage.cluster.scrape(stage.namespace, [f"{pod.status.pod_ip}:{METRICS_PORT}" for pod in pods])
    if (known := stage.cluster.entrances().prometheus) is not None:
        server, up = Prometheus(MonitoringServer(url=known)), f'sum(up{{namespace="{stage.namespace}"}})'
        what = f"Prometheus scrapes the {len(pods)} pods of the gateway"
        stage.wait(what, lambda: server.value(up, time.time()) == len(pods), _SCRAPED_S, 0.5)


def _install(stage: Stage) -> None:
    from evenkeel.lab.artifacts.extras import keda

    if not keda.built():
        raise AbsentError("KEDA is not built on this machine yet: run `make keda`, about ten minutes on 2 cores")
    stage.cluster.provide([keda.OPERATOR, keda.ADAPTER])
    objects = keda.manifests()
    applier = Applier(stage.rest)
    paths = [applier.path(one, keda.NAMESPACE) for one in objects]
    stage.journal(rollback(remove, "remove KEDA", stage.cluster, {"paths": paths}))
    applier.apply(objects, keda.NAMESPACE)
    for deployment in ("keda-operator", "keda-metrics-apiserver"):
        stage.wait_ready(Workload(namespace=keda.NAMESPACE, deployment=deployment), 1, _READY_S)
    stage.wait("external metrics are served", lambda: served(stage.rest, METRICS), _READY_S)


def served(rest: Rest, path: str) -> bool:
    """Whether the API has it, and answers. Raises `RestError` when that can't be told."""
    try:
        rest.request("GET", path)
    except RestError as error:
        if error.status in (404, 503):
            return False
        raise
    return True


@undoes
def remove(cluster: Cluster | None, paths: list[str]) -> None:
    """Remove every object of an installation, last ones first. What KEDA had to finish for others is let go before:
    once it is gone nobody else would. Raises `RestError` after everything was tried."""
    assert cluster is not None
    rest = Rest.of(cluster)
    with ExitStack() as everything:
        for path in paths:
            everything.callback(rest.delete, path)
        found = rest.find(f"{_API}/scaledobjects", Items[Object])
        for one in found.items if found is not None else ():
            path = resource("keda.sh/v1alpha1/scaledobjects", one.namespace, one.name)
            rest.merge(path, {"metadata": {"finalizers": None}})
            rest.delete(path)
