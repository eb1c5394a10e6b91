"""Check that an audit finds a fault while it lasts, or its risk before it begins."""

from __future__ import annotations

import re
from collections.abc import Collection

from evenkeel.audit.verdict import ControlOutcome
from evenkeel.chaos.result import UNKNOWN, Check, checked

DURING_FAULT = "while it lasted"
BEFORE_FAULT = "before it began"
_CHECK_PREFIXES = {DURING_FAULT: "seen-by", BEFORE_FAULT: "foreseen-by"}


def check_name(control: str, when: str) -> str:
    return f"{_CHECK_PREFIXES[when]}-{control}"


def evaluate(outcome: ControlOutcome, about: str, when: str = DURING_FAULT, before: Collection[str] = ()) -> Check:
    """Return a check that passes if `outcome` has a finding about the object `about` that is not in `before`."""
    control = outcome.control
    name = check_name(control.id, when)
    pattern = re.compile(rf"(?<![A-Za-z0-9]){re.escape(about)}(?![\w-])")  # worker-1 is not worker-10
    matching = [message for message, subject in finding_texts(outcome).items() if about and pattern.search(subject)]
    if new := [message for message in matching if message not in before]:
        return checked(name, True, f"{control.id} found {when}: {'; '.join(new[:3])}")
    if outcome.verdict == UNKNOWN:
        return checked(name, None, f"{control.id} could not be evaluated: {outcome.reason}")
    qualifier = "new " if matching else ""
    return checked(name, False, f"{control.id} ({control.title}) found nothing {qualifier}about {about} {when}")


def finding_texts(outcome: ControlOutcome) -> dict[str, str]:
    return {f"{finding.object}: {finding.message}": finding.object for finding in outcome.findings}
