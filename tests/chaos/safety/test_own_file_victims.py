"""A user's Chaos Toolkit file obeys PodDisruptionBudgets, and its dry run names its victims."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.chaos.experiment import runner
from tests.chaos import own_files
from tests.chaos.own_files import python, shell, terminate


def remove(**arguments):
    return terminate(ns="reference", label_selector="app=web", **arguments)


def scale(replicas):
    return python("chaosk8s.deployment.actions.scale_deployment", ns="reference", name="web", replicas=replicas)


def drain(**arguments):
    return python("chaosk8s.node.actions.drain_nodes", **arguments)


@pytest.mark.parametrize(
    ("method", "allowed", "is_refused"),
    [
        ([remove()], 1, False),
        ([remove()], 0, True),
        ([remove(qty=2)], 1, True),
        ([remove(qty=2)], 2, False),
        ([remove(qty=50, mode="percentage")], 1, True),
        ([remove(), remove()], 1, True),
        ([remove(qty=2), shell("true")], 1, True),
        ([scale(2)], 1, True),
        ([scale(3)], 1, False),
        ([scale(3), remove()], 1, True),
        ([drain(name="worker-2")], 0, True),
        ([drain(name="worker-2")], 1, False),
        ([remove(all=True)], 0, False),  # an accepted outage
    ],
)
def test_a_file_is_refused_if_it_may_exceed_a_budget(api, settings, tmp_path, method, allowed, is_refused):
    api.disruptions_allowed = allowed
    plan = runner.plan(own_files.write(tmp_path, method=method), replace(settings, accept_outage=True))
    objects = [refusal.partition(":")[0] for refusal in plan.refusals]
    assert objects == (["PodDisruptionBudget reference/web"] if is_refused else [])


@pytest.mark.parametrize(
    ("step", "victims"),
    [
        (drain(name="worker-2"), "drain_nodes: Node worker-2"),
        (python("chaosk8s.node.actions.cordon_node", name="worker-3"), "cordon_node: Node worker-3"),
        (remove(name_pattern="web-[12]"), "terminate_pods: 1 of Pods reference/web-1, reference/web-2"),
        (remove(name_pattern="api"), "terminate_pods: no Pod"),
    ],
)
def test_a_dry_run_names_the_victims(settings, tmp_path, step, victims):
    assert f"({victims})" in runner.plan(own_files.write(tmp_path, method=[step]), settings).planned_action
