"""Checks that a replicated system has enough members to survive a failure, and an odd number if it needs a quorum."""

from __future__ import annotations

from evenkeel.audit.expect import Expect, Subject
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.kube.unstructured import integer

MIN_REDUNDANT_MEMBERS = 2


def check_count(
    subject: Subject,
    count: int,
    minimum: int,
    evidence: tuple[str, int | None],
    expect: Expect,
    *,
    role: str = "member",
    needs_quorum: bool = False,
) -> None:
    """Expect at least `minimum` members, and an odd number if they need a quorum.

    `evidence` is the path and value of the field that sets the count. `role` names a member in messages.
    """
    path, value = evidence
    if expect.at_least(subject, count, minimum, f"{role}(s)", path=path, value=value) and needs_quorum:
        message = f"has {count} {role}s: use an odd number, because an even split leaves neither half with a quorum"
        survives_one_loss = count > MIN_REDUNDANT_MEMBERS
        expect(subject, count % 2 == 1, message, path=path, value=value, minor=survives_one_loss)


def check_spec_field(
    resource: CustomResource,
    field: str,
    minimum: int,
    expect: Expect,
    *,
    default: int = 0,
    role: str = "member",
    needs_quorum: bool = False,
) -> int:
    """Apply `check_count` to the member count in `field` of a custom resource's spec, and return that count."""
    count = integer(resource.spec, field, default)
    check_count(resource, count, minimum, (f"spec.{field}", count), expect, role=role, needs_quorum=needs_quorum)
    return count


def check_replicas(
    workload: Workload, minimum: int, expect: Expect, *, role: str = "replica", needs_quorum: bool = False
) -> None:
    """Apply `check_count` to the replica count of a workload."""
    check_count(
        workload,
        workload.effective_replicas,
        minimum,
        workload.replicas_evidence,
        expect,
        role=role,
        needs_quorum=needs_quorum,
    )


def check_ready_replicas(workload: Workload, minimum: int, expect: Expect) -> None:
    """Expect at least `minimum` Ready replicas in the status of a live workload."""
    count = workload.observed_status.ready_replicas if workload.observed_status else 0
    expect.at_least(workload, count, minimum, "Ready pod(s)", path="status.readyReplicas", value=count)
