"""The pods that remain after a loss must carry its load, and the recommended replicas do."""

from __future__ import annotations

from math import inf
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base import profile
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cell, Effect, Matrix
from evenkeel.kube.snapshot import saved
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.usage import RecordedUsage, Usage, UsageSource
from evenkeel.model.impact import fix_estimates, matrix, overload, what_if
from evenkeel.model.simulation.load import Scaling, ScalingPolicy
from evenkeel.report.fixes import rank_fixes
from evenkeel.report.matrix import headline
from tests.model.impact.clusters import Manifest, container, estimate_matrix, shop_object, snapshot
from tests.model.simulation.builders import (
    GRACE_PERIOD_S,
    NO_SURGE,
    STARTUP_S,
    TOLERATION_S,
    apart,
    app,
    budget,
    cell_of,
    estimate,
    nodes,
    row_of,
)

NODES = nodes("a1 a2 b1 b2 c1 c2")
REPLACED_S = GRACE_PERIOD_S + TOLERATION_S + STARTUP_S
AUTOSCALER_DELAY_S = 30


def limited(request: str = "1", limit: str = "1") -> Manifest:
    resources = {"requests": {"cpu": request}} | ({"limits": {"cpu": limit}} if limit else {})
    hook = {"preStop": {"sleep": {"seconds": 10}}}
    toleration = {"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": TOLERATION_S}
    return {"containers": [container() | {"resources": resources, "lifecycle": hook}], "tolerations": [toleration]}


def metrics(cpu: str, count: int = 2, name: str = "web", container_name: str = "web") -> list[Manifest]:
    containers = [{"name": container_name, "usage": {"cpu": cpu}}]
    return [
        shop_object("PodMetrics", f"{name}-{ordinal}", "metrics.k8s.io/v1beta1", containers=containers)
        for ordinal in range(count)
    ]


def autoscaler(target: int, current: int | None = None, conditions: Any = None, **spec: Any) -> Manifest:
    cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": target}}
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "minReplicas": 2,
        "maxReplicas": 10,
        "metrics": [{"type": "Resource", "resource": cpu}],
        **spec,
    }
    measured = [{"type": "Resource", "resource": {"name": "cpu", "current": {"averageUtilization": current}}}]
    status = {"currentMetrics": measured if current else None, "conditions": conditions}
    return shop_object("HorizontalPodAutoscaler", "web", "autoscaling/v2", spec=spec, status=status)


def quota(pods: int) -> Manifest:
    return shop_object("ResourceQuota", "limits", spec={"hard": {"pods": pods}})


def with_peak(millicores: float, *objects: Manifest) -> Snapshot:
    peak = Usage("Deployment shop/web", UsageSource.PROMETHEUS, {"web": millicores})
    return snapshot(*objects).with_usage(RecordedUsage([peak]))


def matrix_of(state: Snapshot) -> Matrix:
    return matrix.estimate_matrix(state, profile.load("kubeadm"))


def is_overload(cell: Cell) -> bool:
    return any(cause.code is CauseCode.OVERLOAD for cause in cell.causes)


BUSY = [*NODES, *app("web", "a1 b1", limited())]


@pytest.mark.parametrize("scenario", ["pod", "node", "zone", "drain", "upgrade"])
def test_two_pods_at_88_percent_of_their_limit_fail_the_default_policy(scenario: str) -> None:
    cell = estimate(scenario, *BUSY, autoscaler(90, 88))
    assert (cell.effect, is_overload(cell), cell.exceeds_limit) == (Effect.PART, True, True)
    assert cell.share == pytest.approx(1 - 1 / 1.76, abs=0.02)


def test_two_pods_below_half_of_their_limit_carry_every_loss() -> None:
    assert not any(map(is_overload, row_of(estimate_matrix(*BUSY, *metrics("490m"))).cells))


def test_an_overload_lasts_until_the_replacement_serves_because_the_autoscaler_counts_the_lost_pod_as_idle() -> None:
    cell = estimate("node", *BUSY, autoscaler(90, 88))
    assert cell.seconds == pytest.approx(REPLACED_S, abs=2)
    assert "overloaded for 5 min if a node dies" in cell.causes[0].what
    assert "adds none" in cell.causes[0].what
    assert cell.causes[1].code is CauseCode.LONG_TOLERATION


def test_a_rollout_overloads_only_if_it_may_stop_a_pod_first() -> None:
    assert estimate("rollout", *BUSY, *metrics("880m")).effect is Effect.OK
    assert is_overload(
        estimate("rollout", *NODES, *app("web", "a1 b1", limited(), strategy=NO_SURGE), *metrics("880m"))
    )


def test_a_zone_with_two_of_four_pods_overloads_what_a_node_does_not() -> None:
    estimates = estimate_matrix(*NODES, *app("web", "a1 a2 b1 c1", limited()), *metrics("600m", 4))
    assert [is_overload(cell_of(estimates, scenario)) for scenario in ("node", "zone")] == [False, True]


def test_a_sidecar_at_its_own_limit_overloads_the_pod() -> None:
    spec = limited()
    spec["containers"].append(limited("100m", "100m")["containers"][0] | {"name": "proxy"})
    assert is_overload(estimate("pod", *NODES, *app("web", "a1 b1", spec), *metrics("80m", container_name="proxy")))


@pytest.mark.parametrize(("neighbour", "expected"), [("100m", False), ("2900m", True)])
def test_a_pod_without_a_limit_may_use_what_its_node_has_free(neighbour: str, expected: bool) -> None:
    other = [*app("batch", "a1 b1", limited("3", "")), *metrics(neighbour, name="batch")]
    cell = estimate("pod", *NODES, *app("web", "a1 b1", limited("500m", "")), *metrics("900m"), *other)
    assert is_overload(cell) == expected


def test_an_autoscaler_above_its_target_ends_the_overload_after_its_delay() -> None:
    cell = estimate("node", *BUSY, autoscaler(20, 88))
    assert (is_overload(cell), cell.seconds) == (False, GRACE_PERIOD_S)  # new pods serve before the node is missed
    slow = estimate("node", *BUSY, autoscaler(20, 88, behavior={"scaleUp": {"stabilizationWindowSeconds": 120}}))
    assert slow.seconds == pytest.approx(AUTOSCALER_DELAY_S + 120 + STARTUP_S, abs=2)


@pytest.mark.parametrize(
    "objects",
    [
        [*BUSY, autoscaler(20, 88, maxReplicas=2)],
        [*BUSY, autoscaler(20, 88, behavior={"scaleUp": {"selectPolicy": "Disabled"}})],
        [*BUSY, autoscaler(20, 88, [{"type": "ScalingActive", "status": "False"}])],
        [*BUSY, autoscaler(20, 88), quota(2)],
        [*nodes("a1 b1", cpu="1"), *app("web", "a1 b1", limited()), autoscaler(20, 88)],
    ],
    ids=["ceiling", "disabled", "no metrics", "quota", "full nodes"],
)
def test_an_autoscaler_that_cannot_add_a_pod_does_not_shorten_the_overload(objects: list[Manifest]) -> None:
    cell = estimate("node", *objects)
    assert is_overload(cell)
    assert (cell.seconds or inf) >= REPLACED_S


def test_policies_count_from_the_replicas_at_the_start_of_their_period() -> None:
    policies = [ScalingPolicy(60, pods=1), ScalingPolicy(15, percent=100)]
    slowest, fastest = (Scaling(10, {}, 0.1, 0, policies, minimum) for minimum in (True, False))
    history = [(-inf, 2), (30.0, 3)]
    assert [slowest.allowed(history, 45), slowest.allowed(history, 90), fastest.allowed(history, 45)] == [3, 4, 6]


def test_the_peak_from_prometheus_wins_and_is_named_and_saved(tmp_path: Path) -> None:
    saved.save(with_peak(1800, *BUSY, *metrics("100m")), tmp_path / "saved.gz")
    estimates = matrix_of(saved.load(tmp_path / "saved.gz"))
    assert "last week's peak (Prometheus)" in cell_of(estimates, "node").causes[0].what
    assert "load is the CPU usage at last week's peak (Prometheus)" in estimates.assumed_defaults


@pytest.mark.parametrize("source", [metrics("880000000n"), [autoscaler(90, 88)]], ids=["metrics API", "autoscaler"])
def test_a_saved_snapshot_keeps_the_present_usage(source: list[Manifest], tmp_path: Path) -> None:
    saved.save(snapshot(*BUSY, *source), tmp_path / "saved.gz")
    assert is_overload(cell_of(matrix_of(saved.load(tmp_path / "saved.gz")), "pod"))


@pytest.mark.parametrize(("maximum", "expected"), [(20, False), (8, True)])
def test_an_autoscaler_has_added_pods_before_a_peak_unless_its_maximum_is_too_low(maximum: int, expected: bool) -> None:
    state = with_peak(6000, *BUSY, autoscaler(40, 30, maxReplicas=maximum))
    assert is_overload(cell_of(matrix_of(state), "pod")) == expected


@pytest.mark.parametrize("live", [True, False])
def test_without_usage_the_matrix_says_once_that_load_was_not_evaluated(live: bool) -> None:
    estimates = estimate_matrix(*(BUSY if live else app("web", 2)), live=live)
    assert estimates.assumed_defaults.count(overload.NOT_EVALUATED) == 1


@pytest.mark.parametrize(
    "state",
    [
        snapshot(*BUSY, autoscaler(90, 88, maxReplicas=3), budget(maxUnavailable=1)),
        snapshot(*NODES, *app("web", "a1 a2 b1 c1", limited(), strategy=NO_SURGE), *metrics("900m", 4)),
        snapshot(*nodes("a1 b1 c1", cpu="8"), *app("web", "a1 b1 c1", limited()), *metrics("950m", 3)),
        with_peak(6000, *BUSY, autoscaler(70, 30)),
    ],
    ids=["autoscaler", "replicas", "few nodes", "peak"],
)
def test_the_patch_of_each_overload_clears_it(state: Snapshot) -> None:
    overloads = list(filter(is_overload, row_of(matrix_of(state)).cells))
    assert len(overloads) >= 5
    for cell in overloads:
        patch = cell.causes[0].patch
        assert patch is not None, cell.causes[0]
        changed = matrix_of(what_if.apply_changes(state, [patch.manifest]))
        assert overload.NOT_EVALUATED not in changed.assumed_defaults
        after = cell_of(changed, cell.scenario)
        assert not is_overload(after), (cell.causes[0].remedy, after)
        assert not after.exceeds_limit


def test_fewer_replicas_get_the_same_load_in_a_what_if() -> None:
    state = snapshot(*NODES, *app("web", "a1 b1 c1", limited()), *metrics("500m", 3))
    assert not is_overload(cell_of(matrix_of(state), "pod"))
    assert is_overload(
        cell_of(matrix_of(what_if.apply_changes(state, what_if.parse_changes("shop/web replicas=2"))), "pod")
    )


@pytest.mark.parametrize(
    ("objects", "obstacle"),
    [
        ([*BUSY, quota(2)], "ResourceQuota shop/limits allows only 2"),
        ([*nodes("a1 b1"), *app("web", "a1 b1", limited() | apart())], "only 2 fit on the nodes"),
    ],
)
def test_no_patch_asks_for_replicas_that_cannot_run(objects: list[Manifest], obstacle: str) -> None:
    cause = estimate("pod", *objects, *metrics("880m")).causes[0]
    assert cause.patch is None
    assert obstacle in cause.remedy


@pytest.mark.parametrize(
    ("limit", "percent", "expected"),
    [("2", 80, (True, True)), ("", 80, (True, True)), ("100m", 80, (True, False)), ("2", 40, (False, False))],
)
def test_an_application_cannot_use_the_limit_of_its_sidecar(
    limit: str, percent: int, expected: tuple[bool, bool]
) -> None:
    spec = limited()
    spec["containers"].append(limited("100m", limit)["containers"][0] | {"name": "log"})
    cell = estimate("pod", *NODES, *app("web", "a1 b1", spec), autoscaler(90, percent))
    assert (is_overload(cell), cell.possible) == expected


def test_a_workload_gets_one_number_of_replicas_and_the_headline_names_its_worst_overload() -> None:
    objects = [*NODES, *app("web", "a1 a2 b1 c1", limited()), autoscaler(90, 95, minReplicas=4, maxReplicas=4)]
    estimates = estimate_matrix(*objects)
    [fix] = rank_fixes(estimates.rows, [])
    assert fix.remedy == "Raise its autoscaler's minimum and maximum, as 8 replicas would carry the load"
    assert headline(estimates).startswith("If a zone dies")


def test_replicas_that_end_a_possible_overload_do_no_harm() -> None:
    spec = limited()
    spec["containers"].append(limited("100m", "2")["containers"][0] | {"name": "log"})
    state = snapshot(*NODES, *app("web", "a1 b1", spec), autoscaler(90, 80))
    estimates = fix_estimates.with_fix_estimates(matrix_of(state), state, profile.load("kubeadm"))
    assert cell_of(estimates, "node").fix is not None
