"""Replicas: those of a controller elect a leader."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Snapshot, Workloads, control
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.model.software import controllers


@control(
    "APP-31",
    "Controllers with several replicas use leader election",
    severity="medium",
    reason="Without it all replicas act at the same time: they undo each other's work or do it twice.",
    remedy="Switch leader election on (--leader-elect), and allow get, create, update on leases.coordination.k8s.io. "
    "Run one replica of a controller that has none.",
)
def test_controllers_use_leader_election(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """A controller is a Deployment or StatefulSet whose service account may watch objects and modify some (other than
    Leases and Events), and that is named like a controller or has no Service. If it has two or more replicas, no flag
    or variable may disable leader election, and either its account may update Leases or one of its pods holds one. The
    result is unknown for a leader election variable that its ConfigMap does not set, for a workload named like a
    controller whose bindings are not in the manifests, and for a controller without leader election that serves
    webhooks. The finding is advice if only the permissions suggest a controller, because workers that take their jobs
    from a queue create pods too. Waive this control for a controller that shards its work among its replicas.
    """
    for workload in workloads.replicated_nonzero():
        if not isinstance(workload.object, Deployment | StatefulSet) or workload.effective_replicas < 2:
            continue
        account = workload.spec.effective_service_account
        path = workload.spec_path
        permissions = controllers.permissions(workload)
        if not permissions.is_controller:
            # The account lacks a controller's permissions here, but may get them from outside these manifests.
            bound_elsewhere = not permissions.rules or bool(permissions.missing_roles)
            if (
                controllers.has_controller_name(workload)
                and not snapshot.live
                and account != "default"
                and bound_elsewhere
            ):
                missing = f"these manifests don't have {', '.join(permissions.missing_roles) or 'its bindings'}"
                expect.uncertain(workload, f"can't tell what service account {account} may do: {missing}")
        elif controllers.is_controller(workload):  # it also has a controller's name, or no Service
            disabled_by = controllers.disabled_election_setting(workload)
            if disabled_by is not None and disabled_by.value is None:
                expect.uncertain(workload, f"can't tell whether leader election is on: {disabled_by}")
            elif disabled_by is not None:
                message = f"leader election is switched off: {disabled_by}"
                expect(workload, False, message, path=f"{path}.containers", value=str(disabled_by))
            elif not (elects := controllers.uses_leader_election(workload)) and controllers.serves_webhooks(workload):
                reason = "has no leader election; its webhooks need none, but it may also run a controller that does"
                expect.uncertain(workload, reason)
            else:
                summary = f"{workload.effective_replicas} replicas without leader election"
                message = (
                    f"{summary}: service account {account} has a controller's permissions, but may not update Leases"
                )
                minor = not controllers.has_controller_name(workload)
                expect(workload, elects, message, path=f"{path}.serviceAccountName", value=account, minor=minor)
