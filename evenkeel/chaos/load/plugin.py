"""The pytest fixture of the elasticity suite. It runs a load test and evaluates a control with the result.

Each result is attached to the test as `("evenkeel.load", {...})` and becomes an entry of `loads[]` in run.json.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

import msgspec
import pytest

from evenkeel.audit.fixture_names import control_fixture
from evenkeel.audit.plugin import get_session

if TYPE_CHECKING:
    from evenkeel.audit.expect import Expect
    from evenkeel.base.result.loads import Load as Result
    from evenkeel.chaos.context.settings import Settings

RESULT_PROPERTY_NAME = "evenkeel.load"

Load = Callable[..., None]


@control_fixture("session")
def load_results() -> dict[tuple[str, str], Result]:
    """Return the session's results by scenario and variant, so that a load test for several controls runs once."""
    return {}


@control_fixture("function")
def load(
    evenkeel_disruption: Settings,
    load_results: dict[tuple[str, str], Result],
    expect: Expect,
    record_property: Callable[[str, object], None],
    pytestconfig: pytest.Config,
) -> Load:
    """Return a function that runs a load test for a control, as in `load("autoscaling", "ELA-01")`.

    Every figure of the control must be within its limit; informational figures become notes. The function raises
    `NotApplicable` or `Unknown` if the load test has that verdict.
    """
    from evenkeel.audit.expect import NotApplicable, VerdictUnknown
    from evenkeel.chaos.load import runner
    from evenkeel.chaos.load.evaluation import explain
    from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, UNKNOWN

    def run_for_control(name: str, control: str, variant: str = "") -> None:
        if (name, variant) not in load_results:
            get_session(pytestconfig).check_target()
            load_results[name, variant] = runner.run(name, evenkeel_disruption, variant)
        result = load_results[name, variant]
        record_property(RESULT_PROPERTY_NAME, msgspec.to_builtins(result))
        if result.verdict == NOT_APPLICABLE:
            raise NotApplicable(result.reason)
        if result.verdict == UNKNOWN:
            raise VerdictUnknown(f"{name}: {result.reason}", result.reason_code)
        for figure in result.metrics:
            subject = f"Load test {name}, {figure.name}"
            if figure.control != control:
                continue
            if figure.budget is None:
                expect.note(explain(figure))
            elif figure.verdict == UNKNOWN:
                expect.uncertain(subject, explain(figure))
            else:
                expect(subject, figure.verdict != FAIL, explain(figure), value=figure.value)

    return run_for_control
