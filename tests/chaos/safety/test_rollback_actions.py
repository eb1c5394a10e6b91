"""Journals refer to rollback actions by stable names, which a new process can resolve."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

import evenkeel
from evenkeel.chaos.safety.heal import heal
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.rollback import Rollback, action_modules, resolve, rollback, rollback_action
from tests.chaos.safety.file_actions import remove

ACTION_NAMES = {
    "delete-helper-pod",
    "delete-load-namespace",
    "delete-load-service",
    "delete-probe-config-maps",
    "delete-probe-pods",
    "delete-probe-secrets",
    "delete-rollback-record",
    "delete-run-namespace",
    "delete-stand-in-metrics-api",
    "delete-surplus-pod",
    "delete-test-service",
    "delete-trial-pod",
    "delete-webhook",
    "free-etcd-space",
    "power-on-nodes",
    "reconnect-pod",
    "release-lease",
    "remove-edge-filters",
    "remove-link-impairment",
    "remove-network-partition",
    "remove-packet-filter",
    "renew-api-server-certificate",
    "replace-control-plane-node",
    "replace-etcd-member",
    "reset-clock",
    "restore-deployment",
    "restore-deployments",
    "restore-deployments-v0",
    "restore-etcd",
    "restore-inodes",
    "restore-metrics-api",
    "restore-node-link",
    "restore-pruned-revision",
    "restore-replicas-and-schedulability",
    "restore-scale-down-window",
    "restore-static-pod-manifests",
    "run-chaos-toolkit-rollbacks",
    "start-cloud-instance",
    "start-etcd-members",
    "start-load-balancer",
    "start-node-service",
    "start-prometheus",
    "stop-load-generator",
    "stop-resource-hog",
    "thaw-pod",
    "uncordon-node",
    "uncordon-node-v0",
    "undo-patch",
    "uninstall-keda",
}
"""Journals on users' disks contain these names. Add to the set, but never rename or remove an action."""


def test_action_names_do_not_change() -> None:
    assert set(action_modules()) == ACTION_NAMES


def test_every_action_has_a_unique_name_that_the_source_search_finds() -> None:
    sources = [path.read_text() for path in Path(evenkeel.__file__).parent.rglob("*.py") if path.name != "rollback.py"]
    assert sum(source.count("rollback_action(") for source in sources) == len(ACTION_NAMES)
    assert {name: resolve(name).__module__ for name in ACTION_NAMES} == action_modules()


def test_a_new_process_resolves_an_action_without_importing_unrelated_modules() -> None:
    script = (
        "import sys; from evenkeel.chaos.safety.rollback import resolve; resolve('release-lease'); "
        "assert 'evenkeel.chaos.faults' not in sys.modules; resolve('uncordon-node'); "
        "assert 'evenkeel.chaos.load' not in sys.modules"
    )
    subprocess.run([sys.executable, "-c", script], check=True)


def test_the_journal_stores_the_action_name_and_no_module_path(tmp_path: Path) -> None:
    journal = Journal(tmp_path / "run.jsonl")
    journal.record("F-00", rollback(remove, "remove a file", args={"path": "x"}))
    assert '"function":"test-remove-file"' in journal.path.read_text()
    assert remove.__module__ not in journal.path.read_text()


def test_an_unknown_action_stays_pending_and_the_others_are_rolled_back(tmp_path: Path) -> None:
    journal = Journal(tmp_path / "run.jsonl")
    journal.record("F-00", rollback(remove, "remove a file", args={"path": str(tmp_path / "x")}))
    unknown = Rollback(text="restore something", action="no-such-action", args={"node": "worker-1"})
    journal.record("F-00", unknown)
    result = heal(journal, "heal", timeout_s=0)
    assert result.undone == ["remove a file"]
    [failure] = result.failed
    assert "unknown rollback action 'no-such-action'" in failure
    assert "--dismiss" in failure
    assert [entry.rollback for entry in journal.pending()] == [unknown]


def test_two_functions_cannot_share_a_name() -> None:
    with pytest.raises(ValueError, match="defined twice"):
        rollback_action("test-remove-file")(lambda cluster: None)
