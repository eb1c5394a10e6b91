"""A verdict is unknown when a kind that it was made from could not be read, whoever read that kind first."""

from __future__ import annotations

from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget
from evenkeel.kube.objects.workload import Deployment
from evenkeel.profile import Profile
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.workloads import Workloads


def test_the_second_control_that_asks_counts_as_a_reader_too() -> None:
    snapshot = Snapshot({Deployment: [Deployment()]}, source="live")
    for _ in ("the first control", "the second"):
        snapshot.forget_reads()
        [workload] = Workloads(snapshot, Profile(name="kubeadm")).serving()
        assert HorizontalPodAutoscaler in snapshot.reads
        assert PodDisruptionBudget not in snapshot.reads
        assert workload.budgets == []
        assert PodDisruptionBudget in snapshot.reads
