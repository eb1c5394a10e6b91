"""A saved snapshot holds nothing secret, and still gets every verdict that the cluster itself would get."""

from __future__ import annotations

from itertools import chain
from pathlib import Path

import msgspec
import pytest

from evenkeel.audit import catalogue, keywords
from evenkeel.audit.collectors import COLLECTORS
from evenkeel.kube.snapshot import saved
from evenkeel.kube.snapshot.saved import replay_evidence
from evenkeel.kube.snapshot.snapshot import Snapshot
from tests.audit.controls.arguments import evaluate_alone
from tests.audit.controls.case_file import Case
from tests.audit.controls.test_mutants import CASES, _profile, case_snapshot

pytestmark = pytest.mark.integration


def verdict_and_objects(case: Case, snapshot: Snapshot) -> tuple[str, list[str]]:
    """Return the verdict and the objects that have findings."""
    profile = _profile(case.spec.profile, msgspec.json.encode(case.spec.settings))
    control = catalogue.all_controls()[case.control]
    outcome = evaluate_alone(control, snapshot, profile)
    return outcome.verdict, sorted(finding.object for finding in outcome.open_findings)


@pytest.mark.parametrize("control", sorted({case.control for case in CASES}))
def test_a_saved_snapshot_gets_the_verdict_of_its_cluster(control: str, tmp_path: Path) -> None:
    """If this fails: any word that a control searches for in free text must be a string literal in its code."""
    for case in (candidate for candidate in CASES if candidate.control == control):
        read = case_snapshot(case, catalogue.all_controls()[control])
        for obj in chain.from_iterable(read.objects.values()):
            obj.unplaced = False  # a cluster knows the namespace of everything
        cluster = Snapshot(
            read.objects,
            source="saved",  # as it was read: nothing has been written yet
            taken=read.taken,
            unreadable=read.unreadable,
            problems=read.problems,
            evidence_source=read.evidence if read.live else replay_evidence({}),
        )
        saved.save(cluster, tmp_path / "file", tuple(COLLECTORS), keywords.control_keywords())
        assert verdict_and_objects(case, saved.load(tmp_path / "file")) == verdict_and_objects(case, cluster), (
            case.place
        )
