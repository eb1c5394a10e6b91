"""No object makes a control raise an exception: invalid objects are reported, and the rest are evaluated."""

from __future__ import annotations

import copy
from functools import cache
from typing import Any

from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from evenkeel.audit import catalogue, fixtures, verdict
from evenkeel.audit.waivers import Waivers
from evenkeel.base import profile as profiles
from evenkeel.base.result.matrix import MATRIX_CONTROL
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.saved import replay_evidence
from evenkeel.kube.snapshot.snapshot import Snapshot
from tests.audit.controls import case_file

AUDITED = [
    c for c in catalogue.all_controls().values() if c.layer not in ("recovery", "elasticity") and c.id != MATRIX_CONTROL
]
VERDICTS = {"pass", "fail", "unknown", "waived", "not-applicable"}
GARBAGE = [None, "", "x", "1%", "-1%", "9" * 30, -1, 0, 1, 2**40, 1.5, True, [], {}, [None], [{}], {"": None}, "\0é"]


@cache
def corpus() -> list[Any]:
    """Every object of every control's cases: together they have every field that some control reads."""
    objects = [manifest for case in case_file.read_all() for manifest in case.objects()]
    return [manifest for manifest in objects if manifest.get("kind", "Evidence") != "Evidence"]


def field_paths(value: Any, path: tuple[Any, ...] = ()) -> list[tuple[Any, ...]]:
    """Return the paths of all fields in a document, except its kind and apiVersion."""
    keys = value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ()
    paths = []
    for key in keys:
        if path or key not in ("kind", "apiVersion"):
            paths.append((*path, key))
            paths += field_paths(value[key], (*path, key))
    return paths


@st.composite
def broken_documents(draw: st.DrawFn) -> list[Any]:
    """Some objects of the corpus, each with up to three fields replaced or removed."""
    documents = []
    for index in draw(st.lists(st.integers(0, len(corpus()) - 1), min_size=1, max_size=6)):
        document = copy.deepcopy(corpus()[index])
        for _ in range(draw(st.integers(0, 3))):
            paths = field_paths(document)
            if not paths:
                break
            *parent_keys, last = paths[draw(st.integers(0, len(paths) - 1))]
            parent = document
            for key in parent_keys:
                parent = parent[key]
            if draw(st.booleans()):
                parent[last] = copy.deepcopy(draw(st.sampled_from(GARBAGE)))
            else:
                del parent[last]
        documents.append(document)
    return documents


@settings(max_examples=250, deadline=None, suppress_health_check=list(HealthCheck))
@given(broken_documents(), st.booleans(), st.sampled_from(["kubeadm", "managed", "lab"]))
def test_no_object_breaks_a_control(documents: list[Any], live: bool, name: str) -> None:
    reader = manifests.Reader()
    for number, document in enumerate(documents, 1):
        reader.add_document(document, "fuzz.yaml", number)
    read = manifests.snapshot(reader)
    snapshot = Snapshot(
        read.objects,
        source="saved" if live else "manifests",
        problems=read.problems,
        other_objects=read.other_objects,
        evidence_source=replay_evidence({}) if live else None,
    )
    arguments = fixtures.fixture_values(snapshot, _profile(name), waivers=Waivers())
    for control in AUDITED:
        outcome = verdict.evaluate_control(control, snapshot, arguments)
        assert outcome.error is None, f"{control.id} broke: {outcome.error!r}"
        assert outcome.verdict in VERDICTS
        if outcome.verdict == "pass":
            assert outcome.checked_counts, f"{control.id} passes without having looked at anything"
            assert not snapshot.decode_problems(), f"{control.id} passes though an object it reads could not be decoded"


@cache
def _profile(name: str) -> profiles.Profile:
    return profiles.load(name)
