"""KubeVela: a redundant controller, and healthy applications in more than one cluster."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Profile, Snapshot, Workloads, control
from evenkeel.audit.lifecycle import kubevela, members
from evenkeel.kube.objects.delivery import VelaApplication
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.unstructured import mappings, text

LEADER_ELECTION_FLAG = "enable-leader-election"  # off by default
IN_PROGRESS_PHASES = ("", "starting", "rendering", "generatingPolicy", "runningWorkflow")


@control(
    "LCM-03",
    "KubeVela's controller is redundant, its Applications run, critical ones in at least two clusters",
    severity="high",
    cluster_wide=True,
    reason="Without its controller nothing is delivered or repaired. An application in a single cluster is lost with "
    "that cluster.",
    remedy="Set replicaCount 2 (leader election stays on), and name two clusters in the topology policy.",
)
def test_kubevela_is_redundant_and_applications_run(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """Workloads that run vela-core must have at least `min_replicas` replicas, with --enable-leader-election (off by
    default). Critical Applications must be delivered to two or more clusters, as named in topology policies or reported
    by the controller; manifests that select clusters by label are unknown. The policy's `application.critical` lists
    the critical Applications. If it is empty, they are those with a topology policy and a trait that exposes them. On a
    cluster, every Application must be `running` with all its services healthy. One whose workflow is still running is
    unknown, and one that waits for an approval that the policy requires passes.
    """
    for software in kubevela.core_controllers(workloads.in_all_namespaces()):
        workload = software.workload
        members.check_replicas(workload, profile.min_replicas, expect)
        election_flag = software.container.flags.get(LEADER_ELECTION_FLAG)
        single_replica = workload.effective_replicas < 2
        message = "leader election is off: several controllers would undo each other's work"
        expect(
            workload,
            single_replica or election_flag not in (None, "false"),
            message,
            path=f"{software.path}.args",
            value=election_flag,
        )
    for application in snapshot.list_objects(VelaApplication):
        if kubevela.is_critical(application, profile):
            _check_cluster_count(application, expect)
        if snapshot.live:
            _check_running(application, profile, expect)


def _check_cluster_count(application: VelaApplication, expect: Expect) -> None:
    """Check that the Application is delivered to at least two clusters."""
    clusters = kubevela.target_clusters(application)
    properties = kubevela.policy_properties(application, "topology")
    if len(clusters) < 2 and any(
        topology.get("clusterLabelSelector") or topology.get("clusterSelector") for topology in properties
    ):
        expect.uncertain(application, "its clusters are chosen by label, and manifests don't show which ones match")
        return
    message = f"is critical, but deployed only to {', '.join(clusters) or 'its own cluster'}"
    path = "spec.policies[topology].properties.clusters"
    expect(application, len(clusters) >= 2, message, path=path, value=clusters)


def _check_running(application: VelaApplication, profile: Profile, expect: Expect) -> None:
    """Check that the Application runs with healthy services, or waits for an approval that the policy requires."""
    phase = text(application.status, "status")
    awaits_approval = phase == "workflowSuspending" and profile.lifecycle.requires_approval(
        f"{application.namespace}/{application.name}"
    )
    if phase in IN_PROGRESS_PHASES:
        expect.uncertain(application, f"is still being deployed ({phase or 'not started'})")
        return
    message = f"is {phase}: {text(application.status, 'workflow.message')}".rstrip(": ")
    passed = expect(application, awaits_approval or phase == "running", message, path="status.status", value=phase)
    if passed and not awaits_approval:
        for index, service in enumerate(mappings(application.status, "services")):
            message = f"service {text(service, 'name')} is unhealthy: {text(service, 'message')}".rstrip(": ")
            healthy = service.get("healthy") is True
            expect(application, healthy, message, path=f"status.services[{index}].healthy", value=healthy)


@control(
    "LCM-23",
    "KubeVela's controller uses no more CPU and memory than expected for its Applications",
    severity="medium",
    live=True,
    cluster_wide=True,
    reason="A controller that uses more than expected may be throttled or killed, most likely during large deliveries.",
    remedy="Check the number of Applications and of revisions kept, and look for failing workflows; shard the "
    "controller.",
)
def test_controller_usage(workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """The current usage of each vela-core pod, from the metrics API, must be at most half a core and 200 MB. With more
    Applications than the policy's `lifecycle.controller_applications` (100 by default), these limits grow in
    proportion. The result is unknown without the metrics API.
    """
    if not kubevela.core_controllers(workloads.in_all_namespaces()):
        expect.not_applicable("there is no KubeVela controller")
    limits = profile.lifecycle
    count = len(snapshot.list_objects(VelaApplication))
    scale = max(1.0, count / limits.controller_applications)
    cores = thresholds.KUBEVELA_CORES * scale
    memory = thresholds.KUBEVELA_MEMORY_BYTES * scale
    for pod in mappings(snapshot.evidence("kubevela-usage"), "pods"):
        name = f"Pod {text(pod, 'metadata.namespace')}/{text(pod, 'metadata.name')}"
        try:
            used_cores, used_bytes = (
                float(sum(quantity(text(container, f"usage.{resource}")) for container in mappings(pod, "containers")))
                for resource in ("cpu", "memory")
            )
        except InvalidValueError as error:
            raise Unreadable(f"can't decode the response of the metrics API: {error}") from error
        message = f"uses {used_cores:.3g} cores to manage {count} Application(s), but the limit is {cores:.3g}"
        expect(name, used_cores <= cores, message, path="metrics cpu", value=round(used_cores, 3))
        message = (
            f"uses {used_bytes / 1e6:.0f} MB to manage {count} Application(s), but the limit is {memory / 1e6:.0f} MB"
        )
        expect(name, used_bytes <= memory, message, path="metrics memory", value=round(used_bytes))
