"""Whether an application keeps serving when its pods fail, during updates, and next to noisy neighbours."""

from __future__ import annotations

from evenkeel.testing import Chaos, control


@control(
    "REC-01",
    "A killed pod causes no outage beyond its recovery objective, and is replaced in time",
    severity="high",
    reason="Pods terminate every day because of crashes, evictions and deployments. Clients must not notice.",
    remedy="Run two replicas or more, with a readiness probe and a graceful shutdown (preStop, SIGTERM), and keep "
    "free capacity on the nodes.",
    source="F-01",
)
def test_pod_kill_is_survived(chaos: Chaos) -> None:
    """One Ready pod of the monitored application is killed abruptly. Every target's longest outage must
    stay within the policy's recovery objective for F-01, and a replacement must be Ready in time.
    """
    kill = chaos.measure("pod-kill", target="kill")
    assert kill.app.outage.within_objective
    assert kill.time_to_replace_pods.within_objective
    if kill.seen_by_prometheus:
        assert kill.recovered_in_prometheus


@control(
    "REC-02",
    "A killed container causes no outage beyond its recovery objective, and is restarted in time",
    severity="high",
    reason="Containers crash or are killed for using too much memory. The kubelet must restart them quickly.",
    remedy="Run two replicas or more, with a readiness probe that runs often, and make the application start quickly.",
    source="F-02",
    set="complete",
)
def test_container_kill_is_survived(chaos: Chaos) -> None:
    """Every process of one container of the monitored application gets SIGKILL. Every target's longest outage must stay
    within the policy's recovery objective for F-02, and the container must be restarted and its pod Ready in time.
    """
    kill = chaos.measure("container-kill")
    assert kill.app.outage.within_objective
    assert kill.time_to_restart.within_objective


@control(
    "REC-03",
    "The loss of all of an application's pods on one node is survived",
    severity="high",
    reason="Pods on the same node can fail together, because they share its memory, disk and container runtime.",
    remedy="Spread replicas over nodes, so that the others can handle the load, and keep free capacity for the "
    "replacements.",
    source="F-03",
    set="complete",
)
def test_killing_all_pods_on_one_node_is_survived(chaos: Chaos) -> None:
    """On the worker with the most pods of the monitored application, all of them are killed at once. Every target's
    longest outage must stay within the policy's recovery objective for F-03, and as many pods as before must be Ready
    in time.
    """
    kill = chaos.measure("node-pods-kill")
    assert kill.app.outage.within_objective
    assert kill.time_to_replace_pods.within_objective


@control(
    "REC-26",
    "An update under load loses no request, and a bad one stops within maxUnavailable and maxSurge",
    severity="high",
    reason="Updates are the most frequent disruption. If they cause errors, updates become rare and large.",
    remedy="Use RollingUpdate with maxUnavailable 0 or a spare replica, a readiness probe that fails when the pod "
    "can't serve, minReadySeconds, and a graceful shutdown: a preStop sleep, or a server that keeps serving after "
    "SIGTERM.",
    source="F-26",
    set="complete",
)
def test_rolling_update_under_load_loses_no_request(chaos: Chaos) -> None:
    """The monitored application gets a new revision three times, and each is rolled back afterwards: one that works and
    must replace all pods, one that never becomes Ready, and one that never becomes Ready and is rolled back early. No
    request to the application may fail. At any time at least replicas - maxUnavailable pods must be Ready, and at most
    replicas + maxSurge may exist. A bad revision may have at most maxUnavailable + maxSurge pods, and none of them may
    be an endpoint.
    """
    good = chaos.measure("rolling-update", target="good")
    bad = chaos.measure("rolling-update", target="bad")
    rolled_back = chaos.measure("rolling-update", target="rollback")
    for update in (good, bad, rolled_back):
        assert update.app.failed == 0, update.app
        assert update.kept_surge_and_unavailable_limits
    for update in (bad, rolled_back):
        assert update.stopped_bad_revision
        assert update.sent_no_traffic_to_bad_revision
    assert good.updated_all_pods
    if good.seen_by_prometheus:
        assert good.recovered_in_prometheus


@control(
    "REC-43",
    "Surplus pods are removed, missing ones replaced, and applying the manifest again changes nothing",
    severity="medium",
    reason="Controllers must reach the desired state and stay there, also when the same manifest is applied again.",
    remedy="Let one controller own each object, and leave out of the manifest what others set: replicas under an "
    "autoscaler, and fields that defaults or webhooks rewrite.",
    source="F-43",
    set="complete",
)
def test_surplus_and_missing_replicas_converge(chaos: Chaos) -> None:
    """A pod with the labels of the application's ReplicaSet is added: it must be deleted, and all others must stay
    Ready. Applying the manifest again (as a server-side dry run) must not change generation and spec. Then a pod is
    deleted (F-01), and must be replaced. All this must happen within the policy's recovery objectives for F-43 and
    F-01.
    """
    surplus = chaos.measure("surplus-pod")
    deletion = chaos.measure("pod-kill", target="delete")
    assert surplus.app.outage.within_objective
    assert surplus.time_to_remove_surplus_pod.within_objective
    assert surplus.other_pods_stayed_ready
    assert deletion.app.outage.within_objective
    assert deletion.time_to_replace_pods.within_objective


@control(
    "REC-44",
    "A Service's endpoints follow the readiness of its pods, and pods that are not Ready get no traffic",
    severity="high",
    reason="Readiness probes only help if pods that fail them quickly stop getting requests.",
    remedy="Use readiness probes that fail when the pod can't serve, and proxies that update their rules at once "
    "(kube-proxy: minSyncPeriod 1s or less).",
    source="F-44",
    set="complete",
)
def test_traffic_follows_readiness(chaos: Chaos) -> None:
    """A Service with three pods is created in the run's namespace. One pod is deleted, and in a second experiment one
    is made unready for 4 s while its process still responds. The Service must have 3, then 2, then 3 endpoints.
    Connections are opened through the Service all the time: none may reach a pod that stopped being an endpoint 1.5 s
    ago or longer.
    """
    losses = [chaos.measure("endpoint-loss", target=target) for target in ("deleted", "unready")]
    for loss in losses:
        assert loss.app.outage.within_objective
        assert loss.endpoints_followed_readiness
        assert loss.reached_only_ready_pods


@control(
    "REC-45",
    "While the whole control plane is down, running applications keep serving",
    severity="high",
    reason="While the control plane is down nothing can be changed or repaired, but requests to applications must not "
    "depend on it.",
    remedy="Applications must not call the Kubernetes API to serve a request. Use proxies and DNS that keep working "
    "without the API, and run the control plane as static pods.",
    source="F-45",
    set="complete",
)
def test_services_outlive_the_control_plane(chaos: Chaos) -> None:
    """Every API server is stopped for 8 s. The application's outage must stay within the policy's recovery objective
    for F-45, by default none. No write may be acknowledged during this time, and reads and writes must work again
    within the recovery objective once the API servers may start.
    """
    outage = chaos.measure("control-plane-down")
    assert outage.app.outage.within_objective
    assert outage.api_writes.all_refused
    assert outage.api_reads.time_to_return.within_objective
    assert outage.api_writes.time_to_return.within_objective


@control(
    "REC-21",
    "A pod that uses too many resources does not harm other pods on its node",
    severity="high",
    reason="Any application may have a memory leak or a busy loop. Other pods on the node must not suffer from it.",
    remedy="Set CPU and memory requests for every service, limits of memory and ephemeral-storage for every pod, a "
    "PriorityClass for critical pods, and log rotation.",
    source="F-21",
    set="complete",
)
def test_resource_hog_does_not_affect_other_pods(chaos: Chaos) -> None:
    """On the worker with the most pods of the monitored application, a pod uses all CPU cores. In further experiments a
    pod uses twice its memory limit and must be killed; a pod's log exceeds its limit of ephemeral-storage, and it must
    be evicted; and, where there is a node shell, the container runtime's file system runs out of inodes, so that no
    container can start there. No other pod may terminate, restart or become unready, and outages must stay within the
    policy's recovery objectives for F-21.
    """
    hogs = [chaos.measure("resource-hog", target=target) for target in chaos.targets("resource-hog")]
    for hog in hogs:
        assert hog.app.outage.within_objective
        assert hog.left_neighbours_unharmed
