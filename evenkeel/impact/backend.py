"""What serves behind a Service: pods, or on manifests those that will be made."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from evenkeel.audit.application.shutdown import end_of
from evenkeel.impact import asked
from evenkeel.kube.loose import moment
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.snapshot.snapshot import Snapshot, remembered
from evenkeel.snapshot.views import indexes
from evenkeel.snapshot.views.services import Services
from evenkeel.snapshot.views.workloads import Workload, all_workloads

TIMESTAMP_RESOLUTION_S = 1.0  # a pod that was Ready in the second of its creation still took time to start
HEARD_S = 1.0
"""Until every node sends to a pod that has become Ready: kube-proxy writes its rules once a second."""
STARTS_S = 5.0
"""Assumed for a pod that nobody has seen start and whose probes wait for nothing."""
LISTENS_S = 2.0
"""Assumed for a process that nobody probes, from its start until it can serve."""


class Member:
    """One pod that serves. `node` and `zone` are empty on manifests, where nobody knows them yet."""

    def __init__(
        self,
        name: str,
        spec: PodSpec,
        workload: Workload | None = None,
        node: str = "",
        zone: str = "",
        pod: Pod | None = None,
    ) -> None:
        self.name, self.spec, self.node, self.zone, self.pod = name, spec, node, zone, pod
        self.workload = workload  # None: nobody would make it anew
        self.kind = workload.kind if workload is not None else ""
        self.probed = False  # whether anything tells when the pod can serve
        for container in spec.running_containers:
            if container.readiness_probe or container.startup_probe:
                self.probed = True

    @property
    def maker(self) -> str:
        """What a person would change."""
        return self.workload.reference if self.workload is not None else f"Pod {self.name}"

    @property
    def starts_s(self) -> float:
        """From a pod's creation until it serves: as long as its like took here, else what its probes wait for."""
        if self.workload is not None and (seen_s := _usual_start_s(self.workload)) is not None:
            return max(seen_s, TIMESTAMP_RESOLUTION_S) + HEARD_S + (0 if self.probed else LISTENS_S)
        probes = [(c.startup_probe, c.readiness_probe) for c in self.spec.containers or ()]
        return STARTS_S + max((sum(p.initial_delay_seconds for p in both if p) for both in probes), default=0)

    @property
    def serves_on_s(self) -> float:
        """From when the pod is told to end until it stops serving, as far as its hooks and flags say so. Proxies send
        to pods that end while there are no others.
        """
        ends = [end_of(container) for container in self.spec.running_containers]
        return min([float(self.spec.grace_seconds), *(end.serves_s for end in ends)])


@remembered
def _usual_start_s(workload: Workload) -> float | None:
    """The median of its Ready pods; None where none shows it."""
    seen = [took for pod in workload.ready_pods if (took := _took_s(pod)) is not None]
    return median(seen) if seen else None


def _took_s(pod: Pod) -> float | None:
    """Only of pods that never restarted: the others were Ready before, and became so again."""
    if any(status.restart_count for status in pod.status.container_statuses or ()):
        return None
    began = moment(pod.metadata.creation_timestamp) or moment(pod.status.start_time)
    ready = next((c for c in pod.status.conditions or () if c.type == "Ready"), None)
    ended = moment(ready.last_transition_time) if ready is not None else None
    return None if began is None or ended is None else max(0.0, (ended - began).total_seconds())


class Backend:
    """The pods behind one Service: Ready ones of a cluster, or those that manifests ask for."""

    def __init__(
        self, members: Sequence[Member], workloads: Sequence[Workload] = (), local: bool = False, checked: bool = False
    ) -> None:
        self.members = members
        self.workloads = workloads
        self.local = local  # a node serves outsiders only with pods of its own
        self.checked = checked  # and whoever sends from outside asks each node first whether it has any
        self.by_node: dict[str, list[Member]] = {}
        self.by_zone: dict[str, list[Member]] = {}
        self.makers: dict[Workload, list[Member]] = {}
        self.interchangeable = not local  # any pod can serve for any other, and a new one gets requests only when Ready
        for member in members:
            if member.kind != "Deployment" or not member.probed:
                self.interchangeable = False
            if member.workload is not None:
                self.makers.setdefault(member.workload, []).append(member)
            if member.node:
                self.by_node.setdefault(member.node, []).append(member)
            if member.zone:
                self.by_zone.setdefault(member.zone, []).append(member)

    @property
    def wanted(self) -> int:
        """Pods that there should be."""
        return sum(map(_planned, self.workloads))


def behind(service: Service, services: Services) -> Backend:
    """Raises `Unreadable`."""
    snapshot, profile = services.snapshot, services.profile
    helping = snapshot.derive(asked.helpers)
    workloads = [w for w in services.workloads(service) if w.kind not in ("Job", "CronJob") and w not in helping]
    pods = services.pods(service)
    if snapshot.live:
        members = [m for m in of_pods([p for p in pods if p.ready], snapshot) if m.workload not in helping]
    else:
        members = [*_made(workloads), *(Member(_full(pod), pod.spec, pod=pod) for pod in pods)]
    local = service.spec.external_traffic_policy == "Local" and service.spec.type in ("LoadBalancer", "NodePort")
    checked = local and (service.spec.type == "LoadBalancer" or profile.access.node_ports_health_checked)
    return Backend(members, workloads, local, checked)


def of_workload(workload: Workload, snapshot: Snapshot) -> Backend:
    """Its pods, where no Service leads to them."""
    return Backend(of_pods(workload.ready_pods, snapshot) if snapshot.live else _made([workload]), [workload])


def _made(workloads: Sequence[Workload]) -> list[Member]:
    """The pods that manifests ask for."""
    return [Member(w.name, w.spec, w) for w in workloads for _ in range(_planned(w))]


def _planned(workload: Workload) -> int:
    """A DaemonSet has a pod on every node: two stand for any number."""
    return 2 if workload.kind == "DaemonSet" else workload.effective_replicas


def of_pods(pods: Sequence[Pod], snapshot: Snapshot) -> list[Member]:
    """Pods of a cluster, with what made them and where they are."""
    if not pods:
        return []
    made, owners = snapshot.derive(_workloads), snapshot.derive(indexes.owners)
    # Pods name their nodes, so an account without the right to list nodes lacks only the zones.
    zones = {} if Node in snapshot.unreadable else snapshot.derive(zones_of_nodes)
    members = []
    for pod in pods:
        key, node = owners.get(id(pod)), pod.spec.node_name
        workload = made.get(key) if key is not None else None
        members.append(Member(_full(pod), pod.spec, workload, node, zones.get(node, ""), pod))
    return members


def zones_of_nodes(snapshot: Snapshot) -> dict[str, str]:
    """For `Snapshot.derive`."""
    return {node.name: node.zone for node in snapshot.of(Node)}


def _workloads(snapshot: Snapshot) -> dict[indexes.Key, Workload]:
    return {(w.namespace, w.kind, w.name): w for w in snapshot.derive(all_workloads)}


def _full(pod: Pod) -> str:
    namespace, name = pod.key
    return f"{namespace}/{name}" if namespace else name
