"""F-25: what measures is never what serves: an autoscaler that sees nothing must leave everything as large as it is,
and say so; and nothing at all may depend on Prometheus.

The autoscaler and what it scales are our own, made before and removed after.
"""

from __future__ import annotations

import json
import secrets
from urllib.error import URLError
from urllib.request import urlopen

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import own_pods
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Observation, Step, Victim
from evenkeel.chaos.faults.pods import autoscaled
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster
from evenkeel.confidentiality import redact
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.extension import APIService
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, resource
from evenkeel.kube.selectors import matches
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.preflight import Permission
from evenkeel.safety.undo import Undo, UndoError, rollback, undoes
from evenkeel.timing.waiting import attempts

SERVER, PROMETHEUS = "metrics-server", "prometheus"
GONE, SILENT = "none", "no answer"
API = "v1beta1.metrics.k8s.io"
SYSTEM = "kube-system"
BACK_WITHIN_S = 150.0
ANSWER_S = 2.0


class MetricsGone(Fault):
    """Nobody measures any more.

    Target metrics-server takes the metrics API away while an autoscaler acts by it; everything must stay as large as it
    is, and the autoscaler say that it cannot act. Target prometheus ends the Prometheus beside the cluster, and nothing
    may notice.
    """

    id = "F-25"
    title = "stop what measures"
    targets = {
        SERVER: "whatever serves the metrics API, scaled to nothing while an autoscaler of our own acts",
        PROMETHEUS: "the Prometheus that watches from beside the cluster",
    }
    observe_s = (20, 90)
    soaks = True
    also_needs = {PROMETHEUS: {Capability.MONITORING}}
    permissions = (
        *autoscaled.PERMISSIONS,
        Permission("get", "apiservices", "apiregistration.k8s.io", "", API),
        Permission("get", "services", "", SYSTEM),
        Permission("list", "deployments", "apps", SYSTEM),
        Permission("patch", "deployments/scale", "apps", SYSTEM),
    )
    proof = (GONE, SILENT)  # not merely replaced
    proof_within_s = 60.0

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        if target == PROMETHEUS:
            url = context.cluster.entrances().prometheus
            if url is None or _started(url) == SILENT:
                raise NoVictimError(f"no Prometheus answers beside {context.cluster.name}")
            return Victim("Prometheus", url, target=target)
        served = _serves(context)
        why, mark = f"serves {API} with {served.spec.replicas} replica(s)", f"scaled-{secrets.token_hex(4)}"
        return Victim("Deployment", served.name, served.namespace, why=why, target=target, mark=mark)

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        if victim.target == PROMETHEUS:
            return []
        selector = _serves(context).spec.selector
        pods = context.rest.items(resource("pods", victim.namespace), Pod)
        uids = {pod.metadata.uid for pod in pods if matches(selector, pod.labels)}
        return [Footprint(uids=uids, namespace=victim.namespace)]

    def watches(self, context: ExperimentContext) -> list[Watched]:
        return [autoscaled.watched(context)]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        if victim.target == PROMETHEUS:
            return rollback(start, "start Prometheus again", context.cluster)
        arguments = {
            "namespace": victim.namespace,
            "deployment": victim.name,
            "replicas": _serves(context).spec.replicas,
            "workload": victim.mark,
        }
        return rollback(scale_back, f"scale {victim.namespace}/{victim.name} back", context.cluster, arguments)

    def set_up(self, context: ExperimentContext, victim: Victim) -> None:
        if victim.target == SERVER:
            context.cluster.provide([own_pods.RESOURCE_CONSUMER])
            autoscaled.make(context.rest, victim.mark)
            autoscaled.await_action(context, victim.mark)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        if victim.target == PROMETHEUS:
            return {f"Prometheus at {victim.name}": _started(victim.name)}
        wanted = _serves(context).spec.selector
        pods = context.rest.items(resource("pods", victim.namespace), Pod)
        uids = sorted(p.metadata.uid for p in pods if matches(wanted, p.labels))
        return {f"UIDs of the pods of {victim.name}": ", ".join(uids) or GONE}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        if victim.target == PROMETHEUS:
            context.cluster.stop_monitoring()
        else:
            _scale(context.rest, victim.namespace, victim.name, 0)

    def steps(self, seen: Observation) -> list[Step]:
        if seen.victim.target == PROMETHEUS:
            return []
        at, why = autoscaled.inactive(seen)
        what = f"the autoscaler says that it can't act{f' ({why})' if why else ''}"
        return [Step("detected", at, "autoscaler-inactive", what, looks=autoscaled.WATCHED, judged=False)]

    def claims(self, seen: Observation) -> list[Check]:
        return [autoscaled.kept(autoscaled.states(seen)) if seen.victim.target == SERVER else unnoticed(seen)]


def unnoticed(seen: Observation) -> Check:
    """Nothing that was looked at became anything else."""
    touched = ", ".join(sorted({change.subject for change in seen.later if "/" in change.subject}))
    said = f"changed meanwhile: {touched}" if touched else "no node, leader, endpoint or pod changed"
    return checked("unnoticed", not touched, said)


@undoes
def start(cluster: Cluster) -> None:
    """Start Prometheus; running already is fine."""
    cluster.start_monitoring()


@undoes
def scale_back(cluster: Cluster, namespace: str, deployment: str, replicas: int, workload: str) -> None:
    """As many replicas as there were, and ours gone. Returns when the metrics API is served again: until then the API
    can't say what kinds it has, and no namespace can be deleted. Raises `RestError`, `UndoError`."""
    rest = Rest.of(cluster)
    autoscaled.remove(rest, workload)
    _scale(rest, namespace, deployment, replicas)
    why = ""
    for _ in attempts(BACK_WITHIN_S, every_s=0.5):
        available = rest.get(_APISERVICE, APIService).available
        if available is not None and available.status == "True":
            return
        why = redact.message(available.message) if available else "nothing is said about it"
    raise UndoError(f"APIService {API} is not available after {BACK_WITHIN_S:.0f} s: {why}")


_APISERVICE = f"/apis/apiregistration.k8s.io/v1/apiservices/{API}"


def _serves(context: ExperimentContext) -> Deployment:
    """The Deployment behind the metrics API. Raises `NoVictimError`, `RestError`."""
    served = context.rest.find(_APISERVICE, APIService)
    if served is None:
        raise NoVictimError(f"{context.cluster.name} has no APIService {API}; install metrics-server")
    behind = served.spec.service
    if behind is None:
        raise NoVictimError(f"APIService {API} is served by the API server itself")
    service = context.rest.get(resource("services", behind.namespace, behind.name), Service)
    wanted = (service.spec.selector or {}).items()
    for one in context.rest.items(resource("apps/v1/deployments", behind.namespace), Deployment):
        if wanted and wanted <= (one.spec.template.metadata.labels or {}).items():
            return one
    raise NoVictimError(f"no Deployment stands behind Service {behind.namespace}/{behind.name}, which serves {API}")


def _scale(rest: Rest, namespace: str, deployment: str, replicas: int) -> None:
    path = resource("apps/v1/deployments", namespace, deployment, "scale")
    rest.merge(path, {"spec": {"replicas": replicas}})


def _started(url: str) -> str:
    """When that Prometheus was started, or that it does not answer."""
    try:
        with urlopen(f"{url}/api/v1/status/runtimeinfo", timeout=ANSWER_S) as answer:
            return f"started {json.load(answer)['data']['startTime']}"
    except (URLError, OSError, ValueError, LookupError):
        return SILENT
