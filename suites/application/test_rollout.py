"""Rollouts: a service must keep running while it is updated, and its old pods must end without losing requests."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.application import probes
from evenkeel.audit.fixtures import Budgets, Expect, Profile, Workloads, control
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.views.ports import containers_behind, serving_containers
from evenkeel.kube.snapshot.views.rollout import find_budget_violation, rolling_update_path, rollout_bounds
from evenkeel.kube.snapshot.views.routes import routed_ports
from evenkeel.kube.snapshot.views.shutdown import hook_problem, shutdown_config, sigterm_delay_s
from evenkeel.kube.snapshot.views.workloads import Workload


@control(
    "APP-10",
    "A rolling update keeps as many pods as the disruption budget requires",
    severity="high",
    advice=True,
    reason="Rollouts ignore disruption budgets. One that stops more pods than the budget allows leaves fewer than the "
    "service needs, and blocks every drain until it ends.",
    remedy="Set the strategy's maxUnavailable no higher than the budget allows; 0 with maxSurge 1 always fits.",
    source="Kubernetes: Disruptions",
)
def test_rolling_update_respects_the_pdb(workloads: Workloads, budgets: Budgets, expect: Expect) -> None:
    """For every budget that selects a Deployment or StatefulSet, replicas - maxUnavailable of the strategy (a
    percentage is rounded down) must be at least the number of pods that the budget requires (rounded up). This must
    hold for every replica count that an autoscaler may choose. Other workloads under the same budget count with their
    minimum replicas, all Ready. APP-13 reports budgets that allow no eviction, and APP-09 reports strategies that leave
    no pod.
    """
    for workload in workloads.replicated_nonzero():
        if not isinstance(workload.object, Deployment | StatefulSet):
            continue
        strategy = workload.object.spec.strategy if isinstance(workload.object, Deployment) else None
        if isinstance(workload.object, StatefulSet):
            strategy = workload.object.spec.update_strategy
        configured = strategy.rolling_update if strategy is not None else None
        for budget in workload.budgets:
            other_replicas = budgets.replicas(budget) - workload.effective_replicas
            try:
                # If there is no violation, the zeros let the check below pass.
                count, remaining, required = find_budget_violation(workload, budget, other_replicas) or (0, 0, 0)
            except InvalidValueError:
                continue  # APP-09 or APP-13 reports it
            message = (
                f"with {count} pods a rolling update leaves {remaining} available, "
                f"but PodDisruptionBudget {budget.name} requires {required}"
            )
            path = f"{rolling_update_path(workload.object)}.maxUnavailable"
            value = configured.max_unavailable if configured else None
            expect(workload, remaining >= required, message, path=path, value=value)


@control(
    "APP-11",
    "A rollout waits until a new pod is stable, and allows enough time for it to start",
    severity="low",
    advice=True,
    reason="Without minReadySeconds a pod that crashes right after it became Ready counts as a success, and the "
    "rollout replaces the next one. With a deadline shorter than a slow start, good rollouts are reported as failed.",
    remedy="Set spec.minReadySeconds to a few seconds, and progressDeadlineSeconds above the time that the startup "
    "probe allows.",
    source="Kubernetes: Deployments",
)
def test_min_ready_seconds_and_progress_deadline(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """The minReadySeconds of Deployments and StatefulSets must be at least the policy's `application.min_ready_s`. A
    Deployment's progressDeadlineSeconds (600 by default) must exceed minReadySeconds plus the longest startup time that
    the probes allow. That time is the startup probe's initialDelay + period x failureThreshold, or the readiness
    probe's initialDelay.
    """
    required_s = profile.application.min_ready_s
    for workload in workloads.replicated_nonzero():
        resource = workload.object
        if isinstance(resource, Deployment | StatefulSet):
            min_ready_s = resource.spec.min_ready_seconds
            message = (
                f"a pod counts as available after {min_ready_s} s of being Ready (minReadySeconds), "
                f"wanted {required_s:g} s"
            )
            expect(
                workload, min_ready_s >= required_s, message, path="spec.minReadySeconds", value=min_ready_s, minor=True
            )
        if isinstance(resource, Deployment):
            configured = resource.spec.progress_deadline_seconds
            startup_s = probes.startup_allowance_s(workload.spec) + min_ready_s
            deadline = 600 if configured is None else configured
            message = f"the rollout is reported as failed after {deadline} s, but a pod may take {startup_s} s to start"
            expect(workload, deadline > startup_s, message, path="spec.progressDeadlineSeconds", value=configured)


@control(
    "APP-34",
    "Template changes are rolled out, and can be rolled back",
    severity="medium",
    reason="Otherwise someone has to delete pods by hand before a change takes effect, or rebuild the last good "
    "version from scratch after a bad rollout.",
    remedy="Leave revisionHistoryLimit above 0, don't pause Deployments, use RollingUpdate, and a Deployment instead "
    "of a bare ReplicaSet or ReplicationController.",
    source="Kubernetes: Deployments",
)
def test_changes_roll_out_and_can_be_rolled_back(workloads: Workloads, expect: Expect) -> None:
    """The revisionHistoryLimit (10 by default) of Deployments, StatefulSets and DaemonSets must not be 0. A Deployment
    must not be paused. A DaemonSet must not use the OnDelete strategy, unless an operator owns it; APP-09 checks this
    for StatefulSets. A ReplicaSet or ReplicationController without an owner is a finding, because it never updates its
    pods.
    """
    for workload in workloads.long_running():
        resource = workload.object
        if isinstance(resource, ReplicaSet | ReplicationController) and resource.controller is None:
            message = f"existing pods never get a changed template: a {resource.kind} does not replace them"
            expect(workload, False, message, path="kind", value=resource.kind)
        elif isinstance(resource, Deployment | StatefulSet | DaemonSet):
            limit = resource.spec.revision_history_limit
            path = "spec.revisionHistoryLimit"
            message = "no old revision is kept to roll back to"
            expect(workload, limit != 0, message, path=path, value=limit)
        if isinstance(resource, Deployment):
            message = "is paused: changes are not rolled out until someone resumes it"
            expect(workload, not resource.spec.paused, message, path="spec.paused", value=resource.spec.paused)
        if isinstance(resource, DaemonSet) and resource.controller is None:
            strategy = resource.spec.update_strategy.type
            message = f"update strategy {strategy}: each pod keeps the old version until someone deletes it"
            expect(workload, strategy == "RollingUpdate", message, path="spec.updateStrategy.type", value=strategy)


@control(
    "APP-20",
    "Pods keep serving until they get no more requests, and finish open requests before they are killed",
    severity="medium",
    advice=True,
    reason="Kubernetes sends SIGTERM while it is still removing the pod from its Services. A process that stops at "
    "once fails the requests that still arrive, in every rollout, drain and scale-down.",
    remedy="Add a preStop sleep of a few seconds to the serving container, and make terminationGracePeriodSeconds "
    "longer than this sleep and the longest request together.",
    source="Kubernetes: Pod Lifecycle",
)
def test_pods_shut_down_gracefully(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """A pod's terminationGracePeriodSeconds (30 by default) must exceed the sleep of its preStop hook. For containers
    behind a Service it must exceed the sum of that sleep, the configured shutdown delay and the time to finish open
    requests. The time for open requests is taken from the container's configuration, and is otherwise 5 s. Sleep and
    delay together must last at least `application.deregister_s`. They are read from preStop hooks, from flags and
    variables about shutdown or draining, from CoreDNS's `lameduck`, and from the policy's `behavior`. Any other preStop
    hook, and a configured drain, are accepted without a duration. With none of these, the behaviour on SIGTERM is
    unknown, and ELA-06 can measure it. Behind an Ingress or a Gateway API route, such a container fails the control,
    because the proxy learns of a deletion later than the pod does. That finding is only advice for a single pod, or if
    an update stops all pods anyway. A grace period that ends before the sleep and the delay are over is never only
    advice, because the process is killed before it begins to shut down.
    """
    limits = profile.application
    for workload in workloads.long_running():
        has_proxy_finding = False  # only the first such finding of a workload can fail the control
        delay_s = sigterm_delay_s(workload, profile)
        grace_s = workload.spec.grace_seconds
        path = f"{workload.spec_path}.terminationGracePeriodSeconds"
        serving_paths = (
            {container_path for container_path, _ in serving_containers(workload)} if workload.services else set()
        )
        for container_path, container in workload.containers:
            shutdown = shutdown_config(container, delay_s)
            name = container.name
            if container_path not in serving_paths:
                # No Service sends requests to this container, so only its preStop hook must fit into the grace period.
                sleep_s = shutdown.pre_stop_sleep_s
                message = (
                    f"its termination grace period is {grace_s} s, "
                    f"but the preStop hook of {name} sleeps for {sleep_s:g} s"
                )
                if shutdown.has_pre_stop_hook or grace_s == 0:
                    expect(workload, grace_s > sleep_s, message, path=path, value=grace_s, broken=sleep_s > 0)
                continue
            serving_s = shutdown.serves_after_deletion_s
            needed_s = serving_s + (shutdown.drain_timeout_s or thresholds.DRAIN_S)
            message = (
                f"its termination grace period is {grace_s} s, but {name} needs more than {needed_s:g} s to shut down"
            )
            if not expect(workload, grace_s > needed_s, message, path=path, value=grace_s, broken=grace_s <= serving_s):
                continue
            has_shutdown_setting = (
                shutdown.has_pre_stop_hook
                or shutdown.shutdown_delay_s is not None
                or shutdown.drain_timeout_s is not None
            )
            if not has_shutdown_setting:
                detail = hook_problem(container) or "it has no preStop hook and no flag for a graceful shutdown"
                if container_path in _routed_container_paths(workload, profile):
                    message = f"{name} may stop while a proxy or load balancer still sends it requests: {detail}"
                    minor = has_proxy_finding or workload.effective_replicas == 1 or _is_down_in_updates(workload)
                    has_proxy_finding = True
                    hook_path = f"{container_path}.lifecycle.preStop"
                    expect(workload, False, message, path=hook_path, broken=not minor, minor=minor)
                else:
                    expect.uncertain(workload, f"can't tell what container {name} does on SIGTERM: {detail}")
                continue
            # A configured drain, or a preStop hook that does not sleep, is accepted without a known duration.
            is_duration_known = shutdown.drain_timeout_s is None and (
                shutdown.shutdown_delay_s is not None or shutdown.pre_stop_sleep_s > 0
            )
            message = (
                f"container {name} stops serving {serving_s:g} s after SIGTERM, "
                f"wanted at least {limits.deregister_s:g} s"
            )
            enough = not is_duration_known or serving_s >= limits.deregister_s
            expect(workload, enough, message, path=f"{container_path}.lifecycle.preStop", value=serving_s)


def _routed_container_paths(workload: Workload, profile: Profile) -> set[str]:
    """Return the field paths of the containers to which an Ingress or a Gateway API route leads."""
    routed = workload.snapshot.derive(routed_ports, profile)
    services = [service for service in workload.services if service.key in routed]
    # `routed` has the ports that routes name, by number or by name. None stands for a route that names no port.
    ports = [
        port
        for service in services
        for port in service.spec.ports or ()
        if not routed[service.key].isdisjoint((port.port, port.name, None))
    ]
    return {path for path, _ in containers_behind(workload, ports)} if services else set()


def _is_down_in_updates(workload: Workload) -> bool:
    """Return whether an update may stop all of the workload's pods at once."""
    try:
        bounds = rollout_bounds(workload)
    except InvalidValueError:
        return False  # APP-09 reports it
    return bounds is not None and bounds.unavailable >= bounds.replicas
