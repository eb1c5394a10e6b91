"""Waiting for a lab that starts: what its API refuses for a moment is asked again, and what it never takes is told."""

from __future__ import annotations

from unittest.mock import create_autospec

import pytest

from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab import readiness


def test_a_change_whose_connection_was_cut_is_made_again_until_it_is_taken() -> None:
    tries: list[int] = []

    def apply() -> None:
        tries.append(len(tries))
        if len(tries) < 3:
            raise RestError("kubectl apply: Unable to connect to the server: unexpected EOF")

    readiness.wait_for("the add-ons", apply, timeout_s=30)

    assert len(tries) == 3


def test_a_change_that_is_never_taken_is_told_with_the_last_refusal() -> None:
    def apply() -> None:
        raise RestError("kubectl apply: no matches for kind Widget")

    with pytest.raises(
        ClusterError, match=r"timed out after 0\.2 s waiting for the add-ons: kubectl apply: no matches for kind"
    ):
        readiness.wait_for("the add-ons", apply, timeout_s=0.2)


def test_what_is_no_answer_of_the_api_is_not_tried_again() -> None:
    tries: list[int] = []

    def apply() -> None:
        tries.append(len(tries))
        raise ClusterError("node master-1 is off")

    with pytest.raises(ClusterError, match="node master-1 is off"):
        readiness.wait_for("the add-ons", apply, timeout_s=30)

    assert len(tries) == 1


def test_pods_of_the_earlier_release_do_not_count() -> None:
    rolling = {"observedGeneration": 2, "replicas": 3, "availableReplicas": 3, "updatedReplicas": 1}
    rest = create_autospec(Rest, instance=True)
    rest.get.return_value = {"metadata": {"generation": 2}, "spec": {"replicas": 2}, "status": rolling}
    assert readiness.workload_missing(rest, "deployments/web") == ["web 1 of 2 updated"]
    rolling |= {"replicas": 2, "updatedReplicas": 2}
    assert readiness.workload_missing(rest, "deployments/web") == []
