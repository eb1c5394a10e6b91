"""What differs for a control: it collects findings instead of failing at once, and its faults are audited."""

from __future__ import annotations

import traceback
from collections.abc import Iterable, Iterator, Set
from contextlib import contextmanager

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
    """Return what collects the findings of the running control, or None in any other test."""
    return request.getfixturevalue(full_name("expect")) if CONTROL_KEY in request.node.stash else None


@contextmanager
def expecting(of_control: Expect | None) -> Iterator[Expect]:
    """Yield the collector of a control. Without one, a finding or a doubt within the statement fails the test."""
    __tracebackhide__ = True
    expect = of_control or Expect()
    yield expect
    if of_control is None and (expect.findings or expect.unknown_reasons):
        findings = [f"{finding.object}: {finding.message}" for finding in expect.findings]
        pytest.fail("\n".join([*findings, *map(str, expect.unknown_reasons)]))


def expect_measured(of_control: Expect | None, subject: str, names: Iterable[str], measured: Set[str]) -> None:
    """Doubt each of `names` that was not `measured`. `subject` comes before the name in the message."""
    __tracebackhide__ = True
    with expecting(of_control) as expect:
        for name in names:
            if name not in measured:
                expect.uncertain(f"{subject} {name}", f"was not measured; these were: {', '.join(sorted(measured))}")


def run_experiment(request: Request, name: str, target: str, settings: Settings) -> Experiment:
    """Run an experiment between two audits, and keep its result for the reports and for the controls that run last.

    After a signal, the control still gets its verdict, and then the session ends. A crash ends it at once.

    Raises:
        VerdictUnknown: A signal has ended an earlier experiment.
    """
    if request.node.session.shouldstop == interrupt.MESSAGE:
        raise VerdictUnknown(f"{name}: {interrupt.MESSAGE}")
    audits = request.getfixturevalue(full_name("audits"))
    with interrupt.track_signals() as was_interrupted:
        try:
            result = runner.run(name, settings, target, audits)
        except InternalError:
            pytest.exit(f"internal error in {name}:\n{traceback.format_exc()}", pytest.ExitCode.INTERNAL_ERROR)
        if was_interrupted():
            request.node.session.shouldstop = interrupt.MESSAGE
    request.node.user_properties.append((EXPERIMENT_REPORT_PROPERTY, msgspec.to_builtins(result)))
    if result.injected is not None:
        request.getfixturevalue(full_name("experiments")).append(result)
    return result
