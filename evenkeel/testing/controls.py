"""Runs faults for controls, which are the tests with the decorator `control`.

Unlike other tests, a control collects findings instead of failing at once, and the cluster is audited before and after
each of its faults.
"""

from __future__ import annotations

import traceback

import msgspec
import pytest

from evenkeel.audit.expect import Expect, VerdictUnknown
from evenkeel.audit.fixture_names import full_name
from evenkeel.audit.plugin import CONTROL_KEY
from evenkeel.base.crash import InternalError
from evenkeel.base.result.model import Experiment
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.chaos.safety import interrupt
from evenkeel.testing.running_test import Request


def collector(request: Request) -> Expect | None:
    """Return the `Expect` that collects the findings of the running control, or None in any other test."""
    return request.getfixturevalue(full_name("expect")) if CONTROL_KEY in request.node.stash else None


def run_experiment(request: Request, name: str, variant: str, settings: Settings) -> Experiment:
    """Run an experiment between two audits, and keep its result for the reports and for the controls that run last.

    After SIGINT or SIGTERM, the control still gets its verdict, and then pytest ends. A crash of Evenkeel ends pytest
    at once.

    Raises:
        VerdictUnknown: A signal has ended an earlier experiment.
    """
    if request.node.session.shouldstop == interrupt.MESSAGE:
        raise VerdictUnknown(f"{name}: {interrupt.MESSAGE}")
    audits = request.getfixturevalue(full_name("audits"))
    with interrupt.track_signals() as was_interrupted:
        try:
            result = runner.run(name, settings, variant, audits)
        except InternalError:
            pytest.exit(f"internal error in {name}:\n{traceback.format_exc()}", pytest.ExitCode.INTERNAL_ERROR)
        if was_interrupted():
            request.node.session.shouldstop = interrupt.MESSAGE
    request.node.user_properties.append((EXPERIMENT_REPORT_PROPERTY, msgspec.to_builtins(result)))
    if result.injected is not None:
        request.getfixturevalue(full_name("experiments")).append(result)
    return result
