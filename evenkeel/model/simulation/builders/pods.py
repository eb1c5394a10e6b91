"""Creates the owners and pods of the simulation, and finds what it cannot model about them.

An owner is the top-level object that manages some pods. Its `unmodelled` field says what the simulation does not
understand about them, and its `defect` says why no new pod would become Ready.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from msgspec import structs

from evenkeel.base.profile import Profile
from evenkeel.base.profile.behavior import declared_sigterm_delay_s
from evenkeel.kube import unstructured
from evenkeel.kube.kinds import by_api
from evenkeel.kube.objects.base import CustomResource, OwnerReference
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.pod import Pod, PodSpec, Toleration
from evenkeel.kube.objects.policy import PriorityClass
from evenkeel.kube.objects.workload import ReplicaSet
from evenkeel.kube.snapshot.image_answers import Availability
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.shutdown import sigterm_delay_s
from evenkeel.kube.snapshot.views.webhooks import NAMESPACE_NAME_LABEL
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.scheduling.pods import Claim, PodInfo
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.builders import pod_security
from evenkeel.model.simulation.builders.admission_defaults import with_admission_defaults
from evenkeel.model.simulation.builders.defects import find_defect
from evenkeel.model.simulation.builders.inferred_workloads import INFERRED_ANNOTATION
from evenkeel.model.simulation.builders.lifecycles import build_lifecycle
from evenkeel.model.simulation.builders.load_balancers import Targets
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.simulation.builders.volumes import Volumes
from evenkeel.model.simulation.model import Lifecycle, Owner, SimulatedPod
from evenkeel.model.software.images import image_problem
from evenkeel.model.software.setbacks import setbacks

DEFAULT_SCHEDULERS = ("", "default-scheduler", "gke.io/optimize-utilization-scheduler")
"""Profiles of kube-scheduler with the default filters."""
SYSTEM_PRIORITIES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}
"""Source: Kubernetes documentation, "Pod Priority and Preemption"."""
MAX_MISSING_PODS = 200
"""A workload is simulated with at most this many more replicas than it has pods, whatever its spec says."""
NODE_BOUND_KINDS = ("DaemonSet", "Node")
_IGNORE_NO_SCHEDULE = Toleration(operator="Exists", effect="NoSchedule")


class PodFactory:
    """Fills in what admission and other objects add to a pod spec: priority, volumes and load balancers."""

    def __init__(self, snapshot: Snapshot, profile: Profile) -> None:
        self.snapshot = snapshot
        self.volumes = Volumes(snapshot)
        self._namespaces = {item.name: item.labels for item in list_if_readable(snapshot, Namespace)}
        self._namespace_labels: dict[str, Mapping[str, str]] = {}
        self._priority_classes = {item.name: item for item in list_if_readable(snapshot, PriorityClass)}
        defaults = [item for item in self._priority_classes.values() if item.global_default]
        self._default_class = min(defaults, key=lambda item: item.value, default=None)
        self._targets = Targets(snapshot)
        self._profile = profile

    def namespace_labels(self, namespace: str) -> Mapping[str, str]:
        """Return the labels of a namespace, including the one that the API server adds."""
        if namespace not in self._namespace_labels:
            self._namespace_labels[namespace] = {NAMESPACE_NAME_LABEL: namespace, **self._namespaces.get(namespace, {})}
        return self._namespace_labels[namespace]

    def new_pod(
        self, owner: Owner, labels: Mapping[str, str], spec: PodSpec, claims: tuple[Claim, ...], node: NodeInfo | None
    ) -> PodInfo:
        """Return the pod that the owner would create now, with the priority that admission would give it.

        The pod is tied to `node` if it is a DaemonSet's pod or a static pod, or if its template sets `nodeName`.
        """
        name = spec.priority_class_name
        priority_class = self._priority_classes.get(name) if name else self._default_class
        priority = priority_class.value if priority_class else spec.priority or SYSTEM_PRIORITIES.get(name, 0)
        policy = priority_class.preemption_policy if priority_class else spec.preemption_policy
        required_node = node.name if node is not None and owner.kind in NODE_BOUND_KINDS else ""
        if node is not None and owner.workload is not None and owner.workload.spec.node_name:
            required_node = node.name  # such a pod bypasses the scheduler
            spec = structs.replace(spec, tolerations=[*(spec.tolerations or ()), _IGNORE_NO_SCHEDULE])
        namespace_labels = self.namespace_labels(owner.namespace)
        return PodInfo(
            owner.namespace, labels, spec, namespace_labels, priority, policy != "Never", claims, required_node
        )

    def lifecycle(self, owner: Owner, pod: PodInfo, observed: Iterable[Pod]) -> Lifecycle:
        """Return the lifecycle of such pods, given those that are running now."""
        delay_s = sigterm_delay_s(owner.workload, self._profile) if owner.workload is not None else None
        if delay_s is None and self._profile.behavior:  # the pods of an operator may have no workload
            delay_s = declared_sigterm_delay_s(self._profile.behavior, [f"{owner.namespace}/{owner.name}"])
        targets = self._targets
        return build_lifecycle(
            pod.spec,
            observed,
            targets.registration(pod),
            delay_s,
            targets.deregistration_delay_s(pod),
            listens=_may_listen(owner, pod.spec),
        )


def _may_listen(owner: Owner, spec: PodSpec) -> bool:
    """Return whether anything suggests that the pods get requests: a Service, a port or the host's network."""
    if owner.workload is None or spec.host_network or any(container.ports for container in spec.running_containers):
        return True
    try:
        return bool(owner.workload.services)
    except Unreadable:
        return True


def workload_owner(workload: Workload, replicas: int) -> Owner:
    """Return the owner, without pods, that stands for a workload.

    A setback is a reason why a new pod may start and still not serve. One with a `doubt` could not be confirmed, so it
    makes the owner not modelled instead of being simulated.
    """
    operator = workload.object.controller
    doubt = next((setback.doubt for setback in setbacks(workload) if setback.doubt), "")
    return Owner(
        workload.namespace,
        workload.kind,
        workload.name,
        workload,
        operator,
        _custom_resource(workload.snapshot, workload.namespace, operator),
        replicas,
        getattr(workload.object.spec, "min_ready_seconds", 0),
        unmodelled_field(workload.spec, workload.spec_path) or doubt or image_problem(workload, Availability.UNKNOWN),
        find_defect(workload),
        setbacks=tuple(setback for setback in setbacks(workload) if not setback.doubt),
    )


def unmodelled_field(spec: PodSpec, path: str) -> str:
    """Return a description of a field that restricts scheduling in a way that is not modelled, or an empty string."""
    if spec.scheduler_name not in DEFAULT_SCHEDULERS:
        return f"{path}.schedulerName: another scheduler places its pods"
    if spec.scheduling_gates:
        return f"{path}.schedulingGates: its pods wait for another controller"
    if spec.resource_claims:
        return f"{path}.resourceClaims: the allocation of devices is not modelled"
    if any(toleration.operator not in ("", "Equal", "Exists") for toleration in spec.tolerations or ()):
        return f"{path}.tolerations: only the operators Equal and Exists are modelled"
    return ""


def live_owners(factory: PodFactory, nodes: Mapping[str, NodeInfo]) -> tuple[list[Owner], dict[int, SimulatedPod]]:
    """Return the owners of a cluster's unfinished pods, and the simulated pods by the `id()` of the real ones.

    Raises:
        Unreadable: The pods or workloads could not be read.
    """
    snapshot = factory.snapshot
    workloads = {(w.namespace, w.kind, w.name): w for w in snapshot.derive(all_workloads)}
    owner_keys = snapshot.derive(indexes.owners)
    groups: dict[indexes.OwnerKey, list[Pod]] = {}
    for pod in snapshot.list_objects(Pod):
        if not pod.finished and not pod.metadata.deletion_timestamp:
            groups.setdefault(_owner_key(pod, owner_keys), []).append(pod)
    owners = []
    simulated: dict[int, SimulatedPod] = {}
    for key, pods in groups.items():
        workload = workloads.get(key)
        if workload is None:
            owner = _other_owner(snapshot, key, pods)
        else:
            replicas = min(workload.replicas, len(pods) + MAX_MISSING_PODS) if workload.replicated else len(pods)
            owner = workload_owner(workload, replicas)
            owner.inferred = INFERRED_ANNOTATION in workload.annotations
            owner.unmodelled = owner.unmodelled or unmodelled_field(pods[0].spec, "spec")
        owner.unmodelled = owner.unmodelled or _unmodelled_finalizer(owner, pods)
        _apply_pod_security(owner, _newest(pods).spec, factory.namespace_labels(owner.namespace))
        owner.pods = _simulated_pods(factory, owner, pods, nodes)
        simulated.update(zip(map(id, pods), owner.pods, strict=True))
        owners.append(owner)
    return owners, simulated


def _unmodelled_finalizer(owner: Owner, pods: Sequence[Pod]) -> str:
    """Return a description of a finalizer that keeps a StatefulSet from reusing a pod's name, or an empty string."""
    finalizers = (name for pod in pods for name in pod.metadata.finalizers or ())
    name = next(finalizers, "") if owner.kind == "StatefulSet" else ""
    return name and f"its pods are replaced only after another controller removes the finalizer {name}"


def _newest(pods: Sequence[Pod]) -> Pod:
    return max(pods, key=lambda pod: pod.metadata.creation_timestamp or "")


def _apply_pod_security(owner: Owner, running: PodSpec, namespace_labels: Mapping[str, str]) -> None:
    """Mark the owner if Pod Security admission would now reject its running pod.

    That is a defect if the template is rejected too. Otherwise it is not known whether new pods would be rejected.
    """
    rejection = pod_security.rejection(running, namespace_labels)
    if not rejection or owner.kind in ("Node", "Pod"):
        return
    if owner.workload is not None and pod_security.rejection(owner.workload.spec, namespace_labels):
        owner.defect = owner.defect or rejection
    else:  # a webhook may have injected the violation, or the template was corrected since
        owner.unmodelled = owner.unmodelled or f"new pods may be rejected: {rejection}"


def _owner_key(pod: Pod, owner_keys: Mapping[int, indexes.OwnerKey]) -> indexes.OwnerKey:
    key = owner_keys.get(id(pod))
    if pod.static:
        return pod.namespace, "Node", pod.name
    return key or (pod.namespace, "Pod", pod.name)


def _other_owner(snapshot: Snapshot, key: indexes.OwnerKey, pods: Sequence[Pod]) -> Owner:
    """Return the owner of pods that no built-in workload manages: a custom resource, a kubelet, or nothing."""
    namespace, kind, _ = key
    operator = pods[0].controller if kind not in ("Node", "Pod") else None
    if operator is not None and operator.kind == "ReplicaSet":
        replica_set = snapshot.get_object(ReplicaSet, namespace, operator.name)
        operator = replica_set.controller if replica_set is not None else None
    resource = _custom_resource(snapshot, namespace, operator)
    replicas = unstructured.integer(resource and resource.spec, "replicas", len(pods))
    return Owner(*key, None, operator, resource, replicas, unmodelled=unmodelled_field(pods[0].spec, "spec"))


def _custom_resource(snapshot: Snapshot, namespace: str, operator: OwnerReference | None) -> CustomResource | None:
    kind = by_api(operator.api_version, operator.kind) if operator is not None else None
    if operator is None or kind is None or kind.model in snapshot.unreadable:
        return None
    resource = snapshot.get_object(kind.model, namespace, operator.name)
    return resource if isinstance(resource, CustomResource) else None


def _simulated_pods(
    factory: PodFactory, owner: Owner, pods: Sequence[Pod], nodes: Mapping[str, NodeInfo]
) -> list[SimulatedPod]:
    """Return a simulated pod for each of the owner's real pods, in the same order.

    `info` describes a pod as it runs now, and `replacement` as admission would create it today, which may be with other
    defaults or another priority. Consecutive pods that are alike share these objects, unless they are tied to a node.
    """
    newest = _newest(pods)
    lifecycle = factory.lifecycle(owner, factory.new_pod(owner, newest.labels, newest.spec, (), None), pods)
    simulated: list[SimulatedPod] = []
    previous = None
    for pod in pods:
        node = nodes.get(pod.spec.node_name)
        if previous is not None and _schedules_alike(pod, previous) and not simulated[-1].info.required_node:
            info = simulated[-1].info
            replacement = simulated[-1].replacement_info
        else:
            claims = tuple(factory.volumes.claim(owner.namespace, name, node) for name in claim_names(pod.spec))
            info = replacement = factory.new_pod(owner, pod.labels, pod.spec, claims, node)
            admitted = with_admission_defaults(pod.spec, owner.namespace, factory.snapshot)
            if admitted is not pod.spec:  # the pod is older than a LimitRange or a change of its RuntimeClass
                replacement = factory.new_pod(owner, pod.labels, admitted, claims, node)
            if pod.spec.priority not in (None, info.priority):
                info = replace(info, priority=pod.spec.priority or 0)
        previous = pod
        simulated.append(
            SimulatedPod(
                pod.name,
                info,
                pod.status.start_time or pod.metadata.creation_timestamp or "",
                node=node,
                ready=pod.ready and node is not None and not _is_down(node),
                annotations=pod.metadata.annotations,
                owner=owner,
                lifecycle=lifecycle,
                replacement_info=replacement,
            )
        )
    return simulated


def _is_down(node: NodeInfo) -> bool:
    """Return whether the node is NotReady or unreachable. The status of its pods may be stale then."""
    return node.node.status.condition("Ready") is not None and not node.node.ready


def _schedules_alike(pod: Pod, other: Pod) -> bool:
    """Return whether two pods of one owner are alike. Admission may have given them different resources."""
    resources = [container.resources for container in pod.spec.containers or ()]
    return (
        pod.metadata.labels == other.metadata.labels
        and (pod.spec.priority, pod.spec.tolerations) == (other.spec.priority, other.spec.tolerations)
        and resources == [container.resources for container in other.spec.containers or ()]
        and claim_names(pod.spec) == claim_names(other.spec)
    )


def claim_names(spec: PodSpec) -> list[str]:
    """Return the names of the PersistentVolumeClaims that a pod mounts."""
    return [
        volume.persistent_volume_claim.claim_name for volume in spec.volumes or () if volume.persistent_volume_claim
    ]
