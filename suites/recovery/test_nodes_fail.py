"""Whether the cluster and its applications survive the loss of workers, by failure or by maintenance."""

from __future__ import annotations

from evenkeel.audit.nouns import Expect, control
from evenkeel.chaos.judging import judge_application
from evenkeel.chaos.plugin import Run


@control(
    "REC-04",
    "A worker that loses power causes no outage beyond its budget, and its pods are replaced in time",
    severity="high",
    reason="Until the failure is noticed, the node's pods stay endpoints, and clients are still sent to them.",
    remedy="Let the ingress check each backend often and retry on another one; shorten node-monitor-grace-period and "
    "the toleration of the unreachable taint; spread replicas over nodes.",
    source="F-04; S0-13, S0-31, S1-4",
)
def test_a_worker_that_loses_power_is_bridged(run: Run, expect: Expect) -> None:
    """The worker with the most pods of the watched application loses power. Every target's longest outage must stay
    within the profile's budgets for F-04, and as many replicas as before must be Ready in time on other nodes.
    """
    judge_application(run("node-power-cut"), expect)


@control(
    "REC-05",
    "A worker that reboots comes back by itself, without an outage beyond its budget",
    severity="high",
    reason="Kernels crash or are updated. A node that doesn't start by itself is missing until someone repairs it.",
    remedy="Start the container runtime and the kubelet at boot, keep what they need on disk, and let the ingress "
    "check its backends.",
    source="F-05; S0-13, S1-4",
)
def test_a_rebooted_worker_comes_back(run: Run, expect: Expect) -> None:
    """The worker with the most pods of the watched application loses power and gets it back at once. Outages must stay
    within the profile's budgets for F-05, and as many replicas as before must be Ready in time, on any node.
    """
    judge_application(run("node-reboot"), expect)


@control(
    "REC-06",
    "Containers keep serving when the kubelet or the container runtime stops",
    severity="high",
    reason="Every upgrade of a node restarts both. Running containers must not be affected.",
    remedy="Use a container runtime whose containers survive its restart, let the ingress check its backends itself, "
    "and run replicas on several nodes.",
    source="F-06; S0-13, S1-17",
    set="complete",
)
def test_a_stopped_kubelet_or_runtime_is_not_noticed(run: Run, expect: Expect) -> None:
    """On the worker with the most pods of the watched application the kubelet is stopped, and in a second experiment
    the container runtime. No target's outage may be longer than the profile's budgets for F-06, also while they start
    again.
    """
    judge_application(run("kubelet-stop", target="kubelet"), expect)
    judge_application(run("kubelet-stop", target="runtime"), expect)


@control(
    "REC-08",
    "A worker can be drained without one failed request",
    severity="high",
    reason="Drains are planned and frequent. If they cause errors, nodes are updated too rarely.",
    remedy="Run two replicas or more, with a disruption budget that allows an eviction, a readiness probe, and a "
    "graceful shutdown: a preStop sleep, or a server that keeps serving after SIGTERM until it is no longer an "
    "endpoint.",
    source="F-08; S0-24, S0-31",
)
def test_a_worker_can_be_drained_unnoticed(run: Run, expect: Expect) -> None:
    """The worker with the most pods of the watched application is cordoned and drained through the Eviction API, which
    honours disruption budgets. No target's outage may be longer than the profile's budgets for F-08.
    """
    judge_application(run("node-drain"), expect)


@control(
    "REC-09",
    "The loss of a whole zone is survived within its budgets",
    severity="high",
    reason="The nodes of a zone share power and switches, so they can fail together. That may take etcd's leader, "
    "other leaders and a part of every application at the same moment.",
    remedy="Use three zones with one master each, spread replicas over zones, and use a load balancer with frequent "
    "health checks.",
    source="F-09; S0-13, S1-4",
)
def test_the_loss_of_a_zone_is_survived(run: Run, expect: Expect) -> None:
    """Every node of the zone whose master leads etcd loses power at once. Reads, writes and the application must work
    again within the profile's budgets for F-09, and leaders must be replaced in time. No acknowledged write may be
    lost, there may never be two leaders at once, and as many replicas as before must become Ready in the remaining
    zones.
    """
    judge_application(run("zone-outage", target="leader"), expect)
