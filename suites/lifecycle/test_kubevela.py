"""KubeVela: a redundant controller, and healthy applications in more than one cluster."""

from __future__ import annotations

from evenkeel.audit.lifecycle import kubevela, members
from evenkeel.audit.nouns import Expect, Profile, Snapshot, Workloads, control
from evenkeel.kube.loose import mappings, text
from evenkeel.kube.objects.delivery import VelaApplication
from evenkeel.kube.quantities import Malformed, quantity
from evenkeel.snapshot.snapshot import Unreadable

ELECTION = "enable-leader-election"  # off by default
MOVING = ("", "starting", "rendering", "generatingPolicy", "runningWorkflow")


@control(
    "LCM-03",
    "KubeVela's controller is redundant, its Applications run, critical ones in at least two clusters",
    severity="high",
    cluster_wide=True,
    reason="Without its controller nothing is delivered or repaired. An application in a single cluster is lost with "
    "that cluster.",
    remedy="Set replicaCount 2 (leader election stays on), and name two clusters in the topology policy.",
    source="S1-1, S1-15, S1-16, S1-22",
)
def test_kubevela(workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Workloads that run vela-core: `min_replicas` at least, with --enable-leader-election (off by default).
    Applications that are critical (the profile's `application.critical`; where that is empty, those with a topology
    policy and a trait that exposes them) are delivered to two clusters or more: by name in topology policies, or as the
    controller reports. Unknown in manifests that choose clusters by label. On a cluster every Application is `running`
    with all its services healthy; one whose workflow is still running is unknown, one that waits for an approval that
    the profile requires passes.
    """
    for software in kubevela.controllers(workloads.everywhere()):
        workload = software.workload
        members.pods(workload, profile.min_replicas, expect)
        told = software.container.flags.get(ELECTION)
        alone = workload.effective_replicas < 2
        message = "leader election is off: several controllers would undo each other's work"
        expect(workload, alone or told not in (None, "false"), message, path=f"{software.path}.args", value=told)
    for application in snapshot.of(VelaApplication):
        if kubevela.critical(application, profile):
            _several_clusters(application, expect)
        if snapshot.live:
            _runs(application, profile, expect)


def _several_clusters(application: VelaApplication, expect: Expect) -> None:
    clusters = kubevela.clusters(application)
    properties = kubevela.policies(application, "topology")
    if len(clusters) < 2 and any(p.get("clusterLabelSelector") or p.get("clusterSelector") for p in properties):
        expect.uncertain(application, "its clusters are chosen by label, and manifests don't show which ones match")
        return
    message = f"is critical, but delivered only to {', '.join(clusters) or 'its own cluster'}"
    path = "spec.policies[topology].properties.clusters"
    expect(application, len(clusters) >= 2, message, path=path, value=clusters)


def _runs(application: VelaApplication, profile: Profile, expect: Expect) -> None:
    phase = text(application.status, "status")
    waits = phase == "workflowSuspending" and profile.lifecycle.approved(f"{application.namespace}/{application.name}")
    if phase in MOVING:
        expect.uncertain(application, f"is still being delivered ({phase or 'not started'})")
        return
    message = f"is {phase}: {text(application.status, 'workflow.message')}".rstrip(": ")
    if expect(application, waits or phase == "running", message, path="status.status", value=phase) and not waits:
        for number, service in enumerate(mappings(application.status, "services")):
            message = f"service {text(service, 'name')} is unhealthy: {text(service, 'message')}".rstrip(": ")
            healthy = service.get("healthy") is True
            expect(application, healthy, message, path=f"status.services[{number}].healthy", value=healthy)


@control(
    "LCM-23",
    "KubeVela's controller uses no more CPU and memory than expected for its Applications",
    severity="medium",
    live=True,
    cluster_wide=True,
    reason="A controller that uses more than expected may be throttled or killed, most likely during large deliveries.",
    remedy="Check the number of Applications and of revisions kept, and look for failing workflows; shard the "
    "controller.",
    source="S1-15",
)
def test_controller_usage(workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """The current usage of each vela-core pod, from the metrics API, is at most the profile's
    `lifecycle.controller_cores` and `controller_memory` for up to `controller_applications` Applications (half a core
    and 200 MB for 100), in proportion for more. Unknown without the metrics API.
    """
    if not kubevela.controllers(workloads.everywhere()):
        expect.not_applicable("there is no KubeVela controller")
    bounds = profile.lifecycle
    count = len(snapshot.of(VelaApplication))
    scale = max(1.0, count / bounds.controller_applications)
    cores, memory = bounds.controller_cores * scale, bounds.controller_memory * scale
    for pod in mappings(snapshot.ask("kubevela-usage"), "pods"):
        name = f"Pod {text(pod, 'metadata.namespace')}/{text(pod, 'metadata.name')}"
        try:
            used, kept = (
                float(sum(quantity(text(container, f"usage.{resource}")) for container in mappings(pod, "containers")))
                for resource in ("cpu", "memory")
            )
        except Malformed as error:
            raise Unreadable(f"the metrics API's answer was not understood: {error}") from error
        message = f"uses {used:.3g} cores with {count} Application(s), allowed are {cores:.3g}"
        expect(name, used <= cores, message, path="metrics cpu", value=round(used, 3))
        message = f"uses {kept / 1e6:.0f} MB with {count} Application(s), allowed are {memory / 1e6:.0f}"
        expect(name, kept <= memory, message, path="metrics memory", value=round(kept))
