"""The services in a namespace of their own on the lab. All is gone afterwards, even when the benchmark is killed."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from benchmarks.predicted import losses, manifests
from benchmarks.predicted.services import LABEL, SERVICES, Built, webhooks
from evenkeel.chaos.faults.control_plane.own_webhook import CONFIGURATIONS, certify
from evenkeel.chaos.faults.pods import metrics_gone
from evenkeel.kube.objects.base import Items
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import Rest, RestError, name
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import DOOR_NODE_PORTS
from evenkeel.load import keda
from evenkeel.load.apply import Applier
from evenkeel.load.runner import PREFIX, remove_namespace
from evenkeel.prober.config import Target
from evenkeel.safety.guard import Guard
from evenkeel.safety.guarded import GuardedRest
from evenkeel.safety.heal import heal
from evenkeel.safety.journal import RUNNER, Journal
from evenkeel.safety.preflight import ClusterState, health
from evenkeel.safety.state import journal_path
from evenkeel.safety.undo import rollback
from evenkeel.timing.waiting import attempts

PROBED_EVERY_S = 0.2
WHOLE_WITHIN_S = 180.0


class NotWholeError(Exception):
    """The services are not all there; the text says what is missing."""


class Stage:
    """`names` are of the services."""

    def __init__(self, lab: Lab, rest: Rest, names: Sequence[str], namespace: str) -> None:
        self.lab, self.rest, self.names, self.namespace = lab, rest, names, namespace
        self._applier = Applier(rest)
        certificates = {webhook: certify(f"{webhook}.{namespace}.svc") for webhook in webhooks(names)}
        self._objects = list(
            manifests.objects(names, DOOR_NODE_PORTS, namespace, _node_bytes(self._nodes()), certificates)
        )
        self._configurations = [
            manifests.configuration(webhook, namespace, certificate) for webhook, certificate in certificates.items()
        ]

    def outside(self) -> list[str]:
        """The paths of what will not go with the namespace."""
        volumes = [one for one in self._objects if one["kind"] == "PersistentVolume"]
        return [self._applier.path(one, self.namespace) for one in [*volumes, *self._configurations]]

    def doors(self) -> list[Target]:
        """Where each service is reached from outside; the name of a target is that of its row."""
        found = []
        for name_, port in zip(self.names, DOOR_NODE_PORTS, strict=False):
            url = f"{self.lab.door(port)}/hostname"
            found.append(Target(name=f"{self.namespace}/{name_}", kind="app", url=url, interval_s=PROBED_EVERY_S))
        return found

    def pods_of(self, row: str) -> list[str]:
        """The names of the pods behind a row of the matrix."""
        service = row.rpartition("/")[2]
        return [pod.name for pod in losses.pods(self.rest, self.namespace) if pod.labels.get(LABEL) == service]

    def make_whole(self) -> None:
        """Every node, pod and webhook as at the beginning, each pod at home. Raises `NotWholeError`, `RestError`."""
        self._without_webhooks()
        self._wait()
        self._send_home()
        self._wait()
        self._applier.apply(self._configurations, self.namespace)

    def _without_webhooks(self) -> None:
        """One keeps its own pod from coming back. Controllers that were refused wait longer each time, unless they see
        something change."""
        for one in self._configurations:
            self.rest.delete(f"{CONFIGURATIONS}/{name(one['metadata']['name'])}")
        for path, one in losses.workloads(self.rest, self.namespace):
            if "/deployments/" in path and not losses.updated(one):
                self.rest.merge(path, {"metadata": {"annotations": {"evenkeel.dev/again": secrets.token_hex(3)}}})

    def _wait(self) -> None:
        """Until nothing is missing twice in a row: what was just changed may not be counted yet."""
        missing, calm = ["nobody has looked yet"], 0
        for _ in attempts(WHOLE_WITHIN_S, every_s=1.0):
            try:
                missing = [
                    f"{one.object} {one.value}" for one in health(ClusterState.read(self.rest))
                ] or self._missing()
            except RestError as error:
                missing = [str(error)]
            calm = 0 if missing else calm + 1
            if calm == 2:
                return
        raise NotWholeError(f"timed out after {WHOLE_WITHIN_S:.0f} s waiting for {'; '.join(missing[:5])}")

    def _missing(self) -> list[str]:
        """Workloads that are not complete; Pods that nobody else would make anew are made."""
        missing = [
            one["metadata"]["name"] for _, one in losses.workloads(self.rest, self.namespace) if not losses.updated(one)
        ]
        there = {pod.name: pod.ready for pod in losses.pods(self.rest, self.namespace)}
        for one in self._objects:
            if one["kind"] == "Pod" and not there.get(one["metadata"]["name"]):
                missing.append(one["metadata"]["name"])
                if one["metadata"]["name"] not in there:
                    self._applier.apply([one], self.namespace)
        return missing

    def _send_home(self) -> None:
        """End the pods that are elsewhere than the scheduler would put them now."""
        zones = {node.name: node.zone for node in self._nodes()}
        for pod in losses.pods(self.rest, self.namespace):
            _, built = SERVICES.get(pod.labels.get(LABEL, ""), ("", Built()))
            if built.home and built.home not in (pod.spec.node_name, zones.get(pod.spec.node_name)):
                self.rest.delete(f"/api/v1/namespaces/{self.namespace}/pods/{name(pod.name)}")

    def _nodes(self) -> list[Node]:
        return self.rest.get("/api/v1/nodes", Items[Node]).items

    def set_up(self) -> None:
        """Make everything, and wait for it. Raises `NotWholeError`, `RestError`."""
        for one in self._objects:
            self._applier.apply([one], self.namespace)
            if one["kind"] in ("Pod", *losses.PATHS):
                time.sleep(losses.APART_S)
        self.make_whole()


def _node_bytes(nodes: Sequence[Node]) -> int:
    """The memory of the smallest node."""
    return min(int(quantity((node.status.allocatable or {}).get("memory", 0))) for node in nodes)


@contextmanager
def staged(lab: Lab, names: Sequence[str]) -> Iterator[Stage]:
    """The services, under a watchdog of their own: that of the faults takes away after each what the fault has made."""
    namespace = f"{PREFIX}{secrets.token_hex(3)}"
    journal = Journal(journal_path(f"predictions-{namespace}"))
    journal.open(RUNNER, lab.reference())
    with Guard(journal) as guard:
        stage = Stage(lab, GuardedRest(Rest.of(lab), guard.check), names, namespace)
        paths = stage.outside()
        journal.record("", rollback(keda.remove, f"remove {', '.join(paths)}", lab, {"paths": paths}))
        undo = rollback(remove_namespace, f"remove namespace {namespace}", lab, {"namespace": namespace})
        journal.record("", undo)
        quiet = rollback(metrics_gone.start, "start Prometheus again", lab)
        journal.record("", quiet)
        guard.begin()
        lab.stop_monitoring()  # nobody asks it, and it takes a tenth of the machine
        try:
            labels = {"app.kubernetes.io/managed-by": "evenkeel"}
            stage.rest.post("/api/v1/namespaces", {"metadata": {"name": namespace, "labels": labels}})
            stage.set_up()
            yield stage
        finally:
            heal(journal, RUNNER, patience_s=90.0)
