"""Joins the measurements of an experiment and the verdict on its record into the result for run.json."""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from evenkeel.base.result.probe_summary import with_probes
from evenkeel.chaos.checks import verdict
from evenkeel.chaos.checks.record import ExperimentRecord
from evenkeel.chaos.history import node_replacement
from evenkeel.chaos.result import NOT_APPLICABLE, UNKNOWN, Check, Result


class Conclusion(msgspec.Struct, frozen=True):
    """A finished attempt at an experiment, which no longer refers to the cluster or to any process."""

    measured: Result  # for the reports only; `result` supplies its verdict, reason and checks
    record: ExperimentRecord
    notes: tuple[Check, ...] = ()  # shown with the checks, but no part of the verdict

    def with_note(self, note: Check) -> Conclusion:
        """Return a copy with one more informational check."""
        return replace(self, notes=(*self.notes, note))

    def with_audit(self, audit: Check) -> Conclusion:
        """Return a copy whose record has the comparison of the audits before and after the fault."""
        return replace(self, record=replace(self.record, audit=audit))

    def result(self) -> Result:
        """Return the experiment's result, with the verdict on its record."""
        record = self.record
        decision = verdict.decide(record)
        stop = None if record.stop is None else verdict.stop_check(record.stop)
        replacements = [check.message for check in record.checks if check.name == node_replacement.CHECK_NAME]
        result = replace(
            self.measured,
            interference=verdict.interference(record),
            verdict=decision.verdict,
            reason="; ".join([with_probes(decision.reason, self.measured), *replacements]),
            stop_reason="" if stop is None else stop.message,
            checks=[check for check in (*record.checks, stop, *self.notes, record.audit) if check is not None],
        )
        if changes := verdict.describe_changes(record):
            result.checks.append(
                Check(name="outside-changes", verdict=NOT_APPLICABLE, message=changes, affects_verdict=False)
            )
        is_excused = result.interference and decision.verdict == UNKNOWN
        return verdict.without_blame(result, decision) if is_excused else result
