"""Every control is tested with cases that it must fail, and with near misses that it must pass.

The cases are in tests/audit/controls/cases, one file per control. tests/audit/controls/README.md describes the format.
"""

from __future__ import annotations

import functools
from datetime import UTC, datetime

import msgspec
import pytest

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.control import Control
from evenkeel.audit.expect import Finding
from evenkeel.audit.waivers import Waivers
from evenkeel.base import profile as profiles
from evenkeel.kube import kinds
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.saved import RecordedEvidence, replay_evidence
from evenkeel.kube.snapshot.snapshot import Snapshot
from tests.audit.controls import case_file
from tests.audit.controls.arguments import evaluate_alone
from tests.audit.controls.case_file import Case

CASES = case_file.read_all()
NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)


def case_snapshot(case: Case, control: Control) -> Snapshot:
    """Return the case as a snapshot of manifests, or of a cluster if the control needs one."""
    reader = manifests.Reader()
    if case.spec.text:
        reader.add_text(case.spec.text, str(case.file), case.line)
    evidence_data = {}
    for manifest in case.objects():
        if manifest.get("kind") == "Evidence":
            evidence_data[manifest["metadata"]["name"]] = manifest["data"]
        else:
            reader.add_document(manifest, str(case.file), case.line)
    read = manifests.snapshot(reader)
    if not control.live and case.spec.taken is None:
        return read
    unreadable = {}
    for name, reason in case.spec.unreadable.items():
        kind = kinds.by_key(name)
        assert kind is not None, f"{case.place}: unreadable: no kind {name}"
        unreadable[kind.model] = reason
    evidence = {
        name: RecordedEvidence(unreadable=data["unreadable"])
        if set(data) == {"unreadable"}
        else RecordedEvidence(data=data)
        for name, data in evidence_data.items()
    }
    return Snapshot(
        read.objects,
        source="saved",
        taken=case.spec.taken or NOON,
        unreadable=unreadable,
        problems=read.problems,
        evidence_source=replay_evidence(evidence),
    )


@functools.cache
def _profile(name: str, settings: bytes) -> profiles.Profile:
    """A built-in profile, with some values changed."""
    values = msgspec.to_builtins(profiles.load(name))
    for section, changed in msgspec.json.decode(settings).items():
        values[section] = {**values[section], **changed} if isinstance(changed, dict) else changed
    return profiles.from_dict(values)


def evaluate_case(case: Case, control: Control) -> verdict.ControlOutcome:
    snapshot = case_snapshot(case, control)
    waivers = Waivers(case.spec.waivers)
    for control_id, reference in case.spec.found.items():
        waivers.evaluated_controls.add(control_id)
        waivers.find(control_id, Finding(reference, "", None, ""))
    profile = _profile(case.spec.profile, msgspec.json.encode(case.spec.settings))
    return evaluate_alone(control, snapshot, profile, waivers)


@pytest.mark.parametrize("case", CASES, ids=str)
def test_case_gets_the_verdict_in_its_name(case: Case) -> None:
    outcome = evaluate_case(case, catalogue.all_controls()[case.control])
    assert outcome.error is None, f"{case.place}: the control broke: {outcome.error!r}"
    assert outcome.verdict == case.verdict, _describe(case, outcome)
    findings = [f"{f.object} {f.path} {f.value} {f.message}" for f in outcome.open_findings]
    for line in case.finds:
        assert any(all(word in text for word in line.split()) for text in findings), (
            f"nothing found about {line}\n{_describe(case, outcome)}"
        )
    if case.finds:
        assert len(findings) == len(case.finds), f"as many findings as `finds` has\n{_describe(case, outcome)}"


def _describe(case: Case, outcome: verdict.ControlOutcome) -> str:
    return "\n".join([case.place, outcome.reason, verdict.format_findings(outcome)])


@pytest.mark.parametrize(
    "control",
    [c for c in catalogue.all_controls().values() if c.layer not in ("recovery", "elasticity")],
    ids=lambda control: control.id,
)
def test_every_control_has_a_case_that_it_fails_and_one_that_it_passes(control: Control) -> None:
    verdicts = {case.verdict for case in CASES if case.control == control.id}
    missing = {"fail", "pass"} - verdicts
    assert not missing, f"{case_file.FOLDER}/{control.layer}/{control.id}.yaml has no case that must {missing}"


@pytest.mark.parametrize("control", catalogue.all_controls().values(), ids=lambda control: control.id)
def test_every_control_has_title_reason_evaluation_and_remedy(control: Control) -> None:
    for name in ("title", "reason", "evaluation", "remedy"):
        text = getattr(control, name)
        assert len(text.strip()) > 15, f"{control.id}: {name} says nothing: {text!r}"
    assert not control.title.endswith("."), f"{control.id}: a title is a claim, without a full stop"


def test_every_case_file_belongs_to_a_control_and_is_in_its_layer() -> None:
    controls = catalogue.all_controls()
    for file in case_file.FOLDER.rglob("*.yaml"):
        assert file.stem in controls, f"{file}: no control has this id"
        layer = file.relative_to(case_file.FOLDER).parts[0]
        assert layer == controls[file.stem].layer, f"{file}: {file.stem} belongs to {controls[file.stem].layer}"
