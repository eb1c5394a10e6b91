"""Joins the measurements of an experiment and the verdict on its record into the result for run.json."""

from __future__ import annotations

from typing import Any

import msgspec
from msgspec.structs import replace

from evenkeel.base.result.probe_summary import with_probes
from evenkeel.chaos.checks import verdict
from evenkeel.chaos.history import node_replacement
from evenkeel.chaos.history.record import ExperimentRecord
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, UNKNOWN, Check, Result


class Conclusion(msgspec.Struct, frozen=True):
    """A finished attempt at an experiment, which no longer refers to the cluster or to any process."""

    measured: Result  # for the reports only; `result` supplies its verdict, reason and checks
    record: ExperimentRecord
    notes: tuple[Check, ...] = ()  # shown with the checks, but no part of the verdict

    def with_note(self, note: Check) -> Conclusion:
        return replace(self, notes=(*self.notes, note))

    def with_facts(self, **facts: Any) -> Conclusion:
        return replace(self, record=replace(self.record, **facts))

    def result(self) -> Result:
        """Return the experiment's result, with the verdict on its record."""
        record = self.record
        decision = verdict.decide(record)
        records = record, *record.inner  # `inner` has the faults that were nested in this one
        stop = next((verdict.stop_check(fault.stop) for fault in records if fault.stop), None)
        replacements = [check.message for check in record.checks if check.name == node_replacement.CHECK_NAME]
        result = replace(
            self.measured,
            interference="; ".join(dict.fromkeys(filter(None, map(verdict.interference, records)))),
            verdict=decision.verdict,
            reason="; ".join([with_probes(decision.reason, self.measured), *replacements]),
            stop_reason="" if stop is None else stop.message,
            checks=[check for check in (*record.checks, stop, *self.notes, record.audit) if check is not None],
        )
        if changes := verdict.describe_changes(record):
            result.checks.append(
                Check(name="outside-changes", verdict=NOT_APPLICABLE, message=changes, affects_verdict=False)
            )
        if record.set_aside is not None and record.set_aside.is_overload:
            result.starvation = record.set_aside.reason
            # The failure matrix takes no measurement from a request of this kind.
            result.targets = [replace(request, kind="overloaded") for request in result.targets]
        if record.set_aside is not None or (result.interference and decision.verdict == UNKNOWN):
            result = _without_blame(result, decision.reason)
        return replace(result, checks=[*result.checks, *record.weaknesses])


def _without_blame(result: Result, reason: str) -> Result:
    return replace(
        result,
        reason=reason,
        targets=[replace(request, verdict=UNKNOWN, budget_s=None) for request in result.targets],
        checks=[replace(check, verdict=UNKNOWN) if check.verdict == FAIL else check for check in result.checks],
        dependencies=[],
    )
