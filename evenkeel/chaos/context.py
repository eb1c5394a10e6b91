"""What a fault works on: the cluster, its API, and the applications under test."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import msgspec

from evenkeel.chaos import application
from evenkeel.chaos.application import Application, Workload
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.cluster import Lease, Node
from evenkeel.kube.objects.pod import LabelSelector, Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, RestError, resource
from evenkeel.kube.selectors import matches
from evenkeel.prober.config import Target
from evenkeel.safety.guarded import Around, GuardedRest, guarded
from evenkeel.safety.preflight import ClusterState, health


class ExperimentContext(msgspec.Struct):
    """Reads are made when asked for, and always anew: a fault changes what they say."""

    cluster: Cluster
    rest: Rest
    applications: Sequence[Application]  # all that are measured; faults hit the first
    target: str = ""  # which of the fault's targets the experiment is about
    inside: Sequence[str] = ()
    """What pods of ours ask inside the cluster, as the profile has it; without any there are no such pods."""
    outside: str = ""  # the URL at which clients outside reach the first; empty where none is known

    @property
    def app_namespace(self) -> str:
        return self.applications[0].namespace

    @property
    def app_name(self) -> str:
        return self.applications[0].name

    def asking(self, ask: Callable[[], None], around: Around) -> ExperimentContext:
        """Return a copy that calls `ask` before each change, and makes the change within `around`."""
        return msgspec.structs.replace(
            self, cluster=guarded(self.cluster, ask, around), rest=GuardedRest(self.rest, ask, around)
        )

    @property
    def app(self) -> str:
        return str(self.applications[0])

    def api_target(self, path: str, **fields: Any) -> Target:
        """Return a prober target for `path` on the API server; `fields` are those of `Target`.

        No other target gets the cluster's TLS settings or credentials.
        """
        return Target(url=f"{self.rest.host}{path}", api=True, **fields)

    def workload(self) -> Workload:
        """The application that faults hit. Raises `RestError`, also when there is none."""
        return application.workload(self.rest, self.applications[0])

    def deployment(self) -> Deployment:
        """The same for faults that only a Deployment can have. Raises `RestError`, and ClusterError when it is none."""
        found = self.workload()
        if not isinstance(found, Deployment):
            raise ClusterError(f"this fault needs a Deployment, and {self.app} is none: name one with --app")
        return found

    def app_pods(self, selector: LabelSelector | None = None) -> list[Pod]:
        """The application's pods that have not finished. Raises `RestError`."""
        return self._pods(self.app_namespace, selector or self.workload().spec.selector)

    def _pods(self, namespace: str, selector: LabelSelector | None) -> list[Pod]:
        pods = self.rest.items(resource("pods", namespace), Pod)
        return [p for p in pods if matches(selector, p.labels) and not p.finished]

    def nodes(self) -> list[Node]:
        return self.rest.items("/api/v1/nodes", Node)

    def pod(self, namespace: str, pod: str) -> Pod | None:
        """None when it is gone. Raises `RestError`."""
        return self.rest.find(resource("pods", namespace, pod), Pod)

    def lease(self, component: str, namespace: str = "kube-system") -> Lease:
        """A component's leader election. Raises `RestError`."""
        return self.rest.get(resource("coordination.k8s.io/v1/leases", namespace, component), Lease)

    def cluster_state(self) -> ClusterState:
        return ClusterState.read(self.rest)

    def troubles(self) -> list[str]:
        """What is not as it should be, in words; empty when all is well. Never raises: no answer is a trouble too."""
        try:
            unhealthy = [] if self.cluster.confined_to else health(self.cluster_state())
            found = [f"{r.object} {r.value}" for r in unhealthy]
            return found + [trouble for one in self.applications for trouble in self._troubles(one)]
        except RestError as error:
            return [str(error)]

    def _troubles(self, one: Application) -> list[str]:
        workload = application.workload(self.rest, one)
        wanted = replicas(workload)
        ready = sum(p.ready for p in self._pods(one.namespace, workload.spec.selector))
        if ready < wanted:
            return [f"{one} {ready} of {wanted} replicas Ready"]
        return [f"{one} has not finished its rollout"] if rolling(workload) else []


def replicas(workload: Workload) -> int:
    """How many are wanted."""
    return 1 if workload.spec.replicas is None else workload.spec.replicas


def rolling(workload: Workload) -> bool:
    """Whether its controller is still exchanging pods, or has not yet seen what is wanted."""
    status = workload.status
    if not status.observed_generation:
        return False  # it says nothing about itself
    counts = {status.replicas, status.available_replicas}
    if isinstance(workload, Deployment):  # a StatefulSet may be told to leave some pods as they are
        counts.add(status.updated_replicas)
    return counts != {replicas(workload)} or status.observed_generation < workload.metadata.generation
