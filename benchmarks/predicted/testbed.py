"""Deploy the services in their own namespace on the lab. They are removed even if the benchmark is killed."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from benchmarks.predicted import faults, manifests
from benchmarks.predicted.services import LABEL, SERVICES, ServiceVariant, webhooks
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.faults.control_plane.certificates import self_signed
from evenkeel.chaos.faults.control_plane.helper_webhook import CONFIGURATIONS_PATH
from evenkeel.chaos.faults.pods import metrics_gone
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.load import keda
from evenkeel.chaos.load.apply import Applier
from evenkeel.chaos.safety import temporary_namespace
from evenkeel.chaos.safety.guard import Guard
from evenkeel.chaos.safety.guarded import GuardedRest
from evenkeel.chaos.safety.heal import heal
from evenkeel.chaos.safety.journal import RUNNER_ROLE, Journal
from evenkeel.chaos.safety.preflight import ClusterState, require_healthy
from evenkeel.chaos.safety.rollback import rollback
from evenkeel.chaos.safety.state import journal_path
from evenkeel.kube.clusters.versions import HAPROXY_IMAGE
from evenkeel.kube.objects.base import ObjectList
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, RestError, quote_name
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import FORWARDED_NODE_PORTS

PROBE_INTERVAL_S = 0.2
READY_TIMEOUT_S = 120.0
REFERENCE_NAMESPACE = "reference"  # of the lab's own application, without which no experiment starts


class NotReadyError(Exception):
    """Not all services became ready. The message says what is missing."""


class Testbed:
    """The services called `names`, deployed in one namespace of the lab."""

    def __init__(self, lab: Lab, rest: Rest, names: Sequence[str], namespace: str) -> None:
        self.lab = lab
        self.rest = rest
        self.names = names
        self.namespace = namespace
        self._applier = Applier(rest)
        certificates = {webhook: self_signed(f"{webhook}.{namespace}.svc") for webhook in webhooks(names)}
        self._objects = list(
            manifests.objects(names, FORWARDED_NODE_PORTS, namespace, _node_bytes(self._nodes()), certificates)
        )
        self._configurations = [
            manifests.configuration(webhook, namespace, certificate) for webhook, certificate in certificates.items()
        ]

    def cluster_scoped_paths(self) -> list[str]:
        """Return the API paths of the objects that are not deleted with the namespace."""
        volumes = [resource for resource in self._objects if resource["kind"] == "PersistentVolume"]
        return [self._applier.path(resource, self.namespace) for resource in [*volumes, *self._configurations]]

    def further_probes(self) -> list[Probe]:
        """Return a probe target for each service's NodePort, named after the service's row in the matrix."""
        probes = []
        for name, port in zip(self.names, FORWARDED_NODE_PORTS, strict=False):
            url = f"{self.lab.node_port_url(port)}/hostname"
            probes.append(Probe(name=f"{self.namespace}/{name}", kind="app", url=url, interval_s=PROBE_INTERVAL_S))
        return probes

    def pods_of(self, row: str) -> list[str]:
        """Return the names of the pods behind a row of the matrix."""
        service = row.rpartition("/")[2]
        return [pod.name for pod in faults.pods(self.rest, self.namespace) if pod.labels.get(LABEL) == service]

    def restore(self) -> None:
        """Restore the initial state: all nodes and pods Ready, pods at their preferred location, webhooks active.

        Raises:
            NotReadyError: Something did not become ready in time.
            RestError: An API request failed.
        """
        faults.retry_change(self._remove_webhooks)
        self._wait()
        if self._reschedule_misplaced_pods():
            self._wait()
        self._applier.apply(self._configurations, self.namespace)

    def _remove_webhooks(self) -> None:
        """Delete the webhook configurations, one of which blocks its own pod.

        Also annotate incomplete Deployments, because controllers back off after a rejection until they see a change.
        """
        for resource in self._configurations:
            self.rest.delete(f"{CONFIGURATIONS_PATH}/{quote_name(resource['metadata']['name'])}")
        for path, resource in faults.workloads(self.rest, self.namespace):
            if "/deployments/" in path and not faults.is_rolled_out(resource):
                self.rest.merge(path, {"metadata": {"annotations": {"evenkeel.dev/again": secrets.token_hex(3)}}})

    def _wait(self) -> None:
        """Wait until nothing is missing in two polls in a row, because the status may lag behind a change."""
        missing = ["not checked yet"]
        clean_polls = 0
        for _ in attempts(READY_TIMEOUT_S, every_s=1.0):
            try:
                missing = [
                    f"{problem.object} {problem.observed}" for problem in require_healthy(ClusterState.read(self.rest))
                ] or self._missing()
            except RestError as error:
                missing = [str(error)]
            clean_polls = 0 if missing else clean_polls + 1
            if clean_polls == 2:
                return
        raise NotReadyError(f"timed out after {READY_TIMEOUT_S:.0f} s waiting for {'; '.join(missing[:5])}")

    def _missing(self) -> list[str]:
        """Return the names of incomplete workloads and bare pods, and recreate bare pods that are gone."""
        missing = [
            resource["metadata"]["name"]
            for namespace in (self.namespace, REFERENCE_NAMESPACE)
            for _, resource in faults.workloads(self.rest, namespace)
            if not faults.is_rolled_out(resource)
        ]
        pod_readiness = {pod.name: pod.ready for pod in faults.pods(self.rest, self.namespace)}
        for resource in self._objects:
            if resource["kind"] == "Pod" and not pod_readiness.get(resource["metadata"]["name"]):
                missing.append(resource["metadata"]["name"])
                if resource["metadata"]["name"] not in pod_readiness:
                    self._applier.apply([resource], self.namespace)
        # The snapshot must not show pods that are about to disappear.
        all_pods = self.rest.items(f"/api/v1/namespaces/{self.namespace}/pods", Pod)
        return missing + [f"the end of {pod.name}" for pod in all_pods if pod.metadata.deletion_timestamp]

    def _reschedule_misplaced_pods(self) -> bool:
        """Delete the pods that are not at their preferred location, and return whether there were any."""
        zones = {node.name: node.zone for node in self._nodes()}
        deleted = False
        for pod in faults.pods(self.rest, self.namespace):
            _, variant = SERVICES.get(pod.labels.get(LABEL, ""), ("", ServiceVariant()))
            if variant.preferred_location not in ("", pod.spec.node_name, zones.get(pod.spec.node_name)):
                self.rest.delete(f"/api/v1/namespaces/{self.namespace}/pods/{quote_name(pod.name)}")
                deleted = True
        return deleted

    def _nodes(self) -> list[Node]:
        return self.rest.get("/api/v1/nodes", ObjectList[Node]).items

    def set_up(self) -> None:
        """Create all objects and wait until they are ready. It raises the same errors as `restore`."""
        if any(SERVICES[name][1].callee for name in self.names):
            self.lab.load_images([HAPROXY_IMAGE])
        for resource in self._objects:
            self._applier.apply([resource], self.namespace)
            if resource["kind"] in ("Pod", *faults.PATHS):
                time.sleep(faults.STAGGER_S)
        self.restore()


def _node_bytes(nodes: Sequence[Node]) -> int:
    """Return the allocatable memory of the smallest node, in bytes."""
    return min(int(quantity((node.status.allocatable or {}).get("memory", 0))) for node in nodes)


@contextmanager
def deploy_testbed(lab: Lab, names: Sequence[str]) -> Iterator[Testbed]:
    """Deploy the services under their own watchdog, because a fault's watchdog cleans up after each fault."""
    namespace = temporary_namespace.new_name(temporary_namespace.LOAD_PREFIX)
    journal = Journal(journal_path(f"predictions-{namespace}"))
    journal.open(RUNNER_ROLE, lab.reference())
    with Guard(journal) as guard:
        testbed = Testbed(lab, GuardedRest(Rest.for_cluster(lab), guard.check), names, namespace)
        paths = testbed.cluster_scoped_paths()
        journal.record("", rollback(keda.remove, f"remove {', '.join(paths)}", lab, {"paths": paths}))
        remove = temporary_namespace.removal(lab, namespace)
        journal.record("", remove)
        restart_prometheus = rollback(metrics_gone.start_prometheus, "start Prometheus again", lab)
        journal.record("", restart_prometheus)
        guard.begin()
        lab.stop_monitoring()  # Prometheus is not queried here, and uses a tenth of the host
        try:
            labels = {"app.kubernetes.io/managed-by": "evenkeel"}
            testbed.rest.post("/api/v1/namespaces", {"metadata": {"name": namespace, "labels": labels}})
            testbed.set_up()
            yield testbed
        finally:
            heal(journal, RUNNER_ROLE, timeout_s=90.0)
