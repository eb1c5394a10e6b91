"""Experiments and rollbacks on the simulated cluster, whose cloud deletes Nodes. A file holds each instance's state."""

from __future__ import annotations

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import msgspec
import pytest
from typer.testing import CliRunner

from evenkeel.base.profile import Nodes, Power
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults import node_failures
from evenkeel.chaos.faults.control_plane import certificate_expiry, control_plane_down
from evenkeel.chaos.faults.network import bad_link, endpoint_failure, partition
from evenkeel.chaos.faults.nodes import clock_skew, eviction, inodes, kubelet_stop
from evenkeel.chaos.result import Result
from evenkeel.chaos.safety.guard import Guard
from evenkeel.chaos.safety.journal import RUNNER_ROLE, Journal
from evenkeel.chaos.safety.rollback import apply_rollback, rollback
from evenkeel.chaos.safety.state import journal_path
from evenkeel.cli.cluster import app
from evenkeel.kube.clusters import reopen
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.clusters.nodes import timer
from tests.chaos import fake_api
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)


VICTIM = "worker-2"  # runs most pods of the application
NODE = f"/api/v1/nodes/{VICTIM}"


class FakeCloud:
    def __init__(self, api: FakeApi, settings: Settings, folder: Path) -> None:
        self.api = api
        self.settings = settings
        self.folder = folder
        self.instance = folder / f"i-{VICTIM}"
        self.power = Power(
            switch_off=f"sh -c 'echo stopped > {folder}/{{id}}'",
            switch_on=f"sh -c 'grep stopped {folder}/{{id}} && echo running > {folder}/{{id}}'",
            state=f"cat {folder}/{{id}}",
        )
        for name in ("worker-1", "worker-2", "worker-3"):
            self.join(name, f"i-{name}")

    @property
    def state(self) -> str:
        return self.instance.read_text().strip()

    def join(self, name: str, instance: str) -> None:
        (self.folder / instance).write_text("running")
        node = fake_api.node(name)
        node["spec"]["providerID"] = f"aws:///eu-west-1a/{instance}"
        node["status"]["nodeInfo"] = {"bootID": instance}
        self.api.objects[f"/api/v1/nodes/{name}"] = node

    def cluster(self, nodes: Nodes) -> Cluster:
        cluster = self.settings.open_cluster()
        cluster.configure_node_access(nodes)
        cluster.nodes()
        return cluster

    def run(self, experiment: str, when: Callable[[], object], replacement: str) -> Result:
        """Run an experiment. As soon as `when` holds, the victim's Node is deleted and a `replacement` may join."""
        power = msgspec.structs.replace(self.power, switch_off=self.power.switch_off.replace("stopped", "terminated"))
        nodes = {"shell": "none", "power": msgspec.to_builtins(power), "replacement_timeout_s": 4}
        policy = self.folder / "cloud.yaml"
        policy.write_text(json.dumps({"extends": "lab", "nodes": nodes}))
        with ThreadPoolExecutor() as pool:
            pool.submit(self._replace, when, replacement)
            return runner.run(experiment, msgspec.structs.replace(self.settings, policy=str(policy)))

    def _replace(self, when: Callable[[], object], replacement: str) -> None:
        assert any(when() for _ in attempts(30, 0.01))
        with self.api.lock:
            del self.api.objects[NODE]
            for pod in self.api.list_objects(PODS):
                if pod["spec"]["nodeName"] == VICTIM:
                    pod["spec"]["nodeName"] = "worker-1"
                    pod["metadata"]["uid"] += "-new"
            if replacement:
                self.join(replacement, "i-new")


@pytest.fixture
def cloud(api: FakeApi, settings: Settings, tmp_path: Path) -> FakeCloud:
    return FakeCloud(api, settings, tmp_path)


@pytest.fixture
def journal(cloud: FakeCloud) -> Journal:
    """The journal of a dead run that stopped an instance, whose Node was deleted afterwards."""
    cluster = cloud.cluster(Nodes(shell="none", power=cloud.power))
    journal = Journal(journal_path("run-1"))
    journal.record("F-04", rollback(node_failures.power_on, f"switch {VICTIM} on again", cluster, {"nodes": [VICTIM]}))
    cluster.power_off(VICTIM)
    del cloud.api.objects[NODE]
    return journal


def heal(*options: str) -> tuple[int, str]:
    result = CliRunner().invoke(app, ["heal", "--timeout=0", *options], catch_exceptions=False)
    return result.exit_code, result.output


@pytest.mark.parametrize("experiment", ["node-power-cut", "node-reboot"])
@pytest.mark.parametrize("name", ["worker-4", VICTIM])
def test_ready_replacement_node_counts_as_recovery(cloud: FakeCloud, experiment: str, name: str) -> None:
    result = cloud.run(experiment, lambda: cloud.state == "terminated", name)
    assert result.verdict == "pass", result.reason
    assert f"node {VICTIM} (instance i-{VICTIM}) was replaced by {name} (instance i-new)" in result.reason


def test_a_terminated_instance_without_replacement_fails_the_run_and_blocks_no_later_one(cloud: FakeCloud) -> None:
    result = cloud.run("node-power-cut", lambda: cloud.state == "terminated", "")
    assert result.verdict == "fail"
    assert "no Ready node of its role and pool has replaced it" in result.reason
    runner.clean_up(cloud.settings)
    assert heal() == (0, "nothing to roll back\n")


def test_an_autoscaler_may_remove_a_drained_node(cloud: FakeCloud) -> None:
    result = cloud.run("node-drain", cloud.api.cordoned, "")
    assert result.verdict == "pass", result.reason
    assert "was removed from the cluster and not replaced" in result.reason


@pytest.mark.parametrize("name_reused", [False, True])
def test_heal_starts_a_stopped_instance_by_its_recorded_id(
    cloud: FakeCloud, journal: Journal, name_reused: bool
) -> None:
    if name_reused:
        cloud.join(VICTIM, "i-new")
    assert heal() == (0, f"run-1 in fake: undoing 1 change(s)\nundone: switch {VICTIM} on again\n")
    assert cloud.state == "running"


@pytest.mark.integration(waits=True)
def test_watchdog_starts_a_stopped_instance_by_its_recorded_id(cloud: FakeCloud, journal: Journal) -> None:
    guard = Guard(journal)
    guard.start()
    guard.stop(wait_s=60)
    assert (cloud.state, journal.undone_by(1)) == ("running", "watchdog")


ROLLBACKS: list[tuple[Callable[..., None], dict[str, Any]]] = [
    (kubelet_stop.start_service, {"node": VICTIM, "service": "kubelet"}),
    (partition.bring_link_up, {"node": VICTIM}),
    (bad_link.remove_impairment, {"node": VICTIM}),
    (endpoint_failure.remove_filter, {"node": VICTIM}),
    (clock_skew.reset_clock, {"node": VICTIM, "process": "kubelet"}),
    (inodes.restore_inodes, {"node": VICTIM, "tag": "hog", "inodes": 1}),
    (certificate_expiry.renew, {"node": VICTIM}),
    (control_plane_down.restore_manifests, {"nodes": [VICTIM]}),
]


@pytest.mark.parametrize(("function", "arguments"), ROLLBACKS)
@pytest.mark.parametrize("has_commands", [True, False])
def test_a_rollback_on_an_unreachable_node_fails_until_the_machine_is_gone(
    cloud: FakeCloud,
    monkeypatch: pytest.MonkeyPatch,
    function: Callable[..., None],
    arguments: dict[str, Any],
    has_commands: bool,
) -> None:
    monkeypatch.setattr(timer, "ROLLBACK_TIMEOUT_S", 0)
    monkeypatch.setattr(timer, "NODE_RESPONSE_GRACE_S", 0)
    nodes = Nodes(shell="ssh", ssh="sh -c 'exit 255'", power=cloud.power if has_commands else Power())
    entry = rollback(function, "", cloud.cluster(nodes), arguments)
    if has_commands:
        del cloud.api.objects[NODE]  # which is not enough while its instance runs
    with pytest.raises(ClusterError, match="can't be reached"):
        apply_rollback(entry, reopen)
    cloud.api.objects.pop(NODE, None)
    cloud.instance.write_text("terminated")
    apply_rollback(entry, reopen)


def test_another_machine_of_the_same_name_is_not_uncordoned(cloud: FakeCloud) -> None:
    cloud.api.objects[NODE]["spec"]["unschedulable"] = True
    eviction.uncordon(cloud.settings.open_cluster(), VICTIM, "aws:///eu-west-1a/i-earlier")
    assert cloud.api.cordoned() == [VICTIM]
    eviction.uncordon(cloud.settings.open_cluster(), VICTIM, f"aws:///eu-west-1a/i-{VICTIM}")
    assert cloud.api.cordoned() == []


def test_an_entry_that_cannot_be_rolled_back_stays_until_it_is_dismissed(cloud: FakeCloud, journal: Journal) -> None:
    cloud.instance.unlink()
    for _night in range(2):
        code, output = heal()
        assert code == 1
        assert "evenkeel cluster heal --dismiss run-1:1" in output
    assert heal("--dismiss=run-1:1", "--reason=sold") == (0, f"dismissed, NOT undone: switch {VICTIM} on again\n")
    record = json.loads(journal.path.read_text().splitlines()[-1])
    assert (record["type"], record["id"], record["reason"]) == ("dismissed", 1, "sold")
    assert heal() == heal("--dismiss=run-1:1") == (0, "nothing to roll back\n")


def test_only_the_named_journal_entries_are_dismissed(cloud: FakeCloud, journal: Journal) -> None:
    cloud.instance.unlink()
    journal.record("F-04", journal.entries()[0].rollback)
    for unknown in ("run-1:9", "run-1:", "run", ""):
        assert heal("--dismiss=run-1:2", "--dismiss", unknown)[0] == 4
    assert heal("--dismiss=run-1:1")[0] == 1
    assert [entry.id for entry in journal.pending()] == [2]
    assert heal("--dismiss=run-1")[0] == 0


def test_the_entry_of_a_running_run_cannot_be_dismissed(journal: Journal) -> None:
    journal.open(RUNNER_ROLE)
    assert heal("--dismiss=run-1:1")[0] == 4
    assert journal.pending()


def test_a_later_run_rolls_back_a_pending_entry(cloud: FakeCloud, journal: Journal) -> None:
    runner.run("pod-kill", cloud.settings)
    assert (journal.undone_by(1), journal.pending()) == ("heal", [])
