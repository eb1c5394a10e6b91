"""Evidence that each recovery control can fail for the expected reason.

`@seen_failing("REC-01")` marks a lab test that makes the control fail. Slower cases are recorded by `record.py` under
recorded/, in the same folders as experiments/, and evaluated again by the current control.
"""

from __future__ import annotations

import copy
import importlib
import inspect
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest

from evenkeel import testing
from evenkeel.audit import catalogue, verdict
from evenkeel.audit.expect import Expect
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base import profile as profiles
from evenkeel.base.profile import Profile
from evenkeel.base.result import migrations
from evenkeel.chaos.checks.evaluation import evaluate
from evenkeel.chaos.experiment.runner import find_experiment
from evenkeel.chaos.result import Result
from evenkeel.kube.snapshot.snapshot import Snapshot

HERE = Path(__file__).parent
RECORDED = HERE / "recorded"
LAB_TESTS = HERE.parents[1] / "lab"
MARK = "seen_failing"

Run = Callable[..., Result]


@dataclass
class ReplayedChaos:
    """Stands in for the fixture `chaos` outside pytest, on a cluster that supports every target."""

    run: Run
    expect: Expect

    def measure(self, fault: str, *, target: str = "") -> testing.Outcome:
        result = self.run(fault, target)
        evaluate(result, self.expect)
        return testing.Outcome(result, self.expect)

    def targets(self, fault: str) -> Iterator[str]:
        return iter(find_experiment(fault)[1].variants)


class Recording(msgspec.Struct, kw_only=True):
    """A real run with a broken set-up."""

    control: str
    made: str  # how: which set-up was broken, in words that allow doing it again
    cluster: str  # its shape and timings
    when: str
    says: list[str]  # parts of messages that the findings must contain: the right reason
    profile: str = "lab"
    results: list[Result] = []


def seen_failing(*controls: str) -> pytest.MarkDecorator:
    """Marks a lab test that sees these controls fail."""
    return pytest.mark.seen_failing(*controls)


def recordings() -> dict[str, Recording]:
    """Return the recordings by file name."""
    return {p.stem: migrations.decode(p.read_bytes(), Recording) for p in sorted(RECORDED.rglob("*.json"))}


def controls_failed_by_lab_tests() -> Iterator[str]:
    """Yield the control ids in the `seen_failing` markers of lab tests."""
    for path in sorted(LAB_TESTS.glob("test_*.py")):
        module = importlib.import_module(f"tests.lab.{path.stem}")
        for value in vars(module).values():
            for mark in getattr(value, "pytestmark", ()) if callable(value) else ():
                if mark.name == MARK:
                    yield from mark.args


def evaluate_recovery(
    control: str, run: Run, profile: Profile, before: Sequence[Result] = (), workloads: Sequence[Any] = ()
) -> ControlOutcome:
    """Evaluate a control on the results of `run(name, target)`.

    `before` and `workloads` provide the control's `experiments` and `workloads` fixtures.
    """

    original = catalogue.all_controls()[control]

    def with_fixtures(expect: Expect) -> None:
        fixtures = {
            "chaos": ReplayedChaos(run, expect),
            "expect": expect,
            "profile": profile,
            "experiments": list(before),
            "workloads": SimpleNamespace(replicated_nonzero=lambda: workloads),
        }
        original.function(**{name: fixtures[name] for name in inspect.signature(original.function).parameters})

    replayed = copy.copy(original)
    replayed.function = with_fixtures
    return verdict.evaluate_control(replayed, Snapshot({}, source="live"), {})


def evaluate_recording(recording: Recording) -> ControlOutcome:
    """Evaluate the current control on a recording, replaying its experiments in order."""
    waiting = list(recording.results)

    def run(name: str, target: str = "") -> Result:
        result = next((candidate for candidate in waiting if candidate.name == name), None)
        if result is None:
            pytest.fail(f"{recording.control} now runs {name} {target}, which was not recorded: record it again")
        waiting.remove(result)
        return result

    return evaluate_recovery(recording.control, run, profiles.load(recording.profile), recording.results)


def reasons(outcome: ControlOutcome) -> str:
    """Return the open findings as one string."""
    return " | ".join(f"{finding.object}: {finding.message}" for finding in outcome.open_findings)
