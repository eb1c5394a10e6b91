"""Keeps the other workloads of a namespace out of the result of the application under test."""

from __future__ import annotations

from typing import NamedTuple

from evenkeel.base.profile import Profile
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.budgets import Budgets
from evenkeel.kube.snapshot.views.workloads import Workloads


class WithoutNeighbours(NamedTuple):
    """Selects every subject of a finding, apart from the `neighbours`. A subject that is no object always counts."""

    neighbours: frozenset[str]

    @classmethod
    def of(cls, snapshot: Snapshot, profile: Profile, application: str) -> WithoutNeighbours:
        """Leave out the workloads and disruption budgets in scope that are not those of the workload `application`."""
        workloads = Workloads(snapshot, profile).all()
        own = [budget.reference for each in workloads if each.reference == application for budget in each.budgets]
        in_scope = {workload.reference for workload in workloads}
        in_scope |= {budget.reference for budget in Budgets(snapshot, profile).all()}
        return cls(frozenset(in_scope - {application, *own}))

    def has_object(self, reference: str, *, is_platform: bool = False) -> bool:
        return is_platform or reference not in self.neighbours
