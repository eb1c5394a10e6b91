"""The mesh's own parts: istiod, the gateways and the sidecars."""

from __future__ import annotations

from evenkeel.audit import redundancy
from evenkeel.audit.access.mesh_installation import Part, parts
from evenkeel.audit.nouns import Expect, Mesh, Profile, Snapshot, control
from evenkeel.kube.objects.pod import Pod
from evenkeel.snapshot.views import indexes


@control(
    "ACC-20",
    "The mesh's control plane runs at least two replicas, with a disruption budget",
    severity="high",
    advice=True,
    cluster_wide=True,
    reason="While istiod is down, proxies keep their old configuration, and new pods get neither configuration nor "
    "certificates.",
    remedy="Set the pilot's hpaSpec.minReplicas (values.pilot.autoscaleMin) to 2, and keep its PodDisruptionBudget.",
    source="S3-4",
)
def test_istiod_is_redundant(mesh: Mesh, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """istiod's Deployments in every namespace (by label app=istiod or image pilot): the fewest pods, an autoscaler's
    minimum included, are at least the profile's `min_replicas`, and a PodDisruptionBudget selects them. Without such a
    Deployment, an IstioOperator or a Sail Istio object is read: the pilot's minimum, 1 by default, and the budget,
    which exists unless switched off. Unknown on a cluster with mesh objects but without istiod.
    """
    istiods = mesh.istiods()
    for workload in istiods:
        redundancy.replicas(workload, profile, expect)
        redundancy.budgeted(workload, expect)
    installed = [] if istiods else [part for part in parts(snapshot) if part.name == "istiod"]
    for part in installed:
        _part(part, profile, expect)
    if not istiods and not installed and snapshot.live and mesh.present:
        expect.unknown("found objects of a mesh, but no istiod: its control plane runs outside this cluster")


@control(
    "ACC-21",
    "Every gateway of the mesh runs at least two replicas, with a disruption budget",
    severity="high",
    advice=True,
    cluster_wide=True,
    reason="All traffic into (or out of) the mesh goes through its gateway: with one pod, every drain causes an "
    "outage.",
    remedy="Set the gateway's hpaSpec.minReplicas (or replicas) to 2 or more, and keep its PodDisruptionBudget.",
    source="S3-4",
)
def test_mesh_gateways_are_redundant(mesh: Mesh, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Workloads in every namespace that run only Istio's proxy, checked as in ACC-20. A DaemonSet runs on every node
    and needs no budget. Gateways that only an IstioOperator describes, including the default istio-ingressgateway of
    its profile, are judged by its settings: the minimum is 1 by default.
    """
    seen = {"istiod"}
    for workload in mesh.gateways():
        seen.add(workload.name)
        expect(workload, True)
        if workload.kind != "DaemonSet":
            redundancy.replicas(workload, profile, expect)
            redundancy.budgeted(workload, expect)
    for part in parts(snapshot):
        if part.name not in seen:
            _part(part, profile, expect)


def _part(part: Part, profile: Profile, expect: Expect) -> None:
    if part.replicas is None:
        expect.uncertain(part.subject, f"{part.path} is not a number")
        return
    what = f"replica(s) of {part.name}"
    expect.enough(part.subject, part.replicas, profile.min_replicas, what, path=part.path, value=part.stated)
    path = "spec.values.global.defaultPodDisruptionBudget.enabled"
    expect(part.subject, part.budget, f"{part.name} gets no PodDisruptionBudget", path=path, value=False)


PROXY = "istio-proxy"


@control(
    "ACC-31",
    "Every meshed pod has its sidecar, which starts before the application and stops after it",
    severity="medium",
    live=True,
    cluster_wide=True,
    reason="A pod without its sidecar is not in the mesh. If the sidecar starts too late or stops too early, requests "
    "fail at each start and stop.",
    remedy="Restart pods that are older than the injection; use native sidecars (ENABLE_NATIVE_SIDECARS), or "
    "holdApplicationUntilProxyStarts with EXIT_ON_ZERO_ACTIVE_CONNECTIONS.",
    source="S3-3",
)
def test_sidecars(mesh: Mesh, snapshot: Snapshot, expect: Expect) -> None:
    """Running pods in scope into which Istio injects a sidecar (by the labels of namespace and pod; except host-network
    pods and gateways) have an istio-proxy. It is a native sidecar (an init container that always restarts), which
    starts first and stops last; or it is the first container, with a postStart hook, for which the others wait, and a
    preStop hook or EXIT_ON_ZERO_ACTIVE_CONNECTIONS, so that it stops after them. Each workload has at most one finding,
    for its first pod. Namespaces in ambient mode have no sidecars; the report notes them.
    """
    seen: set[tuple[object, str]] = set()
    for pod in mesh.of(Pod):
        if pod.finished or pod.metadata.deletion_timestamp:
            continue
        if mesh.ambient(pod.namespace):
            expect.note(f"namespace {pod.namespace} is in the mesh without sidecars (ambient)")
            continue
        names = [container.name for container in pod.spec.containers or ()]
        if names == [PROXY] or not mesh.injected(pod.namespace, pod.metadata, pod.spec.host_network):
            continue
        wrong, path = _wrong(pod, names)
        workload = indexes.owner_of(snapshot, pod) or pod.name
        if not wrong or (workload, wrong) not in seen:
            seen.add((workload, wrong))
            expect(pod, not wrong, wrong, path=path, value=names)


def _wrong(pod: Pod, names: list[str]) -> tuple[str, str]:
    if any(container.name == PROXY for container in pod.spec.sidecars):
        return "", ""
    if PROXY not in names:
        return "has no sidecar, although its namespace or its labels ask for one", "spec.containers"
    at = names.index(PROXY)
    proxy = (pod.spec.containers or [])[at]
    path, hooks = f"spec.containers[{at}].lifecycle", proxy.lifecycle
    if at != 0 or hooks is None or hooks.post_start is None:
        return "the application may start before its sidecar", f"{path}.postStart"
    outlasts = any(v.name == "EXIT_ON_ZERO_ACTIVE_CONNECTIONS" and v.value == "true" for v in proxy.env or ())
    if hooks.pre_stop is None and not outlasts:
        return "the sidecar may stop while the application is still serving", f"{path}.preStop"
    return "", ""
