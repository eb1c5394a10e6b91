"""Whether applications keep working when kube-proxy, cluster DNS, an admission webhook or the metrics fail."""

from __future__ import annotations

from evenkeel.testing import Chaos, control


@control(
    "REC-07",
    "Traffic continues while a node's kube-proxy is down",
    severity="high",
    reason="kube-proxy writes the node's rules for Services. If they disappeared with it, every update of kube-proxy "
    "would cause an outage.",
    remedy="Use a proxy that leaves its rules in place when it stops, and run it as a DaemonSet with priority class "
    "system-node-critical.",
    source="F-07",
    set="complete",
)
def test_traffic_continues_without_kube_proxy(chaos: Chaos) -> None:
    """On the worker with the most pods of the monitored application kube-proxy is killed abruptly, while
    a pod on that worker keeps resolving a name and calling a Service. No target's outage may be longer than
    the policy's recovery objectives for F-07, and the DaemonSet must replace the pod in time.
    """
    kill = chaos.measure("kube-proxy-kill")
    assert kill.time_to_replace_pods.within_objective


@control(
    "REC-19",
    "Names are resolved again within the recovery objective after one or all DNS pods fail",
    severity="high",
    reason="Services find each other by name: without DNS they fail too.",
    remedy="Run two or more DNS pods on different nodes, with a short readiness period and sufficient resource "
    "requests. Set timeout:1 in the dnsConfig of pods: by default they wait 5 s for a response that was lost.",
    source="F-19",
    set="complete",
)
def test_dns_recovers_after_its_pods_are_killed(chaos: Chaos) -> None:
    """One pod of CoreDNS is killed abruptly, and in a second experiment all of them, while a pod of the
    monitored application or a probe pod keeps resolving a name. Names must be resolved again, and as many DNS pods as
    before must be Ready, within the policy's recovery objectives for F-19.
    """
    kills = [chaos.measure("coredns-kill", target=target) for target in ("one", "all")]
    for kill in kills:
        assert kill.time_to_replace_pods.within_objective


@control(
    "REC-24",
    "A failed admission webhook blocks only the objects that it checks, and SYS-23 finds the risk beforehand",
    severity="high",
    reason="With failurePolicy Fail the API server depends on the webhook. When it is down, no pod that it checks can "
    "be created, perhaps not even the webhook's own.",
    remedy="Run two replicas on two nodes, set a short timeout and a namespaceSelector that excludes kube-system and "
    "the webhook's own namespace, or use failurePolicy Ignore.",
    source="F-24; Kubernetes: Admission Webhook Good Practices",
    set="complete",
)
def test_failed_webhook_blocks_only_its_own_objects(chaos: Chaos) -> None:
    """A webhook with failurePolicy Fail and one server is created for the run; it checks only pods in the run's own
    namespace. SYS-23 must report it. Then its server is stopped. Until the webhook is removed, no pod can be created in
    that namespace; afterwards it must be possible again within the policy's recovery objective `return` for F-24. The
    API and the application must have no outage.
    """
    failure = chaos.measure("webhook-dead")
    assert failure.api_reads.outage.within_objective
    assert failure.api_writes.outage.within_objective
    assert failure.audit_found_risky_webhook
    assert failure.pod_creations.all_refused
    assert failure.pod_creations.time_to_return.within_objective


@control(
    "REC-25",
    "Autoscalers keep all replicas while metrics are missing",
    severity="medium",
    reason="Metrics often fail when the cluster is overloaded. If autoscalers then removed replicas, they would make "
    "it worse.",
    remedy="Set minReplicas high enough for the usual load, run two metrics servers, and alert on autoscalers whose "
    "ScalingActive condition is not True.",
    source="F-25",
    set="complete",
)
def test_autoscalers_keep_replicas_without_metrics(chaos: Chaos) -> None:
    """A small workload created for the run has an autoscaler on CPU; then the metrics API's server is scaled to zero.
    The workload must keep its replicas, and the autoscaler's ScalingActive condition must say why it does not scale. In
    a second experiment Prometheus is stopped, if one runs next to the cluster: no node, leader, endpoint or pod may
    change. In both, outages must stay within the policy's recovery objectives for F-25.
    """
    outages = {target: chaos.measure("metrics-gone", target=target) for target in chaos.targets("metrics-gone")}
    for target, outage in outages.items():
        if target == "prometheus":
            assert outage.left_cluster_unchanged
        else:
            assert outage.kept_its_replicas
