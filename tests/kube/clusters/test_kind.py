"""The sample manifests and the profile for kind. Tests on a real kind cluster are in tests/kind."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.base.profile import load
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.kind.kind import find, provision, sample_manifests
from evenkeel.kube.kubeconfig import document


def test_sample_app_is_served_on_every_node_and_evicted_after_30_seconds() -> None:
    specs = {
        (resource["kind"], resource["metadata"]["name"]): resource["spec"]
        for resource in yaml.safe_load_all(sample_manifests())
        if "spec" in resource
    }
    assert specs["Service", "web"]["externalTrafficPolicy"] == "Cluster"
    tolerations = specs["Deployment", "web"]["template"]["spec"]["tolerations"]
    assert {toleration["tolerationSeconds"] for toleration in tolerations} == {30}
    assert ("Deployment", "metrics-server") in specs


def test_samples_leave_every_node_port_to_the_users_manifests() -> None:
    assert "nodePort" not in sample_manifests()


@pytest.mark.parametrize("name", ["kind", "kubeadm", "managed", "edge"])
def test_error_rate_and_latency_limits_do_not_inherit_the_recovery_time_limit(name: str) -> None:
    """A limit of 75 s for detecting a failed node must not be read as 75 % of failed requests."""
    assert load(name).budget("F-18", "failed-percent") < 5
    assert load(name).budget("F-18", "p99") < 5


def test_api_write_outage_limit_is_at_most_10_seconds() -> None:
    kind = load("kind")
    assert all(kind.budget(fault, "api-write") <= 10 for fault in ("F-10", "F-11", "F-12", "F-13", "F-14", "F-17"))


@pytest.mark.parametrize(("context", "disposable"), [("kind-evenkeel", True), ("kind-kind", False)])
def test_only_the_cluster_created_by_evenkeel_is_disposable(tmp_path: Path, context: str, disposable: bool) -> None:
    file = tmp_path / "config"
    file.write_text(yaml.safe_dump(document(context, {"server": "https://127.0.0.1:1"}, {})))
    assert find(file, None).disposable is disposable


def test_cluster_that_is_missing_from_the_kubeconfig_is_not_deleted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its kubeconfig may be stored elsewhere. The fake `kind` lists such a cluster and logs its arguments."""
    for name in ("docker", "kind"):
        (tmp_path / name).write_text(f'#!/bin/sh\necho "$*" >> {tmp_path}/calls\necho evenkeel\n')
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    with (
        pytest.raises(ClusterError, match="kind export kubeconfig --name evenkeel"),
        provision("default", False, print),
    ):
        pass
    assert (tmp_path / "calls").read_text().split("\n") == ["get clusters", ""]
