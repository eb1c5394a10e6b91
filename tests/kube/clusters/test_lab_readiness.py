"""While the lab starts, API errors are retried, and a timeout reports the last one."""

from __future__ import annotations

from unittest.mock import create_autospec

import pytest

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab import readiness


def test_api_error_is_retried_until_the_request_succeeds() -> None:
    attempts: list[int] = []

    def apply() -> None:
        attempts.append(len(attempts))
        if len(attempts) < 3:
            raise RestError("kubectl apply: Unable to connect to the server: unexpected EOF")

    readiness.wait_for("the add-ons", apply, timeout_s=30)

    assert len(attempts) == 3


def test_timeout_reports_the_last_api_error() -> None:
    def apply() -> None:
        raise RestError("kubectl apply: no matches for kind Widget")

    with pytest.raises(
        ClusterError, match=r"timed out after 0\.2 s waiting for the add-ons: kubectl apply: no matches for kind"
    ):
        readiness.wait_for("the add-ons", apply, timeout_s=0.2)


def test_other_errors_are_not_retried() -> None:
    attempts: list[int] = []

    def apply() -> None:
        attempts.append(len(attempts))
        raise ClusterError("node master-1 is off")

    with pytest.raises(ClusterError, match="node master-1 is off"):
        readiness.wait_for("the add-ons", apply, timeout_s=30)

    assert len(attempts) == 1


def test_pods_of_the_previous_revision_do_not_count_as_ready() -> None:
    status = {"observedGeneration": 2, "replicas": 3, "availableReplicas": 3, "updatedReplicas": 1}
    rest = create_autospec(Rest, instance=True)
    rest.get.return_value = {"metadata": {"generation": 2}, "spec": {"replicas": 2}, "status": status}
    assert readiness.workload_missing(rest, "deployments/web") == ["web 1 of 2 updated"]
    status |= {"replicas": 2, "updatedReplicas": 2}
    assert readiness.workload_missing(rest, "deployments/web") == []
