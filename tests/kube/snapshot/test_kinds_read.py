"""A snapshot tracks the kinds that each control reads, so that an unreadable kind makes the control unknown."""

from __future__ import annotations

from evenkeel.base.profile import Profile
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import Workloads


def test_cached_reads_are_tracked_for_every_control() -> None:
    snapshot = Snapshot({Deployment: [Deployment()]}, source="live")
    for _ in ("the first control", "the second"):
        snapshot.reset_kinds_read()
        [workload] = Workloads(snapshot, Profile(name="kubeadm")).replicated_nonzero()
        assert HorizontalPodAutoscaler in snapshot.kinds_read
        assert PodDisruptionBudget not in snapshot.kinds_read
        assert workload.budgets == []
        assert PodDisruptionBudget in snapshot.kinds_read
