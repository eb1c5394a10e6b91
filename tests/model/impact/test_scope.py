"""Workloads that the policy's scope excludes were seen, and the report says so."""

from __future__ import annotations

from evenkeel.base import profile
from evenkeel.base.result.matrix import Matrix
from evenkeel.base.result.model import Run, timestamp
from evenkeel.model.impact.coverage import measure_coverage
from evenkeel.report.coverage import describe_coverage
from tests.model.impact.clusters import snapshot, web


def test_a_dump_of_only_system_workloads_does_not_claim_that_none_was_seen() -> None:
    deployment, _ = web(1)
    deployment["metadata"]["namespace"] = "kube-system"
    coverage = measure_coverage(snapshot(deployment), profile.load("kubeadm"), Matrix(), [])
    sentence = describe_coverage([Run(id="test", started=timestamp(), coverage=coverage)])
    assert sentence == "No workload is in scope: the policy's `scope` excludes the 1 workload seen."
