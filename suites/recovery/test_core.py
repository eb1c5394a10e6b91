"""The faults and the load of the HA core. docs/reference/ha-core.md has the table of their limits."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from evenkeel.testing import Chaos, ControlPlane, Expect, control, eventually

if TYPE_CHECKING:
    from evenkeel.conformance.limits import Limits
    from fixtures.application import Application
    from fixtures.autoscaler import Autoscaler
    from fixtures.prometheus import Prometheus

# One series for each pod that has become Ready, from whichever of these sources Prometheus has.
READY_PODS = """
group by (pod) (
       kube_pod_status_ready{condition="true", $pods} == 1                        # kube-state-metrics
    or prober_probe_total{probe_type="Readiness", result="successful", $pods} > 0 # the kubelets
    or up{job="ready-pods", $pods}                                                # the core's own Prometheus
)
"""
SURGE = "../../loadtests/surge.py"
USERS = 10


@control(
    "REC-101",
    "A killed pod is replaced, and the others keep serving",
    severity="high",
    reason="Pods end every day because of crashes, evictions and deployments. Clients must hardly notice.",
    remedy="Run two replicas or more with a readiness probe, let them start quickly, and keep free capacity.",
    source="F-01",
    set="conformance",
)
def test_a_pod_is_killed(chaos: Chaos, application: Application, prometheus: Prometheus, limit: Limits) -> None:
    """One pod is deleted without a grace period. Prometheus must show a new Ready pod in time."""
    pods = prometheus.follow(READY_PODS, application)
    with chaos.probe(application.service) as requests:
        with chaos.fault("pod-kill", app=application.name) as kill:
            recovery_s = pods.seconds_until_new(1, since=kill.times.injected, timeout_s=limit.recovery_s)
            assert recovery_s <= limit.recovery_s
    assert requests.max_outage_s <= limit.outage_s


@control(
    "REC-102",
    "A worker is drained, and no request fails",
    severity="high",
    reason="Every upgrade drains every node. If that causes errors, nodes are updated too rarely.",
    remedy="Add a disruption budget and a readiness probe, and let pods keep serving for some seconds after SIGTERM.",
    source="F-08",
    set="conformance",
)
def test_a_worker_is_drained(
    chaos: Chaos, application: Application, worker: str, prometheus: Prometheus, limit: Limits
) -> None:
    """A worker with pods of the application is drained. Prometheus must show a new Ready pod for each of them."""
    pods = prometheus.follow(READY_PODS, application)
    evicted = application.pods_on(worker)
    with chaos.probe(application.service, avoid=[worker]) as requests:
        with chaos.fault("node-drain", app=application.name, on=f"node/{worker}") as drain:
            recovery_s = pods.seconds_until_new(evicted, since=drain.times.injected, timeout_s=limit.recovery_s)
            assert recovery_s <= limit.recovery_s
    assert requests.failed <= limit.failed_requests


@control(
    "REC-103",
    "The application is rolled out, and no request fails",
    severity="high",
    reason="Updates are the most frequent disruption. If they cause errors, updates become rare and large.",
    remedy="Use RollingUpdate and a readiness probe, and let pods keep serving for some seconds after SIGTERM.",
    source="F-26",
    set="conformance",
)
def test_a_rollout(chaos: Chaos, application: Application, prometheus: Prometheus, limit: Limits) -> None:
    """The application gets a new revision, and then its old one again. Prometheus must show all new pods Ready."""
    pods = prometheus.follow(READY_PODS, application)
    replicas = len(application.ready_pods())
    with chaos.probe(application.service) as requests:
        with chaos.fault("rolling-update", app=application.name) as rollout:
            recovery_s = pods.seconds_until_new(replicas, since=rollout.times.injected, timeout_s=limit.recovery_s)
            assert recovery_s <= limit.recovery_s
    assert requests.failed <= limit.failed_requests


@control(
    "REC-104",
    "A worker loses power, and its pods are replaced on the others",
    severity="high",
    reason="Machines fail without warning. Until the cluster notices, clients are still sent to their pods.",
    remedy="Spread replicas over nodes, and let them tolerate an unreachable node for less than the default of 300 s.",
    source="F-04",
    set="conformance",
)
def test_a_worker_loses_power(
    chaos: Chaos, application: Application, worker: str, prometheus: Prometheus, limit: Limits
) -> None:
    """A worker with pods of the application loses power. While it is off, Prometheus must show a new Ready pod for
    each of them, and all requests must succeed again.
    """
    pods = prometheus.follow(READY_PODS, application)
    lost = application.pods_on(worker)
    with chaos.probe(application.service, avoid=[worker]) as requests:
        with chaos.fault("node-power-cut", app=application.name, on=f"node/{worker}") as cut:
            recovery_s = pods.seconds_until_new(lost, since=cut.times.injected, timeout_s=limit.recovery_s)
            assert recovery_s <= limit.recovery_s
            eventually(requests.succeeding, within_s=limit.outage_s)
    assert requests.max_outage_s <= limit.outage_s


@control(
    "REC-105",
    "The control-plane node of the leaders loses power, and the others take over",
    severity="high",
    reason="This is the worst failure of one node: it takes etcd's leader and an API server with it.",
    remedy="Run three control-plane nodes with leader election, behind a load balancer that checks /readyz often.",
    source="F-10",
    set="conformance",
)
def test_the_leaders_node_loses_power(
    chaos: Chaos,
    application: Application,
    control_plane: ControlPlane,
    leader_nodes: list[str],
    write_to_api: Callable[[], object],
    reference_application: Application,
    add_a_replica: Callable[[], None],
    prometheus: Prometheus,
    limit: Limits,
) -> None:
    """The node of the leading controller-manager loses power, and then that of etcd's leader if it was another. While
    a node is off, the API must accept writes again, and the reference application is scaled up. Prometheus must show
    the new pod, which needs a controller-manager and a scheduler.
    """
    nodes = [node.name for node in control_plane.nodes]
    with chaos.probe(application.service, avoid=nodes) as requests, chaos.client(write_to_api, rate=4) as writes:
        for node in leader_nodes:
            pods = prometheus.follow(READY_PODS, reference_application)
            with chaos.fault("master-power-cut", app=application.name, on=f"node/{node}") as cut:
                eventually(writes.succeeding, within_s=limit.recovery_s)
                add_a_replica()
                recovery_s = pods.seconds_until_new(1, since=cut.times.injected, timeout_s=limit.recovery_s)
                assert recovery_s <= limit.recovery_s
    assert writes.max_outage_s <= limit.api_outage_s
    assert requests.max_outage_s <= limit.outage_s


@control(
    "REC-106",
    "An autoscaler adds a pod under load, and no request fails",
    severity="high",
    reason="An autoscaler may be configured and still not work: it needs metrics, its controller and free capacity.",
    remedy="Look at the conditions of a HorizontalPodAutoscaler, and at the logs of metrics-server.",
    set="conformance",
)
def test_load_adds_a_pod(
    chaos: Chaos, autoscaler: Autoscaler, prometheus: Prometheus, limit: Limits, expect: Expect
) -> None:
    """Locust sends expensive requests to the reference application. Prometheus must show more Ready pods in time."""
    pods = prometheus.follow(READY_PODS, autoscaler.application)
    with chaos.locust(SURGE, host=chaos.url(autoscaler.application.service), users=USERS, spawn_rate=USERS) as load:
        scale_up_s = pods.seconds_until(autoscaler.has_grown, since=time.monotonic(), timeout_s=limit.scale_up_s)
        obstacle = autoscaler.obstacle()  # unlike a missed limit, this counts on an overloaded machine too
        expect(f"HorizontalPodAutoscaler {autoscaler.application.name}", not obstacle, obstacle)
        assert scale_up_s <= limit.scale_up_s
    assert load.failed <= limit.failed_requests


@control(
    "REC-107",
    "An autoscaler removes the pod after the load, and no request fails",
    severity="medium",
    reason="A service that never scales down costs too much, and each pod that it stops may lose requests.",
    remedy="Look at the conditions of a HorizontalPodAutoscaler, and at how quickly kube-proxy follows endpoints.",
    set="conformance",
)
def test_the_pod_is_removed_after_the_load(
    chaos: Chaos, autoscaler: Autoscaler, prometheus: Prometheus, limit: Limits
) -> None:
    """Locust stops once the autoscaler has added a pod. Prometheus must show the minimum of pods again in time."""
    pods = prometheus.follow(READY_PODS, autoscaler.application)

    def has_added_a_pod() -> bool:
        return autoscaler.has_grown(pods.now())

    with chaos.probe(autoscaler.application.service) as requests:
        with chaos.locust(SURGE, host=chaos.url(autoscaler.application.service), users=USERS, spawn_rate=USERS):
            eventually(has_added_a_pod, within_s=limit.scale_down_s)
        scale_down_s = pods.seconds_until(autoscaler.has_shrunk, since=time.monotonic(), timeout_s=limit.scale_down_s)
        assert scale_down_s <= limit.scale_down_s
        eventually(autoscaler.has_stopped_surplus_pods, within_s=limit.scale_down_s)
    assert requests.failed <= limit.failed_requests
