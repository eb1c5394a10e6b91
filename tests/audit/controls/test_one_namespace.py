"""The audit of the whole cluster is the oracle for the audit of one namespace, over every case of every control."""

from __future__ import annotations

import msgspec
import pytest

from evenkeel.audit import catalogue
from evenkeel.kube.snapshot.snapshot import Snapshot
from tests.audit.controls.arguments import evaluate_alone
from tests.audit.controls.test_mutants import CASES, NOON, _profile, case_snapshot


@pytest.mark.parametrize("control_id", sorted({case.control for case in CASES}))
def test_reading_one_namespace_neither_hides_nor_invents_a_finding(control_id: str) -> None:
    control = catalogue.all_controls()[control_id]
    for case in (case for case in CASES if case.control == control_id):
        whole = Snapshot(case_snapshot(case, control).objects, source="saved", taken=case.spec.taken or NOON)
        for namespace in {obj.namespace for objects in whole.objects.values() for obj in objects} - {""}:
            profile = _profile(case.spec.profile, msgspec.json.encode(case.spec.settings)).for_namespace(namespace)
            confined = evaluate_alone(control, whole.restrict_to_namespace(namespace), profile)
            if confined.verdict == "unknown":
                continue
            expected = {(finding.object, finding.path) for finding in evaluate_alone(control, whole, profile).findings}
            actual = {(finding.object, finding.path) for finding in confined.findings}
            assert actual <= expected, (case.place, namespace)
            hidden = [name for name, _ in expected - actual if f" {namespace}/" in f"{name}/"]
            assert not hidden, (case.place, namespace)
