"""Which cluster the options select, which profile it gets, and what that profile allows."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base import profile
from evenkeel.chaos.checks.recoveries import follows_rollback
from evenkeel.chaos.faults.catalogue import all_faults
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.kube import clusters
from evenkeel.kube.clusters.detection import select_profile

KIND = {"provider": "kubeconfig", "distribution": "kind"}


def test_the_lab_is_the_default_only_without_a_kubeconfig(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    assert clusters.select("", None, "", fallback="lab") == "lab"
    assert clusters.select("", None, "prod", fallback="lab") == "kubeconfig"
    (tmp_path / "config").write_text("{}")
    assert clusters.select("", None, "", fallback="lab") == "kubeconfig"


def test_naming_the_lab_and_a_context_selects_neither() -> None:
    with pytest.raises(ValueError, match="--cluster lab takes no"):
        clusters.select("lab", None, "prod")


def test_a_profile_file_extends_the_detected_profile_unless_it_names_another(tmp_path: Path) -> None:
    file = tmp_path / "mine.yaml"
    file.write_text("min_replicas: 4")
    selected = select_profile("", KIND, file)
    assert (selected.min_replicas, selected.budgets) == (4, profile.load("kind").budgets)
    file.write_text("extends: kubeadm")
    assert not select_profile("", KIND, file).budgets
    assert not select_profile("kubeadm", KIND).budgets


@pytest.mark.parametrize("name", ["kubeadm", "managed", "kind", "edge"])
def test_the_measured_stock_timings_pass(name: str) -> None:
    """The figures are from docs/explanation/measurements.md."""
    limit = profile.load(name).budget
    assert all(limit(fault, "takeover") > 18.2 for fault in ("F-09", "F-10", "F-12", "F-17", "F-29"))
    assert all(limit(fault, "replacement-ready") > 69 + 300 for fault in ("F-04", "F-05", "F-09", "F-29"))
    assert limit("F-19", "replacement-ready") > 18.3
    assert limit("F-30", "names") > 61


@pytest.mark.parametrize("name", ["kubeadm", "managed"])
def test_stock_timings_do_not_relax_outage_limits(name: str) -> None:
    loaded = profile.load(name)
    assert {loaded.budget(fault, kind) for fault in all_faults() for kind in ("app", "dns", "api-write")} == {5}
    assert loaded.objective("F-04", "replacement-ready") == 5


def test_profile_can_tighten_recovery_objectives() -> None:
    assert profile.from_dict({"name": "tuned", "stock_timings": False}).budget("F-10", "takeover") == 5
    assert profile.from_dict({"name": "tuned", "budgets": {"F-10": {"*": 3}}}).budget("F-10", "takeover") == 3


def test_pods_that_come_back_with_their_node_were_not_replaced() -> None:
    step = RecoveryStep("recovered", 128.0, "replacement-ready", "")
    assert follows_rollback(step, rollback_at=120.0)
    assert not follows_rollback(step, rollback_at=130.0)
