"""Check that the audits find nothing new after a fault. A new finding is something that the fault left behind.

The audits' controls judge one snapshot before the first fault and one after each. Objects are compared by what stays
when pods are replaced: a pod counts as its controller. New findings get some seconds to disappear. Evidence other than
objects (etcd's status, certificates, metrics) is left out: it costs seconds, and rates differ.

The check is unknown where one of the two snapshots is incomplete: a kind of object that the API did not list after the
fault may contain anything, and a finding of a control that could not be judged before may be older than the fault.
Kinds that this account may not list, neither before nor after, are no part of the audits; the message names them.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Mapping, Sequence
from inspect import signature

import msgspec

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.control import Control
from evenkeel.audit.expect import Finding
from evenkeel.audit.nouns import NOUNS, given
from evenkeel.audit.suites import AUDITS
from evenkeel.chaos.node_replacement import same_pool
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.clusters import reach
from evenkeel.clusters.cluster import Cluster
from evenkeel.kube import raw
from evenkeel.kube.client import connect
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.profile import Profile
from evenkeel.safety.ground import NAMESPACE
from evenkeel.snapshot import live
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.timing.waiting import attempts
from evenkeel.wording import few

NAME = "audits"
SETTLES_WITHIN_S = 40.0  # endpoints and conditions follow the pods; a metrics-server is Ready after two scrapes
PAUSE_S = 0.5
SHOWN = 5

MEANT = ("APP-30", "restartCount")
"""Control and last part of the path of findings that faults may leave: they restart containers on purpose, and the
count of restarts never goes back."""


class Said(msgspec.Struct, frozen=True):
    """A finding, without what differs from one reading to the next: values, messages and names of pods."""

    control: str
    object: str
    path: str

    def __str__(self) -> str:
        return f"{self.control} {self.object}" + (f" ({self.path})" if self.path else "")


class Opinion(msgspec.Struct, frozen=True, kw_only=True):
    """The audits' findings on a cluster at one moment."""

    findings: frozenset[Said]
    unknown: frozenset[str]  # controls that could not be judged
    judged: int  # controls that could
    unread: Mapping[str, str] = {}  # kinds of objects that could not be read, with the reason
    nodes: Sequence[Node] = ()
    crashing: frozenset[str] = frozenset()  # pods that have restarted and are not Ready, as findings name them

    @property
    def complete(self) -> bool:
        """Whether every kind was read that this account may list: another look would show no more."""
        return all(map(raw.has_no_right, self.unread.values()))


def of(snapshot: Snapshot, profile: Profile) -> Opinion:
    """Judge a snapshot by every control of the audits that needs nothing else."""
    values = given(snapshot, profile)
    outcomes = [verdict.judge(control, snapshot, values) for control in controls()]
    unknown = {o.control.id for o in outcomes if o.verdict == UNKNOWN}
    findings = {_said(o.control, finding) for o in outcomes for finding in o.findings if not _ours(finding)}
    pods = () if Pod in snapshot.unreadable else snapshot.of(Pod)
    return Opinion(
        findings=frozenset(findings),
        unknown=frozenset(unknown),
        judged=sum(o.verdict != UNKNOWN for o in outcomes),
        unread={by_model(model).plural: why for model, why in snapshot.unreadable.items()},
        nodes=() if Node in snapshot.unreadable else snapshot.of(Node),
        crashing=frozenset(_stable_name(pod) for pod in pods if pod.restarts and not pod.ready),
    )


def controls() -> list[Control]:
    """The audits' controls that judge a snapshot; the one about waivers judges the run."""
    known = {"snapshot", "profile", "expect", *NOUNS}
    every = catalogue.controls().values()
    return [c for c in every if c.layer in AUDITS and known.issuperset(signature(c.function).parameters)]


def _ours(finding: Finding) -> bool:
    """About the namespace that the run has made for itself, and takes away at its end."""
    return finding.object == f"Namespace {NAMESPACE}" or f" {NAMESPACE}/" in finding.object


def _said(control: Control, finding: Finding) -> Said:
    subject = finding.subject
    owned = isinstance(subject, Object) and subject.controller is not None
    return Said(control.id, _stable_name(subject) if owned else finding.object, finding.path)


def _stable_name(subject: Object) -> str:
    owner = subject.controller
    return f"{subject.kind} of {owner.kind} {subject.namespace}/{owner.name}" if owner else subject.reference


def left(before: Opinion, after: Opinion) -> list[str]:
    """What is said now and was not before, in words. Pure."""
    new = [str(said) for said in _new(before, after) if said.control not in before.unknown]
    blind = sorted(after.unknown - before.unknown)
    return new + [f"{control} could be judged before the fault, but not after it" for control in blind]


def undated(before: Opinion, after: Opinion) -> list[str]:
    """What is said now by controls that could not judge before: it may be older than the fault. In words. Pure."""
    old = [said for said in _new(before, after) if said.control in before.unknown]
    return [f"{said} may be older than the fault: {said.control} could not be judged before it" for said in old]


def _new(before: Opinion, after: Opinion) -> list[Said]:
    found = sorted((one for one in after.findings - before.findings if not _inherited(one, before, after)), key=str)
    # A crash loop alternates between states that have different findings.
    found = [one for one in found if one.object not in before.crashing]
    return [said for said in found if (said.control, said.path.rpartition(".")[2]) != MEANT]


def _inherited(finding: Said, before: Opinion, after: Opinion) -> bool:
    """Return whether the finding is about a node that has joined, and a node of its pool had it before the fault."""
    names = {node.name for node in before.nodes}
    return any(
        _renamed(finding, new.name, old.name) in before.findings
        for new in after.nodes
        if new.name not in names and new.name in str(finding)
        for old in before.nodes
        if same_pool(new, old)
    )


def _renamed(finding: Said, name: str, other: str) -> Said:
    pattern = re.compile(rf"\b{re.escape(name)}\b")
    return Said(finding.control, pattern.sub(other, finding.object), pattern.sub(other, finding.path))


class Audits:
    """Runs the audits before and after each fault of a run. A fault is not blamed for what an earlier one left."""

    def __init__(
        self,
        look: Callable[[], Opinion],
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self._look, self._clock, self._sleep = look, clock, sleep
        self._before: Opinion | None = None
        self._trouble = ""

    def before(self) -> None:
        """Look before a fault; the look after the one before it will do if it was complete. Never raises: see
        `after`."""
        if self._before is None or not self._before.complete:
            self._before = self._seen()

    def after(self) -> Check:
        """Audit after a fault, repeatedly until there are no new findings or the time to settle is over."""
        began = self._clock()
        before, self._before = self._before, None
        seen = None
        for _ in attempts(SETTLES_WITHIN_S, PAUSE_S, self._clock, self._sleep):
            seen = self._seen()
            if before is None or seen is None or not seen.judged:
                break
            new, unsure = left(before, seen), undated(before, seen)
            if not new and not unsure and seen.unread.keys() <= before.unread.keys():
                break
        if before is None or seen is None or not seen.judged:
            return checked(NAME, None, f"the audits could not run: {self._trouble or 'no control could be judged'}")
        self._before = seen
        waited = f"{self._clock() - began:.1f} s after the fault"
        if new:
            return checked(NAME, False, f"new findings {waited}: {few(new, SHOWN, '; ')}")
        barred = []  # neither before the fault nor after it has this account the right to list them
        for kind, why in sorted(seen.unread.items()):
            if raw.has_no_right(why) and raw.has_no_right(before.unread.get(kind, "")):
                barred.append(kind)
            else:
                unsure.append(f"{kind} could not be read: {why}")
        if unsure:
            return checked(NAME, None, few(unsure, SHOWN, "; "))
        said = f"{seen.judged} controls found nothing new {waited}"
        if seen.unknown:
            said += f"; {len(seen.unknown)} could not be judged before and after: {few(sorted(seen.unknown), SHOWN)}"
        if barred:
            said += f"; this account may not list {few(barred, SHOWN)}"
        return checked(NAME, True, said)

    def _seen(self) -> Opinion | None:
        try:
            return self._look()
        except Exception as error:  # whatever it is, the experiment itself has been measured
            self._trouble = f"{type(error).__name__}: {error}"
            return None


def around(cluster: Cluster, profile: Profile) -> Audits:
    """The audits of a live cluster."""
    client = connect(cluster)

    def look() -> Opinion:
        return of(live.read(client, reach.facts(cluster, client), evidence=False), profile)

    return Audits(look)
