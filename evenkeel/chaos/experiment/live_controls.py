"""Evaluates one audit control on the live cluster, before or during a fault."""

from __future__ import annotations

import logging
from collections.abc import Collection

import msgspec

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.collectors import COLLECTORS
from evenkeel.audit.fixtures import fixture_values
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base.crash import raise_if_crash
from evenkeel.base.profile import Profile
from evenkeel.chaos.checks.audit_detection import DURING_FAULT, check_name, evaluate, finding_texts
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.kube.client import connect
from evenkeel.kube.clusters import discovery
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot import live

logger = logging.getLogger("evenkeel.experiments")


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
        return ControlBaseline(frozenset(finding_texts(outcome)), None if outcome.verdict == UNKNOWN else kinds)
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
        return checked(check_name(control, when), None, message)


def _evaluate_control(
    cluster: Cluster, profile: Profile, control: str, kinds: Collection[type[Object]] | None
) -> tuple[ControlOutcome, frozenset[type[Object]]]:
    client = connect(cluster)
    snapshot = live.read(client, discovery.read_facts(cluster, client), collectors=COLLECTORS, kinds=kinds)
    outcome = verdict.evaluate_control(catalogue.all_controls()[control], snapshot, fixture_values(snapshot, profile))
    return outcome, snapshot.kinds_read
