"""Evaluates controls on the manifests in examples/. Each example is read only once."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from evenkeel.audit.control import Control
from evenkeel.audit.expect import Finding
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base import profile as profiles
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.snapshot import Snapshot
from tests.audit.controls.arguments import evaluate_alone

EXAMPLES = Path(__file__).resolve().parents[2] / "examples"


@cache
def snapshot(example: str) -> Snapshot:
    return manifests.read([EXAMPLES / example])


def evaluate(example: str, control: Control, profile: str = "kubeadm") -> ControlOutcome:
    return evaluate_alone(control, snapshot(example), profiles.load(profile))


@cache
def findings(example: str, control: Control) -> list[Finding]:
    return evaluate(example, control).open_findings
