"""A file for a built-in fault is refused if it has something that Evenkeel's runner would ignore."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.faults.files import custom
from tests.chaos.shipped_files import FILES, quick_copy

SHIPPED = FILES["pod-kill"]
ROLLBACKS = "rollbacks: [{type: action, name: mine, provider: {type: process, path: 'true'}}]\nmethod:"


def edited_copy(folder: Path, old: str, new: str) -> Path:
    assert old in SHIPPED.read_text()
    path = folder / "mine.yaml"
    path.write_text(SHIPPED.read_text().replace(old, new))
    return path


def test_a_copy_with_other_arguments_runs_the_built_in_fault(tmp_path: Path) -> None:
    definition, fault = custom.read(edited_copy(tmp_path, "target: kill}", "target: delete}"))
    assert (fault.id, definition.variant) == ("F-01", "delete")


def test_a_copy_with_another_action_is_refused(tmp_path: Path) -> None:
    shipped = FILES["terminate-pods"]
    assert custom.read(shipped)[1].id == "F-60"
    (tmp_path / "mine.yaml").write_text(shipped.read_text().replace("name_pattern:", "all: true, name_pattern:"))
    with pytest.raises(custom.NotAnExperimentError, match="has its own method"):
        custom.read(tmp_path / "mine.yaml")


@pytest.mark.parametrize(
    ("old", "new", "section"),
    [('"${app_replicas}"', "9999", "steady-state-hypothesis"), ("method:", ROLLBACKS, "rollbacks")],
)
def test_an_edited_hypothesis_or_added_rollback_is_refused(tmp_path: Path, old: str, new: str, section: str) -> None:
    with pytest.raises(custom.NotAnExperimentError, match=f"has its own {section}, .*`chaos run`"):
        custom.read(edited_copy(tmp_path, old, new))


@pytest.mark.parametrize(("name", "fault_id"), [("pod-kill", "F-01"), ("terminate-pods", "F-60")])
def test_a_copy_may_call_its_fault_by_id_and_set_its_own_waits(name: str, fault_id: str, tmp_path: Path) -> None:
    definition, fault = custom.read(quick_copy(name, tmp_path, fault=fault_id, settle_s=7))
    assert (definition.name, definition.fault, definition.settle_s, fault.id) == (name, fault_id, 7, fault_id)
