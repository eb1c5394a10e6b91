"""Deploys a seed's services on the lab, disrupts them, and reads from the clients' logs which requests failed."""

from __future__ import annotations

import json
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import partial

from benchmarks.oracle.data_plane import generator, manifests
from benchmarks.oracle.data_plane.generator import CONTROLS, Service
from benchmarks.oracle.data_plane.manifests import EDGE, SAFE_NODE
from benchmarks.oracle.data_plane.recording import NOW, Requests, Run, Stage
from benchmarks.oracle.nodes import HOSTNAME
from benchmarks.oracle.objects import workload_name
from benchmarks.oracle.recorder import progress
from benchmarks.oracle.recording import Recording
from benchmarks.oracle.workload import Manifest
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.timing.waiting import attempts
from evenkeel.kube import kinds
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import WATCH_CACHE_QUERY, Rest, resource_path
from evenkeel.lab import image_import, readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.machines import cgroups
from evenkeel.lab.machines.node import kubectl
from evenkeel.lab.systems import deploy, network_policy, traefik
from evenkeel.report.wording import count

DRAINED_NODE = "worker-2"
FAILED_NODE = "worker-3"
BATCH_SIZE = 4
QUIET_S = 5
AFTERMATH_S = 3
DRAIN_TIMEOUT_S = 40
NODE_OFF_S = 15
SETTLE_TIMEOUT_S = 300
_CPU_WEIGHTS = {SAFE_NODE: 6, DRAINED_NODE: 3, FAILED_NODE: 3}
"""With the lab's usual weights, requests time out while pods start on a small machine."""
_DEPLOYMENTS = "apps/v1/deployments"
_RECORDED_KINDS = (
    *("Namespace", "Node", "Pod", "Service", "ConfigMap", "Deployment.apps", "ReplicaSet.apps", "DaemonSet.apps"),
    *("EndpointSlice.discovery.k8s.io", "PodDisruptionBudget.policy", "PriorityClass.scheduling.k8s.io"),
    *(f"{name}.networking.k8s.io" for name in ("NetworkPolicy", "Ingress", "IngressClass")),
    *(f"{name}.gateway.networking.k8s.io" for name in ("GatewayClass", "Gateway", "HTTPRoute")),
)
_CERTIFICATE_CONFIG_MAPS = ("kube-root-ca.crt", "cluster-info", "extension-apiserver-authentication")


def set_up(lab: Lab) -> None:
    """Remove what only costs CPU from the lab, move DNS out of harm's way, and start kube-router and Traefik."""
    lab.stop_monitoring()
    delete = ["delete", "--ignore-not-found", "--wait=false"]
    kubectl(lab.spec, [*delete, "apiservice/v1beta1.metrics.k8s.io", "namespace/reference"])
    kubectl(
        lab.spec, [*delete, "-nkube-system", "deployment,service,pdb", "--field-selector=metadata.name=metrics-server"]
    )
    rest = Rest.for_cluster(lab)
    pinned = {"nodeSelector": {HOSTNAME: SAFE_NODE}, "affinity": None, "topologySpreadConstraints": None}
    rest.merge(resource_path(_DEPLOYMENTS, "kube-system", "coredns"), {"spec": {"template": {"spec": pinned}}})
    image_import.load_images(lab.spec, manifests.IMAGES, progress)
    definitions = [manifest for manifest in traefik.SYSTEM.objects() if manifest["kind"] == "CustomResourceDefinition"]
    _apply(
        lab,
        EDGE,
        [definition for definition in definitions if definition["spec"]["group"] == "gateway.networking.k8s.io"],
    )
    readiness.wait_for("Traefik's objects", partial(_apply, lab, EDGE, manifests.edge()), SETTLE_TIMEOUT_S)
    deploy.add(lab, network_policy.SYSTEM, progress)
    # Otherwise it gets no CPU while pods start, and admits their traffic late.
    kubectl(lab.spec, ["set", "resources", "daemonset/kube-router", "-nkube-system", "--requests=cpu=100m"])
    kubectl(lab.spec, ["rollout", "status", "daemonset/kube-router", "-nkube-system"])
    for namespace in ("kube-system", EDGE):
        _settle(rest, namespace)


@contextmanager
def deployed(lab: Lab, seed: int) -> Iterator[Trial]:
    """Run the seed's services and their clients for the duration of the block.

    Raises:
        ClusterError: The lab did not do what it was asked, or not in time.
    """
    trial = Trial(lab, f"seed-{seed}", generator.generate(seed))
    try:
        trial.deploy()
        yield trial
    finally:
        trial.remove()


class Trial:
    """The services of one seed, in a namespace of their own."""

    def __init__(self, lab: Lab, namespace: str, services: Sequence[Service]) -> None:
        self.lab = lab
        self.rest = Rest.for_cluster(lab)
        self.namespace = namespace
        self.services = services

    def deploy(self) -> None:
        for node, weight in _CPU_WEIGHTS.items():  # a node that boots loses its weight
            cgroups.create(node, weight)
        everything = [*self.services, *CONTROLS]
        servers = [manifest for service in everything for manifest in manifests.server(service, self.namespace)]
        for objects in (
            manifests.shared(self.namespace) + servers,
            [manifests.client(service, self.namespace) for service in everything],
        ):
            _apply(self.lab, self.namespace, objects)
            _settle(self.rest, self.namespace)
        time.sleep(manifests.CLIENT_DELAY_S + AFTERMATH_S)

    def remove(self) -> None:
        kubectl(self.lab.spec, ["delete", "deployments,replicasets", "--all", "--wait=false", f"-n{self.namespace}"])
        self.rest.delete(resource_path("pods", self.namespace), {"gracePeriodSeconds": 0}, timeout_s=SETTLE_TIMEOUT_S)
        self.rest.delete(f"/api/v1/namespaces/{self.namespace}")
        since = readiness.rounded_now()
        if self.lab.is_off(FAILED_NODE):
            self.lab.power_on(FAILED_NODE)
            for selector in ("k8s-app=kube-proxy", "app.kubernetes.io/name=kube-router"):
                missing = partial(readiness.pods_missing, self.rest, "kube-system", selector, 1, since)
                readiness.wait_for(f"{selector} on {FAILED_NODE}", missing, SETTLE_TIMEOUT_S)

    def stages(self) -> Iterator[Stage]:
        """Carry out the scenarios. A service whose requests fail before one is left out of it."""
        callers = {
            self._key(service): manifests.client_name(self._key(service))
            for service in self.services
            if not service.entry.is_routed
        }
        for scenario in (Scenario.POD, Scenario.ROLLOUT, Scenario.DRAIN, Scenario.NODE):
            quiet = self._run(NOW, self.services, lambda: time.sleep(QUIET_S - AFTERMATH_S))
            cluster = self._read_cluster()
            served = [service for service in self.services if not quiet.requests[self._key(service)].failed_at]
            if scenario is Scenario.POD:  # one at a time, as in the cell: other pods' starts would delay kube-proxy
                runs = [quiet, *(self._run(scenario, [victim], partial(self._kill_pod, victim)) for victim in served)]
            elif scenario is Scenario.ROLLOUT:
                batches = [served[start : start + BATCH_SIZE] for start in range(0, len(served), BATCH_SIZE)]
                runs = [self._run(scenario, batch, partial(self._roll_out, batch)) for batch in batches]
            elif scenario is Scenario.DRAIN:
                runs = [self._run(scenario, served, self._drain, DRAINED_NODE)]
            else:
                runs = [self._run(scenario, served, self._fail_node, FAILED_NODE)]
            yield Stage(cluster=cluster, callers=callers, runs=runs)

    def _key(self, service: Service) -> str:
        return f"{self.namespace}/{service.name}"

    def _run(self, scenario: str, services: Sequence[Service], disrupt: Callable[[], None], node: str = "") -> Run:
        start = time.time()
        disrupt()
        time.sleep(AFTERMATH_S)
        end = time.time()
        pods = _list(self.rest, "pods", self.namespace)
        names = {workload_name(pod): pod["metadata"]["name"] for pod in pods}
        on_node = {workload_name(pod) for pod in pods if pod["spec"].get("nodeName") == node}

        def requests(of: Sequence[Service]) -> dict[str, Requests]:
            return {
                self._key(service): self._requests(names[manifests.client_name(service.name)], start, end)
                for service in of
            }

        run = Run(
            scenario=str(scenario),
            node=node,
            seconds=round(end - start, 1),
            requests=requests(services),
            controls=requests(CONTROLS),
            not_evicted=[
                self._key(service) for service in services if scenario == Scenario.DRAIN and service.name in on_node
            ],
        )
        failures = sum(len(control.failed_at) for control in run.controls.values())
        subjects = count(len(services), "service")
        progress(f"{self.namespace}: {scenario}, {subjects}, {run.seconds} s; controls failed {failures}×")
        return run

    def _requests(self, pod: str, start: float, end: float) -> Requests:
        query = {"timestamps": "true", "sinceTime": f"{datetime.fromtimestamp(start, UTC):%FT%TZ}"}
        log = self.rest.request("GET", resource_path("pods", self.namespace, pod, "log"), query).decode()
        return parse_log(log, start, end)

    def _kill_pod(self, service: Service) -> None:
        """Delete a pod of the service without a grace period, as F-01 does. The one beside its client matters most."""
        pods = sorted(_list(self.rest, "pods", self.namespace), key=lambda pod: pod["spec"]["nodeName"] != SAFE_NODE)
        victim = next(pod["metadata"] for pod in pods if workload_name(pod) == service.name)
        self.rest.delete_by_uid(resource_path("pods", self.namespace, victim["name"]), victim["uid"], grace_s=0)
        _settle(self.rest, self.namespace)

    def _roll_out(self, services: Sequence[Service]) -> None:
        patch = {"spec": {"template": {"metadata": {"annotations": {"revision": "2"}}}}}
        for service in services:
            self.rest.merge(resource_path(_DEPLOYMENTS, self.namespace, service.name), patch)
        _settle(self.rest, self.namespace)

    def _drain(self) -> None:
        """Drain the node. A budget may block that, and so kubectl's exit code is ignored."""
        command = ["kubectl", "drain", DRAINED_NODE, "--ignore-daemonsets", f"--timeout={DRAIN_TIMEOUT_S}s"]
        result = self.lab.exec(self.lab.spec.control_planes[0].name, command, SETTLE_TIMEOUT_S)
        if "evicting pod" not in result.stdout:
            raise ClusterError(f"{DRAINED_NODE} was not drained: {result.stderr.strip()}")
        _settle(self.rest, self.namespace)
        self.rest.merge(f"/api/v1/nodes/{DRAINED_NODE}", {"spec": {"unschedulable": None}})

    def _fail_node(self) -> None:
        self.lab.power_off(FAILED_NODE)
        time.sleep(NODE_OFF_S - AFTERMATH_S)

    def _read_cluster(self) -> Recording:
        objects = []
        for kind in filter(None, map(kinds.by_key, _RECORDED_KINDS)):
            version = f"{kind.group}/{kind.version}".lstrip("/")
            path = f"/{'apis' if kind.group else 'api'}/{version}/{kind.plural}"
            for item in self.rest.get(path, dict, WATCH_CACHE_QUERY)["items"]:
                metadata = item["metadata"]
                metadata.pop("managedFields", None)
                del metadata["resourceVersion"]
                is_relevant = metadata.get("namespace", EDGE) in (self.namespace, EDGE, "kube-system")
                if is_relevant and metadata["name"] not in _CERTIFICATE_CONFIG_MAPS:
                    objects.append({"apiVersion": version, "kind": kind.name} | item)
        return Recording(
            name=self.namespace,
            kubernetes_version=self.lab.kubernetes,
            taken=datetime.now(UTC),
            services=[self._key(service) for service in self.services],
            runs=[],
            objects=objects,
        )


def parse_log(log: str, start: float, end: float) -> Requests:
    """Return the requests that were sent from `start` to `end`, in seconds since the epoch.

    Each line has the time at which a request ended, its duration in seconds, and its status.
    """
    statuses = []
    for line in log.splitlines():
        ended, duration_s, status = line.split()
        sent = datetime.fromisoformat(ended).timestamp() - float(duration_s)
        if start <= sent <= end:
            statuses.append((round(sent - start, 2), status))
    failures = sorted((sent, status) for sent, status in statuses if status not in manifests.SUCCESSES)
    return Requests(len(statuses), [sent for sent, _ in failures], dict(Counter(status for _, status in failures)))


def _apply(lab: Lab, namespace: str, objects: Sequence[Manifest]) -> None:
    command = ["apply", "--server-side", "--validate=false", f"--namespace={namespace}", "-f", "-"]
    kubectl(lab.spec, command, json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def _list(rest: Rest, kind: str, namespace: str) -> list[Manifest]:
    return list(rest.get(resource_path(kind, namespace), dict, WATCH_CACHE_QUERY)["items"])


def _settle(rest: Rest, namespace: str) -> None:
    """Wait until each Deployment of the namespace has exactly its new pods, all of them available."""

    def is_settled(deployment: Manifest) -> bool:
        status = deployment["status"]
        counts = {status.get(key, 0) for key in ("replicas", "updatedReplicas", "availableReplicas")}
        is_current = status.get("observedGeneration") == deployment["metadata"]["generation"]
        return is_current and counts == {deployment["spec"]["replicas"]} and not status.get("terminatingReplicas")

    time.sleep(AFTERMATH_S)  # for the controllers to notice a deleted pod
    for _ in attempts(SETTLE_TIMEOUT_S, 1.0):
        pending = [
            workload["metadata"]["name"]
            for workload in _list(rest, _DEPLOYMENTS, namespace)
            if not is_settled(workload)
        ]
        if not pending:
            return
    raise ClusterError(f"namespace {namespace}: Deployments {', '.join(pending)} did not settle; look at their pods")
