"""Replicas: every service needs at least two; of a controller's one acts, and the others are on standby."""

from __future__ import annotations

from evenkeel.audit.application import controllers, singletons
from evenkeel.audit.nouns import Expect, Profile, Snapshot, Workload, Workloads, control
from evenkeel.audit.system.webhooks import webhooks
from evenkeel.kube.objects.workload import Deployment, StatefulSet


@control(
    "APP-01",
    "Every service runs at least two replicas",
    severity="high",
    advice=True,
    reason="With one replica, the loss of its pod or its node is an outage until another one is scheduled and Ready.",
    remedy="Set spec.replicas to 2 or more; where an autoscaler decides, set its minReplicas (KEDA: minReplicaCount). "
    "Where the finding names something that a second replica needs, do that first.",
    source="S0-31",
)
def test_two_replicas(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """The fewest pods a Deployment, StatefulSet or ReplicaSet may run with is at least the profile's `min_replicas`.
    Where an autoscaler (HPA, KEDA) targets it, its minimum counts instead of spec.replicas, which it overwrites.
    Workloads scaled to zero, and those that Knative scales, are left out; so are databases, caches, queues and
    registries, whose own controls (LCM-16 to LCM-18, ACC-11) know what a second member needs. Where a second replica
    would do harm, the finding says what helps: for a controller without leader election, for a claim that only one node
    can mount, and for other software that keeps its data to itself.
    """
    for workload in workloads.serving():
        count = workload.effective_replicas
        enough = count >= profile.min_replicas
        if not enough and (other := singletons.left_to(workload)):
            expect.note(f"{workload.reference}: {other} says what a second member needs")
            continue
        harm = "" if enough else singletons.harm(workload)
        message = f"{count} replica(s){f': {harm}' if harm else f', wanted {profile.min_replicas}'}"
        path, value = workload.replicas_evidence
        expect(workload, enough, message, path=path, value=value)


@control(
    "APP-31",
    "Controllers with several replicas use leader election",
    severity="medium",
    reason="Without it all replicas act at the same time: they undo each other's work or do it twice.",
    remedy="Switch leader election on (--leader-elect), and allow get, create, update on leases.coordination.k8s.io. "
    "Run one replica of a controller that has none.",
    source="S0-15, S0-16",
)
def test_controllers_elect(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """A controller is a Deployment or StatefulSet whose service account may watch objects and change some (beside
    leases and events), and that is named as one or has no Service. With two or more replicas, no flag or variable
    about leader election says false, and its account may update Leases, or one of its pods holds one. Unknown: a
    variable about it that its ConfigMap doesn't set; and what is named as a controller, with an account whose bindings
    are not in the manifests; and one without leader election that answers webhooks. Waive this control for a
    controller that splits its work among its replicas.
    """
    for workload in workloads.serving():
        if not isinstance(workload.object, Deployment | StatefulSet) or workload.effective_replicas < 2:
            continue
        account, path = workload.spec.account, workload.spec_path
        may = controllers.permissions(workload)
        if not may.controls:
            bound_elsewhere = not may.rules or bool(may.unseen)
            if controllers.named(workload) and not snapshot.live and account != "default" and bound_elsewhere:
                missing = f"these manifests don't have {', '.join(may.unseen) or 'its bindings'}"
                expect.uncertain(workload, f"can't tell what service account {account} may do: {missing}")
        elif controllers.is_controller(workload):
            off = controllers.switched_off(workload)
            if off is not None and off.value is None:
                expect.uncertain(workload, f"can't tell whether leader election is on: {off}")
            elif off is not None:
                message = f"leader election is switched off: {off}"
                expect(workload, False, message, path=f"{path}.containers", value=str(off))
            elif not (elects := controllers.elects(workload)) and _answers_webhooks(workload):
                said = "answers webhooks, which takes no leader; can't tell what else its replicas do"
                expect.uncertain(workload, said)
            else:
                alone = f"{workload.effective_replicas} replicas without leader election"
                message = f"{alone}: service account {account} looks like a controller's, and may not update Leases"
                expect(workload, elects, message, path=f"{path}.serviceAccountName", value=account)


def _answers_webhooks(workload: Workload) -> bool:
    behind = (webhook.client_config.service for _, _, webhook in workload.snapshot.derive(webhooks))
    asked = {service.key for service in behind if service is not None}
    return any(service.key in asked for service in workload.services)
