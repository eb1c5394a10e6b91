"""`evenkeel audit --drain`, from a saved snapshot to its output and exit code."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import msgspec
import pytest
from typer.testing import CliRunner, Result

from evenkeel.base import profile
from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.prediction import Prediction
from evenkeel.cli.audit import app
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.prediction.predict import predict
from evenkeel.model.impact.prediction.targets import PredictionRequest, RequestError
from tests.model.impact.clusters import SLEEPS, Manifest, container, node, pdb, pods, snapshot, web
from tests.model.simulation import builders

Simulate = Callable[..., Result]
NODES = [node("a1", "a"), node("b1", "b"), node("c1", "c")]
HEALTHY = [*NODES, *web(2, spec=SLEEPS), *pods("a1", "b1", spec=SLEEPS)]


@pytest.fixture
def simulate(tmp_path: Path) -> Simulate:
    """Return a function that runs the command with the given arguments on a snapshot of the given objects."""

    def run(objects: Sequence[Manifest], *arguments: str) -> Result:
        by_kind = defaultdict(list)
        for manifest in objects:
            by_kind[f"{manifest['kind']}.{manifest['apiVersion'].rpartition('/')[0]}".rstrip(".")].append(manifest)
        file = tmp_path / "snapshot.json"
        file.write_text(
            json.dumps({"schema": "evenkeel.snapshot/v1", "taken": "2026-01-01T12:00:00Z", "objects": by_kind})
        )
        return CliRunner().invoke(
            app, ["--snapshot", str(file), *arguments], env={"COLUMNS": "80"}, catch_exceptions=False
        )

    return run


def renamed(objects: Sequence[Manifest], name: str, namespace: str = "shop") -> list[Manifest]:
    """Return the objects of shop/web as those of another application."""
    return list(json.loads(json.dumps(objects).replace("web", name).replace("shop", namespace)))


def labelled(manifest: Manifest, labels: dict[str, str]) -> Manifest:
    return manifest | {"metadata": manifest["metadata"] | {"labels": manifest["metadata"]["labels"] | labels}}


def prediction_of(objects: Sequence[Manifest], scenario: Scenario, *names: str, unreadable: Any = None) -> Prediction:
    parsed = snapshot(*objects)
    readable = {model: items for model, items in parsed.objects.items() if model is not unreadable}
    errors = {unreadable: "forbidden"} if unreadable else {}
    state = Snapshot(readable, source="saved", taken=parsed.taken, unreadable=errors)
    return predict(state, profile.load("kubeadm"), PredictionRequest(scenario, names))


def test_a_harmless_drain_passes_and_shows_the_move(simulate: Simulate) -> None:
    result = simulate([manifest for manifest in HEALTHY if manifest is not NODES[2]], "--drain", "a1")
    assert result.exit_code == 0
    assert "shop/web-0  a1 → b1" in result.stdout
    assert result.stdout.splitlines()[-1] == "PASS: the drain completes; no service is interrupted"


@pytest.mark.parametrize(
    "arguments",
    [
        ["--drain", "node/a1\nnode/b1"],
        ["--drain", "b1,a1"],
        ["--drain", "topology.kubernetes.io/zone in (a,b)"],
    ],
)
def test_all_ways_to_name_several_nodes_drain_them_together(simulate: Simulate, arguments: list[str]) -> None:
    result = simulate(HEALTHY, *arguments, "--output", "json")
    prediction = msgspec.json.decode(result.stdout, type=Prediction)
    assert (prediction.scenario, prediction.nodes, result.exit_code) == (Scenario.DRAIN, ["a1", "b1"], 1)
    assert [(move.source, move.destination) for move in prediction.moves] == [("a1", "c1"), ("b1", "c1")]
    assert [(service.name, service.cell.effect) for service in prediction.services] == [("shop/web", Effect.OUT)]


@pytest.mark.parametrize(
    ("arguments", "title"),
    [
        (["--node", "kubernetes.io/hostname=a1"], "Simulated failure of a1"),
        (["--zone", "a,b"], "Simulated failure of zone a, b (2 nodes)"),
        (["--spot"], "Simulated loss of all spot nodes: d1"),
    ],
)
def test_nodes_can_be_lost_by_selector_zone_or_capacity_type(
    simulate: Simulate, arguments: list[str], title: str
) -> None:
    spot_node = labelled(node("d1"), {"karpenter.sh/capacity-type": "spot"})
    assert simulate([*HEALTHY, spot_node], *arguments).stdout.startswith(title)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--drain", "a11"], "no node 'a11' (did you mean a1?)"),
        (["--zone", "x"], "no zone 'x' (known: a, b, c)"),
        (["--drain", "pool=old"], "no node matches the selector 'pool=old'"),
        (["--drain", "pool in (a"], "is not a label selector"),
        (["--spot"], "no node has a known label of spot instances"),
        (["--drain", ""], "--drain is empty"),
        (["--drain", "a1", "--node", "b1"], "--drain and --node can't be combined"),
        (["--drain", "a1", "--drain", "b1"], "separate the names of its nodes with commas"),
        (["--drain", "a1", "."], "only one of these can be checked at a time: manifests and snapshot"),
        (["--drain", "a1", "-n", "other"], "no objects of namespace other"),
    ],
)
def test_bad_input_is_explained_and_exits_with_4(simulate: Simulate, arguments: list[str], message: str) -> None:
    result = simulate(HEALTHY, *arguments)
    assert result.exit_code == 4
    assert message in result.stderr


def test_manifests_are_refused_because_their_nodes_are_made_up() -> None:
    with pytest.raises(RequestError, match="manifests have no nodes"):
        predict(snapshot(*web(2), live=False), profile.load("kubeadm"), PredictionRequest(Scenario.DRAIN, ["a1"]))


def test_a_workload_without_a_service_outside_the_scope_blocks_the_drain(simulate: Simulate) -> None:
    agent = renamed([web(1)[0], *pods("a1"), pdb(minAvailable=1)], "agent", "kube-system")
    result = simulate([*HEALTHY, *agent], "--drain", "a1")
    assert result.exit_code == 1
    assert "PodDisruptionBudget kube-system/agent allows no eviction" in result.stdout
    assert result.stdout.splitlines()[-1] == "FAIL: the drain is blocked by 1 workload"


def test_the_flags_that_kubectl_needs_are_listed_with_their_pods() -> None:
    scratch = {"volumes": [{"name": "scratch", "emptyDir": {}}]}
    daemon = renamed([web(1, "DaemonSet")[0], *pods("a1", kind="DaemonSet", spec=scratch)], "logs")
    objects = [*NODES, *web(2), *pods("a1", "b1", spec=scratch), *daemon, *renamed(pods("a1", kind=""), "debug")]
    prediction = prediction_of(objects, Scenario.DRAIN, "a1")
    assert {needed.flag: needed.pods for needed in prediction.drain_flags} == {
        "--force": ["shop/debug-0"],
        "--delete-emptydir-data": ["shop/web-0"],
        "--ignore-daemonsets": ["shop/logs-0"],
    }
    assert [blocker.workload for blocker in prediction.blockers] == ["Pod shop/debug-0"]


def test_a_preempted_pod_stays_pending_with_the_schedulers_reason() -> None:
    large = {"containers": [container(cpu="3")]}
    victim = renamed([*web(1), *pods("b1", spec=large)], "batch")
    objects = [node("a1"), node("b1"), *web(1), *pods("a1", spec=large | {"priority": 100}), *victim]
    pending, moved = prediction_of(objects, Scenario.DRAIN, "a1").moves
    assert (pending.pod, pending.pending, pending.preempted_by) == ("shop/batch-0", True, "Deployment shop/web")
    assert "insufficient cpu" in pending.reason
    assert (moved.pod, moved.destination) == ("shop/web-0", "b1")


def test_a_node_that_the_autoscaler_adds_is_the_destination() -> None:
    large = {"containers": [container(cpu="3")]}
    autoscaler = renamed([web(1)[0], *pods("b1")], "cluster-autoscaler", "kube-system")
    objects = [node("a1"), node("b1"), *web(2), *pods("a1", "b1", spec=large), *autoscaler]
    prediction = prediction_of(objects, Scenario.DRAIN, "a1")
    assert [move.destination for move in prediction.moves] == prediction.added_nodes != []


def test_a_pod_that_is_never_deleted_from_its_failed_node_is_listed() -> None:
    objects = [*NODES, *web(2), *pods("a1", "b1", spec={"tolerations": [{"operator": "Exists"}]})]
    [move] = prediction_of(objects, Scenario.NODE, "a1").moves
    assert move.ready_s is None
    assert "never replaced" in move.reason


def test_a_caller_inherits_the_outage_of_its_dependency() -> None:
    deployment, service = web(2)
    deployment["metadata"]["annotations"] = {"evenkeel.dev/depends-on": "db"}
    objects = [*NODES, deployment, service, *pods("b1", "c1"), *renamed([*web(1), *pods("a1")], "db")]
    services = prediction_of(objects, Scenario.DRAIN, "a1").services
    assert [(affected.name, affected.cell.chain) for affected in services] == [
        ("shop/db", []),
        ("shop/web", ["shop/web", "shop/db"]),
    ]


def test_an_outage_of_dns_fails_although_its_namespace_is_out_of_scope(simulate: Simulate) -> None:
    dns = renamed([*web(1), *pods("c1", starts_s=60)], "kube-dns", "kube-system")
    result = simulate([*HEALTHY, *dns], "--drain", "c1")
    assert result.exit_code == 1
    assert "DNS: OUT" in result.stdout


def test_the_api_is_lost_with_the_majority_of_the_control_plane() -> None:
    objects = [labelled(node_manifest, {"node-role.kubernetes.io/control-plane": ""}) for node_manifest in NODES]
    [minority] = prediction_of(objects, Scenario.ZONE, "a").services
    majority = prediction_of(objects, Scenario.ZONE, "a", "b").services
    assert (minority.name, minority.cell.effect, minority.cell.possible) == ("API", Effect.OUT, True)
    assert {service.name: service.cell.effect for service in majority} == {
        "API": Effect.STUCK,
        "Controllers": Effect.STUCK,
    }
    assert "etcd keeps running during the drain" in prediction_of(objects, Scenario.DRAIN, "a1", "b1").warnings[0]


def test_a_zone_failure_is_unknown_if_the_control_plane_is_not_visible() -> None:
    assert prediction_of(HEALTHY, Scenario.ZONE, "c").verdict is Verdict.UNKNOWN


@pytest.mark.parametrize("kind", [PodDisruptionBudget, Node])
def test_a_drain_is_unknown_if_budgets_or_nodes_are_unreadable(kind: type) -> None:
    prediction = prediction_of(HEALTHY, Scenario.DRAIN, "a1", unreadable=kind)
    assert prediction.verdict is Verdict.UNKNOWN
    assert "forbidden" in prediction.unknowns[0]


def test_a_made_up_node_is_neither_a_destination_nor_a_target() -> None:
    assert [move.destination for move in prediction_of(HEALTHY, Scenario.DRAIN, "a1", unreadable=Node).moves] == [""]
    with pytest.raises(RequestError, match="no visible pod runs on node"):
        prediction_of(HEALTHY, Scenario.DRAIN, "another-node-1", unreadable=Node)


def test_a_drain_is_unknown_if_another_scheduler_places_a_pod_without_a_service() -> None:
    spec = {"schedulerName": "volcano"}
    trainer = renamed([web(2, spec=spec)[0], *pods("a1", "b1", spec=spec)], "trainer", "kube-system")
    prediction = prediction_of([*HEALTHY, *trainer], Scenario.DRAIN, "a1")
    assert prediction.verdict is Verdict.UNKNOWN
    assert "schedulerName" in prediction.unknowns[0]


def test_one_namespace_is_unknown_and_fails_only_with_strict(simulate: Simulate) -> None:
    result = simulate(HEALTHY, "--drain", "a1", "-n", "shop")
    assert result.exit_code == 0
    assert result.stdout.splitlines()[-1].startswith("UNKNOWN: ")
    assert simulate(HEALTHY, "--drain", "a1", "-n", "shop", "--strict").exit_code == 1


def test_the_output_is_bounded_unless_all_is_given(simulate: Simulate) -> None:
    objects = [
        *NODES,
        *(manifest for number in range(30) for manifest in renamed([*web(1), *pods("a1")], f"app{number}")),
    ]
    lines = simulate(objects, "--drain", "a1").stdout.splitlines()
    assert len(lines) < 40
    assert max(map(len, lines)) <= 80
    assert lines.count("  and 22 more (--all lists them)") == 2
    assert simulate(objects, "--drain", "a1", "--all").stdout.count("a1 → ") == 30


@pytest.mark.parametrize("database", [[], [builders.service("db")], builders.app("db", 0)], ids=["none", "empty", "0"])
def test_a_drain_does_not_pass_while_a_hard_dependency_has_no_pods(database: list[Manifest]) -> None:
    prediction = prediction_of([*NODES, *builders.app("web", "a1 b1", needs="db"), *database], Scenario.DRAIN, "a1")
    assert prediction.verdict is Verdict.UNKNOWN
    in_doubt = [service.name for service in prediction.services if service.cell.effect is Effect.UNKNOWN]
    assert "shop/web" in (*in_doubt, *prediction.down_now)


AKS_NODES = [labelled(node_manifest, {"kubernetes.azure.com/agentpool": "main"}) for node_manifest in NODES]
SLOW_PAIR = [*AKS_NODES, *web(2), *pods("a1", "b1", starts_s=8)]


def test_the_exit_code_of_an_upgrade_follows_the_settings_that_the_provider_prints(
    simulate: Simulate, tmp_path: Path
) -> None:
    result = simulate(SLOW_PAIR, "--upgrade", "main")
    assert (result.exit_code, result.stdout.splitlines()[-1][:25]) == (0, "GO: the upgrade completes")
    file = tmp_path / "pool.json"
    file.write_text(json.dumps({"name": "main", "vmSize": "x", "upgradeSettings": {"maxSurge": "100%"}}))
    result = simulate(SLOW_PAIR, "--upgrade", "all", "--pool-settings", str(file))
    assert result.exit_code == 1
    assert "main: 3 nodes, 3 at a time, by AKS" in result.stdout
    assert "Safe parallelism: 1 node at a time" in result.stdout
    assert "Change first:\n  Add a disruption budget" in result.stdout


def test_an_upgrade_with_an_unknown_is_no_go(simulate: Simulate) -> None:
    objects = [*SLOW_PAIR, *renamed(pods("c1", kind="Mystery"), "other")]
    assert simulate(objects, "--upgrade", "all").exit_code == 5


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--upgrade", "mian"], "no node pool 'mian'; it has main"),
        (["--upgrade", "all", "--pool-settings", "missing.json"], "--pool-settings missing.json"),
        (["--drain", "a1", "--pool-settings", "pool.json"], "needs --upgrade"),
    ],
)
def test_a_wrong_pool_or_file_is_invalid_input(simulate: Simulate, arguments: list[str], message: str) -> None:
    result = simulate(SLOW_PAIR, *arguments)
    assert result.exit_code == 4
    assert message in result.output
