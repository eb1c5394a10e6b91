"""The components of the service mesh: istiod, the gateways and the sidecars."""

from __future__ import annotations

from evenkeel.audit import redundancy
from evenkeel.audit.access.mesh_installation import IstioComponent, installed_components
from evenkeel.audit.fixtures import Expect, Mesh, Profile, Snapshot, control
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.views import indexes


@control(
    "ACC-20",
    "The mesh's control plane runs at least two replicas, with a disruption budget",
    severity="high",
    advice=True,
    cluster_wide=True,
    reason="While istiod is down, proxies keep their old configuration, and new pods get neither configuration nor "
    "certificates.",
    remedy="Set the pilot's hpaSpec.minReplicas (values.pilot.autoscaleMin) to 2, and keep its PodDisruptionBudget.",
)
def test_istiod_is_redundant(mesh: Mesh, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Every istiod Deployment (recognised by the label app=istiod or the image pilot, in any namespace) must have a
    minimum of at least the policy's `min_replicas`, taking its autoscaler into account, and a PodDisruptionBudget that
    selects its pods. Without such a Deployment, an IstioOperator or a Sail Istio object is read instead: pilot's
    minimum is 1 by default, and the budget exists unless it is disabled. The result is unknown on a cluster that has
    mesh objects but no istiod.
    """
    istiods = mesh.istiods()
    for workload in istiods:
        redundancy.check_replicas(workload, profile, expect)
        redundancy.check_disruption_budget(workload, expect)
    installed: list[IstioComponent] = []
    if not istiods:
        installed = [component for component in installed_components(snapshot) if component.name == "istiod"]
    for component in installed:
        _check_component(component, profile, expect)
    if not istiods and not installed and snapshot.live and mesh.is_in_use:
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
)
def test_mesh_gateways_are_redundant(mesh: Mesh, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Workloads in any namespace that run only Istio's proxy are checked as in ACC-20. A DaemonSet runs on every node
    and needs no budget. Gateways that only an IstioOperator describes, including the default istio-ingressgateway of
    its profile, are evaluated by its settings, where the minimum is 1 by default.
    """
    checked = {"istiod"}
    for workload in mesh.gateways():
        checked.add(workload.name)
        expect(workload, True)
        if workload.kind != "DaemonSet":
            redundancy.check_replicas(workload, profile, expect)
            redundancy.check_disruption_budget(workload, expect)
    for component in installed_components(snapshot):
        if component.name not in checked:
            _check_component(component, profile, expect)


def _check_component(component: IstioComponent, profile: Profile, expect: Expect) -> None:
    """Check that Istio's installation settings give the component enough replicas and a disruption budget."""
    if component.replicas is None:
        expect.uncertain(component.subject, f"{component.path} is not a number")
        return
    unit = f"replica(s) of {component.name}"
    expect.at_least(
        component.subject,
        component.replicas,
        profile.min_replicas,
        unit,
        path=component.path,
        value=component.configured_value,
    )
    path = "spec.values.global.defaultPodDisruptionBudget.enabled"
    expect(
        component.subject,
        component.has_budget,
        f"no PodDisruptionBudget is configured for {component.name}",
        path=path,
        value=False,
    )


PROXY_CONTAINER = "istio-proxy"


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
)
def test_sidecars_start_first_and_stop_last(mesh: Mesh, snapshot: Snapshot, expect: Expect) -> None:
    """Every running pod in scope that is labelled for sidecar injection, itself or through its namespace, must have an
    istio-proxy container; host-network pods and gateways are skipped. A native sidecar (an init container with
    restartPolicy Always) starts first and stops last. Otherwise the proxy must be the first container, with a postStart
    hook that the others wait for, and with a preStop hook or EXIT_ON_ZERO_ACTIVE_CONNECTIONS so that it stops after
    them. A workload gets one finding for each problem, on the first pod that has it. Namespaces in ambient mode have no
    sidecars, and the report notes them.
    """
    reported: set[tuple[object, str]] = set()
    for pod in mesh.list_objects(Pod):
        if pod.finished or pod.metadata.deletion_timestamp:
            continue
        if mesh.is_ambient(pod.namespace):
            expect.note(f"namespace {pod.namespace} is in the mesh without sidecars (ambient)")
            continue
        names = [container.name for container in pod.spec.containers or ()]
        is_gateway = names == [PROXY_CONTAINER]
        if is_gateway or not mesh.injects_sidecar(pod.namespace, pod.metadata, pod.spec.host_network):
            continue
        problem, path = _sidecar_problem(pod, names)
        workload = indexes.owner_of(snapshot, pod) or pod.name
        if not problem or (workload, problem) not in reported:
            reported.add((workload, problem))
            expect(pod, not problem, problem, path=path, value=names)


def _sidecar_problem(pod: Pod, names: list[str]) -> tuple[str, str]:
    """Return the problem with the pod's sidecar and its field path, or two empty strings if there is none."""
    if any(container.name == PROXY_CONTAINER for container in pod.spec.sidecars):
        return "", ""
    if PROXY_CONTAINER not in names:
        return "has no sidecar, although its namespace or its labels ask for one", "spec.containers"
    index = names.index(PROXY_CONTAINER)
    proxy = (pod.spec.containers or [])[index]
    path = f"spec.containers[{index}].lifecycle"
    hooks = proxy.lifecycle
    if index != 0 or hooks is None or hooks.post_start is None:
        return "the application may start before its sidecar", f"{path}.postStart"
    waits_for_connections = any(
        variable.name == "EXIT_ON_ZERO_ACTIVE_CONNECTIONS" and variable.value == "true" for variable in proxy.env or ()
    )
    if hooks.pre_stop is None and not waits_for_connections:
        return "the sidecar may stop while the application is still serving", f"{path}.preStop"
    return "", ""
