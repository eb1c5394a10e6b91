"""The core's tests are those of its table, and a reader can follow them."""

from __future__ import annotations

import ast
import inspect
import re
import sys

import pytest

from evenkeel import testing
from evenkeel.audit import catalogue, suites
from evenkeel.audit.expect import Expect
from evenkeel.audit.verdict import compute_outcome
from evenkeel.base import profile as profiles
from evenkeel.base.result import ha_core
from evenkeel.chaos.faults import catalogue as faults
from evenkeel.chaos.faults import experiment_file
from evenkeel.conformance.neighbours import WithoutNeighbours
from tests.model.impact.clusters import shop_object, snapshot

DISRUPTING = [test for test in ha_core.TESTS if test.disrupts]


def test_the_core_files_have_exactly_the_tests_of_the_table():
    controls = catalogue.all_controls().values()
    assert {c.id for c in controls if "/test_core.py::" in catalogue.pytest_node_id(c)} == ha_core.BY_ID.keys()
    assert {c.id for c in controls if c.set == "conformance"} <= ha_core.BY_ID.keys()


@pytest.mark.parametrize("layer", ["system", "application"])
def test_the_invariants_import_only_the_public_api(layer):
    tree = ast.parse((suites.SUITES_DIR / layer / "test_core.py").read_text())
    imports = [node for node in ast.walk(tree) if isinstance(node, ast.Import | ast.ImportFrom)]
    [own] = (node for node in imports if node.module.partition(".")[0] not in sys.stdlib_module_names)
    assert own.module == "evenkeel.testing"
    assert {alias.name for alias in own.names} <= set(testing.__all__)


@pytest.mark.parametrize("test", DISRUPTING, ids=lambda test: test.id)
def test_each_limit_is_asserted_and_prometheus_is_behind_no_condition(test):
    source = inspect.getsource(catalogue.all_controls()[test.id].function)
    assert sorted(re.findall(r"assert \S+ <= limit\.(\w+)", source)) == sorted(test.limits)
    assert "prometheus.follow(READY_PODS" in source
    assert not any(isinstance(node, ast.If) for node in ast.walk(ast.parse(source)))


def test_a_copy_of_an_experiment_file_may_lack_a_probe_but_not_have_its_own():
    fault = faults.fault("pod-kill")
    copy = experiment_file.document(fault)
    probes = copy["steady-state-hypothesis"]["probes"]
    probes.pop()
    assert experiment_file.user_sections(copy, fault) == []
    probes[0]["tolerance"] = False
    assert experiment_file.user_sections(copy, fault) == ["steady-state-hypothesis"]


def test_only_the_findings_about_neighbours_are_left_out():
    objects = [shop_object("Deployment", name, "apps/v1", spec={"replicas": 1}) for name in ("web", "blog")]
    selection = WithoutNeighbours.of(snapshot(*objects), profiles.load("kubeadm"), "Deployment shop/web")
    controls, expect = catalogue.all_controls(), Expect()
    for name in ("web", "blog"):
        expect(f"Deployment shop/{name}", False)
    findings = compute_outcome(controls["APP-01"], expect, None, narrowing=selection).findings
    assert [finding.object for finding in findings] == ["Deployment shop/web"]
    for test in ha_core.BY_ID:
        assert compute_outcome(controls[test], None, AssertionError("late"), narrowing=selection).verdict == "fail"
