"""Rollouts: a service must keep running while it is updated, and its old pods must end without losing requests."""

from __future__ import annotations

from evenkeel.audit.application import probes, singletons
from evenkeel.audit.application.rollout import exceeds, rollout
from evenkeel.audit.application.shutdown import end_of
from evenkeel.audit.nouns import Budgets, Expect, Profile, Workloads, control
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet
from evenkeel.kube.quantities import Malformed
from evenkeel.snapshot.views.ports import serving_containers


@control(
    "APP-09",
    "A rolling update keeps at least one pod serving, and can finish",
    severity="high",
    advice=True,
    reason="With Recreate, or a maxUnavailable as large as the workload, all old pods are stopped before a new one is "
    "Ready.",
    remedy="Use RollingUpdate with maxUnavailable smaller than the replicas (maxUnavailable 0 with maxSurge 1 always "
    "keeps all replicas).",
    source="S0-26, S0-27",
)
def test_rolling_update(workloads: Workloads, expect: Expect) -> None:
    """For Deployments and StatefulSets that run: the strategy is RollingUpdate; maxUnavailable, a percentage rounded
    down against the fewest replicas, leaves at least one; and it is not zero together with maxSurge. Absent means 25 %
    of both for a Deployment, 1 pod for a StatefulSet. A StatefulSet's OnDelete, unless an operator owns it, and a
    partition that excludes every pod are findings too: the pods are never updated. A StatefulSet of one pod can't be
    updated without an outage, nor can a Deployment of one pod that a second one would harm; APP-01 reports them.
    """
    for workload in workloads.serving():
        try:
            plan = rollout(workload)
        except Malformed as error:
            expect(workload, False, str(error))
            continue
        if plan is not None:
            # of some the old pod must be gone before the new one starts
            harmed = plan.replicas == plan.unavailable == 1 and plan.wrong and singletons.harm(workload)
            expect(workload, harmed or not plan.wrong, plan.wrong, path=plan.path, value=plan.value)


@control(
    "APP-10",
    "A rolling update keeps as many pods as the disruption budget requires",
    severity="high",
    advice=True,
    reason="Rollouts ignore disruption budgets. One that stops more pods than the budget allows leaves fewer than the "
    "service needs, and blocks every drain until it ends.",
    remedy="Set the strategy's maxUnavailable no higher than the budget allows; 0 with maxSurge 1 always fits.",
    source="S0-26, S0-27; Kubernetes: Disruptions",
)
def test_rollout_keeps_the_budget(workloads: Workloads, budgets: Budgets, expect: Expect) -> None:
    """For every budget over a Deployment or StatefulSet, with every number of replicas between the fewest and the most
    that its autoscaler may choose: replicas - maxUnavailable of the strategy (a percentage rounded down) is at least
    what the budget keeps (rounded up). Other workloads under the same budget count with their fewest replicas, all
    Ready. APP-13 reports budgets that keep every pod, APP-09 strategies that leave none.
    """
    for workload in workloads.serving():
        if not isinstance(workload.object, Deployment | StatefulSet):
            continue
        field, strategy = "strategy", workload.object.spec.strategy if isinstance(workload.object, Deployment) else None
        if isinstance(workload.object, StatefulSet):
            field, strategy = "updateStrategy", workload.object.spec.update_strategy
        given = strategy.rolling_update if strategy is not None else None
        for budget in workload.budgets:
            others = budgets.replicas(budget) - workload.effective_replicas
            try:
                count, left, stay = exceeds(workload, budget, others) or (0, 0, 0)
            except Malformed:
                continue  # APP-09 or APP-13 names it
            message = f"with {count} pods an update leaves {left}, but budget {budget.name} requires {stay}"
            path, value = f"spec.{field}.rollingUpdate.maxUnavailable", given.max_unavailable if given else None
            expect(workload, left >= stay, message, path=path, value=value)


@control(
    "APP-11",
    "A rollout waits until a new pod is stable, and allows enough time for it to start",
    severity="low",
    advice=True,
    reason="Without minReadySeconds a pod that crashes right after it became Ready counts as a success, and the "
    "rollout replaces the next one. With a deadline shorter than a slow start, good rollouts are reported as failed.",
    remedy="Set spec.minReadySeconds to a few seconds, and progressDeadlineSeconds above the time that the startup "
    "probe allows.",
    source="S0-26; Kubernetes: Deployments",
)
def test_rollout_timing(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """For Deployments and StatefulSets: minReadySeconds is at least the profile's `application.min_ready_s`. For
    Deployments, progressDeadlineSeconds (600 unless given) is more than minReadySeconds, and more than the longest time
    that the probes allow for starting: the startup probe's initialDelay + period x failureThreshold, or readiness'
    initialDelay.
    """
    least = profile.application.min_ready_s
    for workload in workloads.serving():
        maker = workload.object
        if isinstance(maker, Deployment | StatefulSet):
            wait = maker.spec.min_ready_seconds
            message = f"a pod counts as available after {wait} s of being Ready, wanted {least:g} s"
            expect(workload, wait >= least, message, path="spec.minReadySeconds", value=wait)
        if isinstance(maker, Deployment):
            given, room = maker.spec.progress_deadline_seconds, probes.start_room_s(workload.spec) + wait
            deadline = 600 if given is None else given
            message = f"the rollout is reported as failed after {deadline} s, but a pod may take {room} s to start"
            expect(workload, deadline > room, message, path="spec.progressDeadlineSeconds", value=given)


@control(
    "APP-34",
    "Template changes are rolled out, and can be rolled back",
    severity="medium",
    reason="Otherwise someone has to delete pods by hand before a change takes effect, or rebuild the last good "
    "version from scratch after a bad rollout.",
    remedy="Leave revisionHistoryLimit above 0, don't pause Deployments, use RollingUpdate, and a Deployment instead "
    "of a bare ReplicaSet or ReplicationController.",
    source="S0-2; Kubernetes: Deployments",
)
def test_rollback(workloads: Workloads, expect: Expect) -> None:
    """For Deployments, StatefulSets and DaemonSets: revisionHistoryLimit is not 0 (absent means 10). A Deployment is
    not paused; a DaemonSet that no operator owns does not update OnDelete (APP-09 checks StatefulSets). A ReplicaSet or
    ReplicationController that nothing owns never replaces its pods.
    """
    for workload in workloads.long_running():
        maker = workload.object
        if isinstance(maker, ReplicaSet | ReplicationController):
            message = f"existing pods never get a changed template: a {maker.kind} does not replace them"
            expect(workload, False, message, path="kind", value=maker.kind)
        elif isinstance(maker, Deployment | StatefulSet | DaemonSet):
            limit, path = maker.spec.revision_history_limit, "spec.revisionHistoryLimit"
            expect(workload, limit != 0, "no old revision is kept to roll back to", path=path, value=limit)
        if isinstance(maker, Deployment):
            message = "is paused: changes are not rolled out until someone resumes it"
            expect(workload, not maker.spec.paused, message, path="spec.paused", value=maker.spec.paused)
        if isinstance(maker, DaemonSet) and maker.controller is None:
            kind = maker.spec.update_strategy.type
            message = f"update strategy {kind}: each pod keeps the old version until someone deletes it"
            expect(workload, kind == "RollingUpdate", message, path="spec.updateStrategy.type", value=kind)


@control(
    "APP-20",
    "Pods keep serving until they get no more requests, and finish open requests before they are killed",
    severity="medium",
    advice=True,
    reason="Kubernetes sends SIGTERM while it is still removing the pod from its Services. A process that stops at "
    "once fails the requests that still arrive, in every rollout, drain and scale-down.",
    remedy="Add a preStop sleep of a few seconds to the serving container, and make terminationGracePeriodSeconds "
    "longer than this sleep and the longest request together.",
    source="S0-26; Kubernetes: Pod Lifecycle",
)
def test_graceful_end(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """terminationGracePeriodSeconds (30 unless given) is more than the preStop hook's sleep. For containers behind a
    Service it is more than the sleep, the configured shutdown delay and the time to finish open requests together; that
    time is what the container is configured with, else the profile's `application.drain_s`. Sleep and delay together
    last at least `application.deregister_s`. They are read from preStop hooks, and from flags and variables about
    shutdown or draining. Any other preStop hook, and a configured drain, are accepted without a number. With none of
    these, what the program does on SIGTERM can't be seen: unknown; ELA-06 measures it.
    """
    bounds = profile.application
    for workload in workloads.long_running():
        grace, path = workload.spec.grace_seconds, f"{workload.spec_path}.terminationGracePeriodSeconds"
        behind = {place for place, _ in serving_containers(workload)} if workload.services else set()
        for place, container in workload.containers:
            end, name = end_of(container), container.name
            if place not in behind:
                message = f"is killed after {grace} s, but the preStop hook of {name} sleeps for {end.hook_s:g} s"
                if end.hook or grace == 0:
                    expect(workload, grace > end.hook_s, message, path=path, value=grace)
                continue
            serves = end.serves_s
            needed = serves + (end.drain_s or bounds.drain_s)
            message = f"is killed after {grace} s, but {name} needs more than {needed:g} s to shut down"
            if not expect(workload, grace > needed, message, path=path, value=grace):
                continue
            if not end.hook and end.delay_s is None and end.drain_s is None:
                lacks = "it has no preStop hook and no flag for a graceful shutdown"
                expect.uncertain(workload, f"can't tell what {name} does on SIGTERM: {lacks}")
                continue
            measurable = end.drain_s is None and (end.delay_s is not None or end.hook_s > 0)
            message = f"{name} stops serving {serves:g} s after SIGTERM, wanted at least {bounds.deregister_s:g} s"
            enough = not measurable or serves >= bounds.deregister_s
            expect(workload, enough, message, path=f"{place}.lifecycle.preStop", value=serves)
