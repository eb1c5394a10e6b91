"""Check that an audit finds a fault while it lasts, or its risk before it begins."""

from __future__ import annotations

import logging
import re
from collections.abc import Collection

import msgspec

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.collectors import COLLECTORS
from evenkeel.audit.fixtures import fixture_values
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base.crash import raise_if_crash
from evenkeel.base.profile import Profile
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.kube.client import connect
from evenkeel.kube.clusters import discovery
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot import live

logger = logging.getLogger("evenkeel.experiments")

DURING_FAULT = "while it lasted"
BEFORE_FAULT = "before it began"
_CHECK_PREFIXES = {DURING_FAULT: "seen-by", BEFORE_FAULT: "foreseen-by"}


class ControlBaseline(msgspec.Struct, frozen=True):
    """The findings of a control before the fault, and the kinds of objects that it read."""

    findings: frozenset[str] = frozenset()
    kinds: frozenset[type[Object]] | None = None  # None: every kind


def read_baseline(cluster: Cluster, profile: Profile, control: str) -> ControlBaseline:
    """Evaluate `control` before the fault. On any error, return an empty baseline.

    With the baseline, `check` counts only new findings and reads only the kinds that the control needs. That matters
    because the fault stays in place until its audits have finished.
    """
    try:
        outcome, kinds = _evaluate_control(cluster, profile, control, None)
        # A control that could not be evaluated has not read all that it needs.
        return ControlBaseline(frozenset(_finding_texts(outcome)), None if outcome.verdict == UNKNOWN else kinds)
    except Exception as error:  # `check` then reads every kind, and reports the error
        logger.debug("%s could not be evaluated before the fault: %s", control, error)
        return ControlBaseline()


def check(
    cluster: Cluster,
    profile: Profile,
    control: str,
    about: str,
    when: str = DURING_FAULT,
    before: ControlBaseline | None = None,
) -> Check:
    """Check that `control` has a finding about the object `about` in the live cluster.

    Findings that are already in the baseline `before` don't count. If the control can't be evaluated, the check is
    unknown.
    """
    before = before or ControlBaseline()
    try:
        outcome, _ = _evaluate_control(cluster, profile, control, before.kinds)
        return evaluate(outcome, about, when, before.findings)
    except Exception as error:  # any request can fail in a disrupted cluster
        raise_if_crash(error)
        message = f"{control} could not be evaluated: {type(error).__name__}: {error}"
        return checked(f"{_CHECK_PREFIXES[when]}-{control}", None, message)


def _evaluate_control(
    cluster: Cluster, profile: Profile, control: str, kinds: Collection[type[Object]] | None
) -> tuple[ControlOutcome, frozenset[type[Object]]]:
    """Return the control's outcome on the live cluster, and the kinds that it read."""
    client = connect(cluster)
    snapshot = live.read(client, discovery.read_facts(cluster, client), collectors=COLLECTORS, kinds=kinds)
    outcome = verdict.evaluate_control(catalogue.all_controls()[control], snapshot, fixture_values(snapshot, profile))
    return outcome, snapshot.kinds_read


def evaluate(outcome: ControlOutcome, about: str, when: str = DURING_FAULT, before: Collection[str] = ()) -> Check:
    """Return a check that passes if `outcome` has a finding about the object `about` that is not in `before`."""
    control = outcome.control
    name = f"{_CHECK_PREFIXES[when]}-{control.id}"
    pattern = re.compile(rf"(?<![A-Za-z0-9]){re.escape(about)}(?![\w-])")  # worker-1 is not worker-10
    matching = [message for message, subject in _finding_texts(outcome).items() if about and pattern.search(subject)]
    if new := [message for message in matching if message not in before]:
        return checked(name, True, f"{control.id} found {when}: {'; '.join(new[:3])}")
    if outcome.verdict == UNKNOWN:
        return checked(name, None, f"{control.id} could not be evaluated: {outcome.reason}")
    qualifier = "new " if matching else ""
    return checked(name, False, f"{control.id} ({control.title}) found nothing {qualifier}about {about} {when}")


def _finding_texts(outcome: ControlOutcome) -> dict[str, str]:
    """Map the text of each finding to the object that it is about."""
    return {f"{finding.object}: {finding.message}": finding.object for finding in outcome.findings}
