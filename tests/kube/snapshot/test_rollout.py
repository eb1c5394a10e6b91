"""The shortcut that compares a rollout strategy with a PDB gives the same result as trying every replica count."""

from __future__ import annotations

from itertools import product

import pytest

from evenkeel.audit.fixtures import fixture_values
from evenkeel.base.profile import Profile
from evenkeel.kube.decode import from_dict
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import rollout

UPDATES = [{"maxUnavailable": u, "maxSurge": s} for u, s in product((0, 1, 2, "50%"), (0, 1, "25%"))]


@pytest.mark.parametrize("update", UPDATES, ids=str)
def test_the_shortcut_matches_the_exhaustive_search(
    update: dict[str, int | str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for replicas, allowed in product(range(1, 8), (0, 1, 2, 3, "30%")):
        spec = {"replicas": replicas, "strategy": {"type": "RollingUpdate", "rollingUpdate": update}}
        deployment = from_dict(by_model(Deployment), {"kind": "Deployment", "metadata": {"name": "web"}, "spec": spec})
        pdb = from_dict(
            by_model(PodDisruptionBudget), {"metadata": {"name": "web"}, "spec": {"maxUnavailable": allowed}}
        )
        assert isinstance(pdb, PodDisruptionBudget)
        workloads = fixture_values(Snapshot({Deployment: [deployment]}, source="manifests"), Profile(name="test"))[
            "workloads"
        ]
        (workload,) = workloads.in_all_namespaces()
        with_shortcut = rollout.find_budget_violation(workload, pdb, 0)
        with monkeypatch.context() as patch:
            patch.setattr(rollout, "_never_exceeds", lambda *_: False)
            assert with_shortcut == rollout.find_budget_violation(workload, pdb, 0), (replicas, allowed)
