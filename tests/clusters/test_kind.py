"""What a kind cluster is given, and by what it is judged. The cluster itself: tests/kind."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.clusters.cluster import ClusterError
from evenkeel.clusters.kind.kind import during, find, samples
from evenkeel.kube.kubeconfig import document
from evenkeel.profile import load


def test_its_application_answers_on_every_node_and_leaves_a_dead_one_soon() -> None:
    found = {
        (one["kind"], one["metadata"]["name"]): one["spec"] for one in yaml.safe_load_all(samples()) if "spec" in one
    }
    assert found["Service", "web"]["externalTrafficPolicy"] == "Cluster"
    tolerated = found["Deployment", "web"]["template"]["spec"]["tolerations"]
    assert {one["tolerationSeconds"] for one in tolerated} == {30}
    assert ("Deployment", "metrics-server") in found


def test_the_share_of_failed_requests_is_not_judged_by_seconds() -> None:
    """On a real cluster 75 % of the requests could have been lost, because a node may be missed after 75 s."""
    assert load("kind").budget("F-18", "failed-percent") < 5
    assert load("kind").budget("F-18", "p99") < 5


def test_an_api_that_leaders_would_give_up_is_out_for_too_long() -> None:
    kind = load("kind")
    assert all(kind.budget(fault, "api-write") <= 10 for fault in ("F-10", "F-11", "F-12", "F-13", "F-14", "F-17"))


@pytest.mark.parametrize(("context", "made_for_it"), [("kind-evenkeel", True), ("kind-kind", False)])
def test_only_the_cluster_that_was_made_for_it_may_be_broken_unasked(
    tmp_path: Path, context: str, made_for_it: bool
) -> None:
    file = tmp_path / "config"
    file.write_text(yaml.safe_dump(document(context, {"server": "https://127.0.0.1:1"}, {})))
    assert find(file, None).disposable is made_for_it


def test_a_cluster_that_no_kubeconfig_knows_is_not_removed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Somebody may keep its kubeconfig elsewhere. This `kind` has such a cluster, and notes what it is told."""
    for name in ("docker", "kind"):
        (tmp_path / name).write_text(f'#!/bin/sh\necho "$*" >> {tmp_path}/told\necho evenkeel\n')
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    with pytest.raises(ClusterError, match="kind export kubeconfig --name evenkeel"), during("default", False, print):
        pass
    assert (tmp_path / "told").read_text().split("\n") == ["get clusters", ""]
