"""The journals of earlier releases can be healed.

Those in `journals/` are from runs of these commits that were killed during a fault on the cluster of `shared_cluster`.
Only the host, the kubeconfig, the cluster's identity and the namespace were replaced by placeholders.
"""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from evenkeel.chaos.faults.pods import revisions
from evenkeel.chaos.safety.heal import heal
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.journal_versions import VERSION
from evenkeel.chaos.safety.process import Process
from evenkeel.chaos.safety.rollback import rollback
from evenkeel.chaos.safety.state import journal_path
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.chaos.safety import shared_cluster
from tests.chaos.safety.file_actions import remove
from tests.chaos.safety.shared_cluster import NODES, Cluster, command

server = shared_cluster.server
cluster = shared_cluster.cluster

FIELD_MANAGERS = {"f1a6feac": "python-urllib3", "4649aaca": "evenkeel"}  # as the API server recorded them


def install(cluster: Cluster, name: str) -> str:
    """Put a journal into the state directory, and return its text."""
    text = (Path(__file__).with_name("journals") / f"{name}.jsonl").read_text()
    values = {
        "HOST": Process.current().host,
        "IDENTITY": KubeconfigCluster.open(cluster.admin, None).identity,
        "NAMESPACE": cluster.shop.namespace,
        "KUBECONFIG": str(cluster.admin),
    }
    text = re.sub("|".join(values), lambda placeholder: values[placeholder[0]], text)
    journal_path(name).touch(mode=0o600)
    journal_path(name).write_text(text)
    return text


@pytest.mark.integration
@pytest.mark.parametrize("release", FIELD_MANAGERS)
def test_a_rollout_of_an_earlier_release_is_rolled_back(cluster: Cluster, release: str) -> None:
    tag = re.findall(r'"tag":"([^"]+)"', install(cluster, f"{release}-rollout"))[0]
    template = cluster.shop.read(cluster.shop.deployment)["spec"]["template"]
    bad = revisions.with_test_revision(template, tag, revisions.readiness_probes(template))
    cluster.shop.change_as(FIELD_MANAGERS[release], cluster.shop.deployment, {"spec": {"template": bad}})
    cluster.observe_generation()
    assert cluster.changes() == ["rollout"]
    code, output = command(cluster.admin, "heal")
    assert (code, cluster.changes()) == (0, []), output


@pytest.mark.integration
@pytest.mark.parametrize(("release", "manager"), [*FIELD_MANAGERS.items(), ("f1a6feac", "kubectl")])
def test_a_cordon_of_an_earlier_release_is_lifted_but_not_that_of_a_person(
    cluster: Cluster, release: str, manager: str
) -> None:
    install(cluster, f"{release}-cordon")
    cluster.shop.change_as(manager, NODES[0], {"spec": {"unschedulable": True}})
    code, output = command(cluster.admin, "heal")
    assert (code, cluster.changes()) == (0, ["cordon"] if manager == "kubectl" else []), output


def test_the_entries_of_a_later_release_are_not_run(tmp_path: Path) -> None:
    (marker := tmp_path / "fault").touch()
    journal = Journal(tmp_path / "run.jsonl")
    journal.record("F-00", rollback(remove, "remove a file", args={"path": str(marker)}))
    journal.path.write_text(journal.path.read_text().replace(f'"version":{VERSION}', f'"version":{VERSION + 1}'))
    [failure] = heal(journal, "heal", timeout_s=0).failed
    assert f"journal version {VERSION + 1}" in failure
    assert marker.exists()
