"""Errors of the local programs that are run to reach nodes."""

from __future__ import annotations

import pytest

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes import program


def test_timeout_error_uses_the_name_given_by_the_caller() -> None:
    with pytest.raises(ClusterError, match=r"timed out after 0\.1 s waiting for etcdctl on the node"):
        program.run(["sleep", "9"], 0.1, name="etcdctl on the node")


def test_missing_program_raises_a_cluster_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/usr/bin")  # a directory that the user may not search would give another error
    with pytest.raises(ClusterError, match="no-such-program can't be started: No such file or directory"):
        program.run(["no-such-program"], 5)
