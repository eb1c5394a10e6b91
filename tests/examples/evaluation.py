"""Evaluates controls on the manifests in examples/. Each example is read only once."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from evenkeel import profile as profiles
from evenkeel.audit import verdict
from evenkeel.audit.control import Control
from evenkeel.audit.expect import Finding
from evenkeel.audit.fixtures import fixture_values
from evenkeel.audit.verdict import Outcome
from evenkeel.audit.waivers import Waivers
from evenkeel.snapshot import manifests
from evenkeel.snapshot.snapshot import Snapshot

EXAMPLES = Path(__file__).resolve().parents[2] / "examples"


@cache
def snapshot(example: str) -> Snapshot:
    return manifests.read([EXAMPLES / example])


def evaluate(example: str, control: Control, profile: str = "kubeadm") -> Outcome:
    objects = snapshot(example)
    return verdict.evaluate_control(
        control, objects, fixture_values(objects, profiles.load(profile), waivers=Waivers())
    )


@cache
def findings(example: str, control: Control) -> list[Finding]:
    return evaluate(example, control).open_findings
