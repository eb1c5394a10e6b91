"""CloudNativePG: the operator promotes a replica when the primary fails, and before the primary's node is drained.

Source: CloudNativePG documentation, "Automated failover", "Replication" and "Kubernetes Upgrade and Maintenance".
"""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.stateful import PostgresCluster
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.statefulset import IdentityController, replace_in_turn
from evenkeel.model.simulation.custom_workloads import CustomWorkload, DeploymentReader
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.leader_labels import LeaderLabel
from evenkeel.model.simulation.model import Backend, Owner, SimulatedPod
from evenkeel.model.simulation.operands import Manifest, Operands, count, manifest

PROMOTION_S = 10.0
"""The assumed seconds without a primary during a failover or switchover."""
PRIMARY_LEASE_S = 15
"""The default duration of the primary's Lease in version 1.30. It is assumed for every version."""
SMART_SHUTDOWN_S = 180
"""The default seconds for which a terminating instance refuses new connections and waits for the open ones."""
ROLE_LABELS = ("cnpg.io/instanceRole", "role")
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


class CloudNativePG(IdentityController):
    """Moves the primary role between the instances of a Cluster."""

    def on_cordon(self, simulation: Simulation, pod: SimulatedPod) -> None:
        _demote(simulation, pod, PROMOTION_S)

    def on_unreachable(self, simulation: Simulation, pod: SimulatedPod) -> None:
        _demote(simulation, pod, _failover_s(pod.owner))

    def on_terminating(self, simulation: Simulation, pod: SimulatedPod) -> None:
        super().on_terminating(simulation, pod)
        _demote(simulation, pod, _failover_s(pod.owner))

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        primary = _initial_primary(owner)
        yield from replace_in_turn(simulation, owner, [pod for pod in owner.pods if pod is not primary])
        if primary is None or owner in simulation.timeline.blocked:
            return
        if unstructured.text(owner.resource_spec, "primaryUpdateMethod") == "switchover":
            _demote(simulation, primary, PROMOTION_S)
        yield from replace_in_turn(simulation, owner, [primary])

    def assumption(self, owner: Owner) -> str:
        """Return the assumption that clients close idle connections, or "" if the shutdown timeout is short.

        A primary that is evicted before the switchover refuses new connections until the open ones close.
        """
        shutdown_s = unstructured.integer(owner.resource_spec, "smartShutdownTimeout", SMART_SHUTDOWN_S)
        if shutdown_s <= PROMOTION_S:
            return ""
        cost = f"or else a drain or an update can cost {shutdown_s} s more (smartShutdownTimeout)"
        return f"clients of these CloudNativePG Clusters close their idle connections, {cost}"

    def synchronous_standbys(self, owner: Owner) -> tuple[SimulatedPod | None, int]:
        """Return the primary, and how many standbys in this Cluster must acknowledge each write.

        The older `minSyncReplicas` does not count, because the operator lowers it to the number of Ready replicas.
        """
        settings = unstructured.mapping(owner.resource_spec, "postgresql.synchronous")
        if settings.get("dataDurability") == "preferred":
            return None, 0
        external = [*unstructured.texts(settings, "standbyNamesPre"), *unstructured.texts(settings, "standbyNamesPost")]
        return _initial_primary(owner), max(0, unstructured.integer(settings, "number") - len(external))


def _initial_primary(owner: Owner) -> SimulatedPod | None:
    return next((pod for pod in owner.pods if "primary" in map(pod.info.labels.get, ROLE_LABELS)), None)


def _failover_s(owner: Owner) -> float:
    """Return the seconds from the detection of a lost primary, which has not released its Lease, to its successor."""
    lease_s = unstructured.integer(owner.resource_spec, "primaryLease.leaseDurationSeconds", PRIMARY_LEASE_S)
    return unstructured.integer(owner.resource_spec, "failoverDelay") + lease_s + PROMOTION_S


def _demote(simulation: Simulation, pod: SimulatedPod, promotion_s: float) -> None:
    """If the pod is the primary and a replica on a schedulable node is Ready, make them exchange roles."""
    primary = _initial_primary(pod.owner)
    status = simulation.status(pod)
    # Roles move during a simulation. The pod is the primary now if it has the first primary's Services and budgets.
    if primary is None or (status.backends, status.budgets) != (primary.backends, primary.budgets):
        return
    for candidate in map(simulation.latest, pod.owner.pods):
        replica = simulation.status(candidate)
        if candidate is not pod and simulation.is_ready(candidate) and replica.node and not replica.node.cordoned:
            simulation.set_role(pod, replica.backends, replica.budgets)
            simulation.start(_promote(simulation, candidate, primary, promotion_s))
            return


def _runs_operator(backend: Backend) -> bool:
    containers = (container for workload in backend.workloads for container in workload.spec.containers or ())
    return any(image_name(container.image) == "cloudnative-pg" for container in containers)


def _promote(simulation: Simulation, replica: SimulatedPod, primary: SimulatedPod, promotion_s: float) -> Process:
    """Give the replica the primary's Services and budgets, `promotion_s` seconds after the operator is up."""
    operators = [backend for backend in simulation.cluster.backends if _runs_operator(backend)]
    yield lambda: not operators or any(map(simulation.endpoints.is_up, operators))
    yield simulation.sleep(promotion_s)
    simulation.set_role(simulation.latest(replica), primary.backends, primary.budgets)


def _describe(cluster: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the instances of a Cluster, its Services and its PodDisruptionBudgets.

    Source: CloudNativePG documentation, "Service Management", "Scheduling", "Labels and annotations", "Declarative
    hibernation" and "Kubernetes Upgrade and Maintenance".
    """
    is_hibernated = cluster.annotations.get("cnpg.io/hibernation") == "on"
    instances = 0 if is_hibernated else count(cluster.spec, "instances", 1)
    labels = _instance_labels(cluster)
    storage = unstructured.mapping(cluster.spec, "storage.pvcTemplate") | {"accessModes": ["ReadWriteOnce"]}
    if storage_class := unstructured.text(cluster.spec, "storage.storageClass"):
        storage["storageClassName"] = storage_class
    inherited = unstructured.mapping(cluster.spec, "inheritedMetadata.labels")
    template = {"metadata": {"labels": inherited | labels}, "spec": _pod_spec(cluster, labels)}
    claim = {"metadata": {"name": "pgdata"}, "spec": storage}
    spec = {"replicas": instances, "template": template, "volumeClaimTemplates": [claim]}
    yield manifest(cluster, "apps/v1", "StatefulSet", spec)

    primary = labels | {ROLE_LABELS[0]: "primary"}
    replicas = labels | {ROLE_LABELS[0]: "replica"}
    disabled = unstructured.texts(cluster.spec, "managed.services.disabledDefaultServices")
    for name, selector in {"rw": primary, "ro": replicas, "r": labels}.items():
        if name not in disabled:
            yield manifest(cluster, "v1", "Service", {"selector": selector, "ports": [{"port": 5432}]}, f"-{name}")

    if is_hibernated or unstructured.text(cluster.spec, "enablePDB") == "false":
        return
    # Each entry maps the suffix of a budget's name to its selector and its minAvailable.
    budgets = {"-primary": (primary, 1), "": (replicas, instances - 2)}
    window = unstructured.mapping(cluster.spec, "nodeMaintenanceWindow")
    if window.get("inProgress") is True and window.get("reusePVC") is not False:
        budgets = {"-primary": (primary, 1)} if instances > 1 else {}
    for suffix, (selector, minimum) in budgets.items():
        if minimum > 0:
            budget = {"selector": {"matchLabels": selector}, "minAvailable": minimum}
            yield manifest(cluster, "policy/v1", "PodDisruptionBudget", budget, suffix)


def _instance_labels(cluster: CustomResource) -> dict[str, str]:
    return {"cnpg.io/cluster": cluster.name, "cnpg.io/podRole": "instance"}


def _equivalent(cluster: CustomResource, _read_deployment: DeploymentReader) -> Manifest:
    """Return the Cluster as a StatefulSet. No instance counts as available while the primary changes."""
    labels = _instance_labels(cluster)
    inherited = unstructured.mapping(cluster.spec, "inheritedMetadata.labels")
    spec = {
        "replicas": unstructured.integer(cluster.spec, "instances", 1),
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": inherited | labels}},
    }
    has_primary = cluster.status.get("currentPrimary") == cluster.status.get("targetPrimary")
    status = {
        "observedGeneration": cluster.metadata.generation,  # the operator does not report it
        "replicas": unstructured.integer(cluster.status, "instances"),
        "availableReplicas": unstructured.integer(cluster.status, "readyInstances") if has_primary else 0,
    }
    return manifest(cluster, "apps/v1", "StatefulSet", spec) | {"status": status}


def _owner_name(pod: Pod) -> str:
    return pod.labels.get("cnpg.io/cluster", "") if pod.labels.get("cnpg.io/podRole") == "instance" else ""


def _pod_spec(cluster: CustomResource, labels: dict[str, str]) -> Manifest:
    settings = unstructured.mapping(cluster.spec, "affinity")
    additional = unstructured.mapping(settings, "additionalPodAntiAffinity")
    anti_affinity = {name: unstructured.mappings(additional, name) for name in (REQUIRED, PREFERRED)}
    term = {"labelSelector": {"matchLabels": labels}, "topologyKey": settings.get("topologyKey") or HOSTNAME_LABEL}
    if settings.get("enablePodAntiAffinity") is not False:
        if settings.get("podAntiAffinityType") == "required":
            anti_affinity[REQUIRED].append(term)
        else:
            anti_affinity[PREFERRED].append({"weight": 100, "podAffinityTerm": term})
    probe = {"httpGet": {"port": 8000}}
    container = {"name": "postgres", "resources": cluster.spec.get("resources"), "readinessProbe": probe}
    return {
        "containers": [container],
        "affinity": {
            "nodeAffinity": settings.get("nodeAffinity"),
            "podAffinity": settings.get("additionalPodAffinity"),
            "podAntiAffinity": anti_affinity,
        },
        **{name: settings.get(name) for name in ("nodeSelector", "tolerations")},
        **{
            name: cluster.spec.get(name) for name in ("topologySpreadConstraints", "priorityClassName", "schedulerName")
        },
    }


def _role_labels(_name: str, ordinal: int) -> dict[str, str]:
    return dict.fromkeys(ROLE_LABELS, "replica" if ordinal else "primary")


_CLUSTER = ResourceKind(
    "postgresql.cnpg.io",
    "Cluster",
    CloudNativePG(),
    Operands(_describe, pod_labels=_role_labels),
    service_names=("{}-rw", "{}-ro", "{}-r"),
    workload=CustomWorkload(
        model=PostgresCluster,
        equivalent=_equivalent,
        owner_name=_owner_name,
        moving_label=ROLE_LABELS[0],
        switchover_labels={ROLE_LABELS[0]: "primary"},
    ),
)
_PRIMARY = LeaderLabel(ROLE_LABELS[0], ("primary",), "cnpg.io/cluster", {"cnpg.io/podRole": "instance"})
OPERATOR = Operator("CloudNativePG", [_CLUSTER], _PRIMARY)
