"""The functions that Chaos Toolkit calls: the experiment files name `run_fault`, so that
`chaos run experiments/pods/pod-kill.yaml` does what `evenkeel chaos run pod-kill` does.

The files also name this module as a Chaos Toolkit control, here called a hook: it refuses to run without permission,
and turns the verdict into an exit code, which is 0 only for a pass.
"""

from __future__ import annotations

import sys
from typing import Any

import msgspec

from evenkeel.chaos import experiment
from evenkeel.chaos.experiment import Experiment
from evenkeel.chaos.faults.catalogue import fault as find
from evenkeel.chaos.result import FAIL, PASS
from evenkeel.chaos.run import run
from evenkeel.chaos.runner import NOT_ALLOWED
from evenkeel.chaos.settings import from_environment

USAGE = 4


def configure_control() -> None:
    """Chaos Toolkit calls it before anything else. Without permission to disrupt: exit code 4."""
    try:
        refusal = "" if from_environment().allow_disruption else NOT_ALLOWED
    except ValueError as error:
        refusal = str(error)
    if refusal:
        sys.stderr.write(f"evenkeel: {refusal}\n")
        raise SystemExit(USAGE)


def run_fault(fault: str, target: str, **watched: Any) -> dict[str, Any]:
    """Run one fault as the file says. Returns an entry of `experiments[]` in run.json."""
    shipped = experiment.find(fault)
    named = {"name": shipped.name, "title": shipped.title, "fault": fault, "target": target, **watched}
    result = run(msgspec.convert(named, Experiment), from_environment(), find(fault))
    return dict(msgspec.to_builtins(result))


def after_experiment_control(context: dict[str, Any], state: dict[str, Any]) -> None:
    """Add the result to Chaos Toolkit's journal as `evenkeel`. A `fail` becomes a deviation, any other verdict but
    `pass` a failed experiment."""
    results = [activity["output"] for activity in state.get("run") or () if isinstance(activity.get("output"), dict)]
    state["evenkeel"] = results[0] if results else {}
    verdict = state["evenkeel"].get("verdict")
    if verdict == FAIL:
        state["deviated"] = True
    elif verdict != PASS:
        state["status"] = "failed"
