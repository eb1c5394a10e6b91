"""Check that an audit finds a fault while it lasts, or its risk before it begins."""

from __future__ import annotations

import logging
import re
from collections.abc import Collection

import msgspec

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.nouns import given
from evenkeel.audit.verdict import Outcome
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.clusters import reach
from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.client import connect
from evenkeel.kube.objects.base import Object
from evenkeel.profile import Profile
from evenkeel.snapshot import live

logger = logging.getLogger("evenkeel.experiments")

MEANWHILE, BEFORE = "while it lasted", "before it began"
_NAMES = {MEANWHILE: "seen-by", BEFORE: "foreseen-by"}


class Known(msgspec.Struct, frozen=True):
    """What a control found before the fault, and the kinds of objects that it read."""

    findings: frozenset[str] = frozenset()
    kinds: frozenset[type[Object]] | None = None  # None: every kind


def known(cluster: Cluster, profile: Profile, control: str) -> Known:
    """What `look` needs to count only what is new, and to read no more than it must: a fault lasts until its audits
    have ended. Never raises."""
    try:
        outcome, kinds = _outcome(cluster, profile, control, None)
        # A control that could not be judged has not read all that it needs.
        return Known(frozenset(_said(outcome)), None if outcome.verdict == UNKNOWN else kinds)
    except Exception as error:  # then `look` reads everything, and says what is wrong
        logger.debug("%s could not be judged before the fault: %s", control, error)
        return Known()


def look(
    cluster: Cluster, profile: Profile, control: str, about: str, when: str = MEANWHILE, before: Known | None = None
) -> Check:
    """Judge the live cluster by one control of the audits; `about` is the object that it must name. Never raises."""
    before = before or Known()
    try:
        outcome, _ = _outcome(cluster, profile, control, before.kinds)
        return judge(outcome, about, when, before.findings)
    except Exception as error:  # whatever it is: the fault must be healed, and the result must say so
        said = f"{control} could not be judged: {type(error).__name__}: {error}"
        return checked(f"{_NAMES[when]}-{control}", None, said)


def _outcome(
    cluster: Cluster, profile: Profile, control: str, kinds: Collection[type[Object]] | None
) -> tuple[Outcome, frozenset[type[Object]]]:
    """With the kinds that the control read."""
    client = connect(cluster)
    snapshot = live.read(client, reach.facts(cluster, client), kinds=kinds)
    outcome = verdict.judge(catalogue.controls()[control], snapshot, given(snapshot, profile))
    return outcome, snapshot.reads


def judge(outcome: Outcome, about: str, when: str = MEANWHILE, before: Collection[str] = ()) -> Check:
    """Pass if the control has a finding about the broken object that it did not have `before`. Pure."""
    control = outcome.control
    name = f"{_NAMES[when]}-{control.id}"
    named = re.compile(rf"(?<![A-Za-z0-9]){re.escape(about)}(?![\w-])")  # worker-1 is not worker-10
    right = [said for said, subject in _said(outcome).items() if about and named.search(subject)]
    if new := [said for said in right if said not in before]:
        return checked(name, True, f"{control.id} found {when}: {'; '.join(new[:3])}")
    if outcome.verdict == UNKNOWN:
        return checked(name, None, f"{control.id} could not be judged: {outcome.reason}")
    new_one = "new " if right else ""
    return checked(name, False, f"{control.id} ({control.title}) found nothing {new_one}about {about} {when}")


def _said(outcome: Outcome) -> dict[str, str]:
    """Each finding as a text, with the object that it is about."""
    return {f"{finding.object}: {finding.message}": finding.object for finding in outcome.findings}
