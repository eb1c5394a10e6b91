"""Runs one of Evenkeel's load tests for a test, and turns its figures into findings."""

from __future__ import annotations

from dataclasses import dataclass, field

import msgspec
import pytest

from evenkeel.audit.expect import Expect
from evenkeel.audit.plugin import CONTROL_KEY
from evenkeel.base.result.loads import Load, LoadMetric
from evenkeel.base.result.model import Verdict
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.load import catalogue, runner
from evenkeel.chaos.load.evaluation import explain, result_text
from evenkeel.chaos.load.scenario import PROBES_VARIANT
from evenkeel.chaos.load.traffic import Rates
from evenkeel.testing import controls
from evenkeel.testing.running_test import Request

LOAD_REPORT_PROPERTY = "evenkeel.load"
_SHARED_RESULTS = pytest.StashKey[dict[tuple[str, str, Rates | None], Load]]()


@dataclass(frozen=True)
class LoadOutcome:
    """A load test that is over. `load` is its entry of `loads[]` in run.json, and `figures` are those of this test.

    Every figure with an objective counts, whether or not the test names it.
    """

    load: Load = field(repr=False)
    figures: list[LoadMetric] = field(repr=False)
    _collector: Expect | None = field(default=None, repr=False)

    def expect_within_objectives(self, *figures: str) -> None:
        """Expect these figures to meet their objectives, by their names in run.json, such as `first-pod-ready`.

        If one was not measured or has no objective, a control is `unknown`, and any other test fails.
        """
        __tracebackhide__ = True
        if self.load.verdict == Verdict.PASS:  # after a step has failed, the later ones have no figures
            measured = {figure.name for figure in self.figures if figure.budget is not None}
            controls.expect_measured(self._collector, f"Load test {self.load.name},", figures, measured)


def run(request: Request, name: str, variant: str, rates: Rates | None, settings: Settings) -> LoadOutcome:
    """Run a load test and record its result. The scenario's own controls share one run, and divide its figures."""
    __tracebackhide__ = True
    control_id = request.node.stash[CONTROL_KEY].id if CONTROL_KEY in request.node.stash else ""
    is_shared = control_id in catalogue.find_scenario(name).controls
    results = request.config.stash.setdefault(_SHARED_RESULTS, {}) if is_shared else {}
    if (name, variant, rates) not in results:
        results[name, variant, rates] = runner.run(name, settings, variant, rates)
    result = results[name, variant, rates]
    request.node.user_properties.append((LOAD_REPORT_PROPERTY, msgspec.to_builtins(result)))
    figures = [figure for figure in result.metrics if not is_shared or figure.control == control_id]
    if (expect := controls.collector(request)) is not None:
        _evaluate(result, figures, expect)
    elif result.verdict != Verdict.PASS:
        pytest.fail(result_text(result), pytrace=False)
    return LoadOutcome(result, figures, expect)


def _evaluate(result: Load, figures: list[LoadMetric], expect: Expect) -> None:
    if result.verdict == Verdict.NOT_APPLICABLE:
        expect.not_applicable(result.reason)
    if result.verdict == Verdict.UNKNOWN and result.variant == PROBES_VARIANT:  # other services may follow
        expect.uncertain(result.target, result.reason, result.reason_code)
        return
    if result.verdict == Verdict.UNKNOWN:
        expect.unknown(f"{result.name}: {result.reason}", result.reason_code)
    for figure in figures:
        subject = f"Load test {result.target if result.variant == PROBES_VARIANT else result.name}, {figure.name}"
        if figure.budget is None:
            expect.note(explain(figure))
        elif figure.verdict == Verdict.UNKNOWN:
            expect.uncertain(subject, explain(figure))
        else:
            expect(subject, figure.verdict != Verdict.FAIL, explain(figure), value=figure.value)
