"""Check that the audits find nothing new after a fault. A new finding is something that the fault left behind.

The audit controls evaluate one snapshot before the first fault and one after each. A pod is identified by its
controller, so that replaced pods compare as equal.

The check is unknown if either snapshot is incomplete: a kind that could not be listed after the fault may contain
anything, and a finding of a control that could not be evaluated before may be older than the fault. Kinds that this
account may not list, both before and after, are excluded and named in the message.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from inspect import signature

import msgspec

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.control import Control
from evenkeel.audit.expect import Finding
from evenkeel.audit.fixtures import VIEW_FIXTURES, fixture_values
from evenkeel.audit.rehearsal.copying import workload_reference
from evenkeel.audit.suites import READ_ONLY_SUITES
from evenkeel.base.profile import Profile
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.history.node_replacement import same_pool
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.access import is_list_forbidden
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.selectors import matches, matches_map
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.dependencies.graph import build_graph

CHECK_NAME = "audits"
MAX_FINDINGS_SHOWN = 5

IGNORED_RESTART_FINDING = ("APP-30", "restartCount")
"""The control and last path segment of findings that are ignored: faults restart containers on purpose, and restart
counts never decrease.
"""


class FindingKey(msgspec.Struct, frozen=True):
    """The identity of a finding, without the values, messages and pod names that vary between snapshots."""

    control: str
    object: str
    path: str

    def __str__(self) -> str:
        return f"{self.control} {self.object}" + (f" ({self.path})" if self.path else "")


class AuditSummary(msgspec.Struct, frozen=True, kw_only=True):
    findings: frozenset[FindingKey]
    unknown: frozenset[str]  # controls that could not be evaluated
    evaluated: int  # the number of controls that could be evaluated
    unread: Mapping[str, str] = {}  # kinds of objects that could not be read, with the reason
    nodes: Sequence[Node] = ()
    crashing_pods: frozenset[str] = frozenset()  # pods that have restarted and are not Ready, as findings name them
    dependents: Mapping[str, set[str]] | None = None  # as `_dependents` returns them

    @property
    def complete(self) -> bool:
        """Whether every kind that this account may list was read, so that another snapshot would add nothing."""
        return all(map(is_list_forbidden, self.unread.values()))


def summarize(snapshot: Snapshot, profile: Profile) -> AuditSummary:
    values = fixture_values(snapshot, profile)
    outcomes = [verdict.evaluate_control(control, snapshot, values) for control in controls()]
    unknown = {outcome.control.id for outcome in outcomes if outcome.verdict == UNKNOWN}
    findings = {
        _finding_key(outcome.control, finding)
        for outcome in outcomes
        for finding in outcome.findings
        if not _is_in_run_namespace(finding)
    }
    pods = () if Pod in snapshot.unreadable else snapshot.list_objects(Pod)
    return AuditSummary(
        findings=frozenset(findings),
        unknown=frozenset(unknown),
        evaluated=sum(outcome.verdict != UNKNOWN for outcome in outcomes),
        unread={by_model(model).plural: why for model, why in snapshot.unreadable.items()},
        nodes=() if Node in snapshot.unreadable else snapshot.list_objects(Node),
        crashing_pods=frozenset(_stable_name(pod) for pod in pods if pod.restarts and not pod.ready),
        dependents=_dependents(snapshot, profile),
    )


def _dependents(snapshot: Snapshot, profile: Profile) -> dict[str, set[str]] | None:
    """Return, for each pod UID, workload and Service, the objects that a fault on it affects directly.

    The result is None if the snapshot lacks a kind of object that this needs.
    """
    dependents: dict[str, set[str]] = defaultdict(set)
    with suppress(Unreadable):
        for pod in snapshot.list_objects(Pod):
            workload = workload_reference(snapshot, pod)
            services = snapshot.list_in_namespace(Service, pod.namespace)
            budgets = snapshot.list_in_namespace(PodDisruptionBudget, pod.namespace)
            dependents[pod.metadata.uid].add(workload)
            dependents[workload].update(
                [_stable_name(pod)],
                (service.reference for service in services if matches_map(service.spec.selector, pod.labels)),
                (budget.reference for budget in budgets if matches(budget.spec.selector, pod.labels)),
            )
        for edge in build_graph(snapshot, profile).edges:
            dependents[edge.target].add(edge.source)
        return dependents
    return None


def _within_blast_radius(before: AuditSummary, after: AuditSummary, hit: Collection[str] | None) -> AuditSummary:
    """Return `after` with only the findings on the objects in `hit` and on those that depend on them."""
    if hit is None or before.dependents is None or after.dependents is None:
        return after
    reached = set(hit)
    graphs = before.dependents, after.dependents
    while further := {other for graph in graphs for name in reached for other in graph.get(name, ())} - reached:
        reached |= further
    findings = frozenset(finding for finding in after.findings if finding.object in reached)
    # An unrelated new object can keep a control from being evaluated, so that is not held against the fault. A kind of
    # object that could not be read still makes the check unknown.
    return msgspec.structs.replace(after, findings=findings, unknown=after.unknown & before.unknown)


def _without_changes(after: AuditSummary, changed: Collection[str]) -> AuditSummary:
    """Return `after` without the findings that somebody's edit of the `changed` workloads may explain."""
    objects = set(changed).union(*((after.dependents or {}).get(workload, ()) for workload in changed))
    kept = (finding for finding in after.findings if finding.object not in objects or finding.path.startswith("status"))
    return msgspec.structs.replace(after, findings=frozenset(kept))


def controls() -> list[Control]:
    """Return the audit controls that need only a snapshot, and so not the one on waivers, which needs a whole run."""
    available = {"snapshot", "profile", "expect", *VIEW_FIXTURES}
    all_controls = catalogue.all_controls().values()
    return [
        control
        for control in all_controls
        if control.layer in READ_ONLY_SUITES
        and control.set != "conformance"
        and available.issuperset(signature(control.function).parameters)
    ]


def _is_in_run_namespace(finding: Finding) -> bool:
    return finding.object == f"Namespace {NAMESPACE}" or f" {NAMESPACE}/" in finding.object


def _finding_key(control: Control, finding: Finding) -> FindingKey:
    subject = finding.subject
    owned = isinstance(subject, Object) and subject.controller is not None
    return FindingKey(control.id, _stable_name(subject) if owned else finding.object, finding.path)


def _stable_name(subject: Object) -> str:
    """Return a name that survives the object's replacement, such as "Pod of ReplicaSet shop/web-5d4f"."""
    owner = subject.controller
    return f"{subject.kind} of {owner.kind} {subject.namespace}/{owner.name}" if owner else subject.reference


def new_findings(before: AuditSummary, after: AuditSummary) -> list[str]:
    new = [str(finding) for finding in _added_findings(before, after) if finding.control not in before.unknown]
    unevaluable = sorted(after.unknown - before.unknown)
    return new + [f"{control} could be evaluated before the fault, but not after it" for control in unevaluable]


def possibly_older_findings(before: AuditSummary, after: AuditSummary) -> list[str]:
    old = [finding for finding in _added_findings(before, after) if finding.control in before.unknown]
    return [
        f"{finding} may be older than the fault: {finding.control} could not be evaluated before it" for finding in old
    ]


def _added_findings(before: AuditSummary, after: AuditSummary) -> list[FindingKey]:
    """Return the findings that only `after` has, without those that the fault is not to blame for."""
    added = sorted(
        (finding for finding in after.findings - before.findings if not _inherited(finding, before, after)), key=str
    )
    # A crash loop alternates between states that have different findings.
    added = [finding for finding in added if finding.object not in before.crashing_pods]
    return [key for key in added if (key.control, key.path.rpartition(".")[2]) != IGNORED_RESTART_FINDING]


def _inherited(finding: FindingKey, before: AuditSummary, after: AuditSummary) -> bool:
    """Return whether the finding is about a node that has joined, and a node of its pool had it before the fault."""
    names = {node.name for node in before.nodes}
    return any(
        _renamed(finding, new.name, old.name) in before.findings
        for new in after.nodes
        if new.name not in names and new.name in str(finding)
        for old in before.nodes
        if same_pool(new, old)
    )


def _renamed(finding: FindingKey, name: str, other: str) -> FindingKey:
    pattern = re.compile(rf"\b{re.escape(name)}\b")
    return FindingKey(finding.control, pattern.sub(other, finding.object), pattern.sub(other, finding.path))


def has_settled(
    before: AuditSummary, after: AuditSummary, hit: Collection[str] | None, changed: Collection[str]
) -> bool:
    """Return whether a later audit could not give a better `check`."""
    relevant = _without_changes(_within_blast_radius(before, after, hit), changed)
    has_findings = new_findings(before, relevant) or possibly_older_findings(before, relevant)
    return not has_findings and after.unread.keys() <= before.unread.keys()


def check(
    before: AuditSummary, after: AuditSummary, hit: Collection[str] | None, changed: Collection[str], waited_s: float
) -> Check:
    """Fail if there are findings that `before` did not have.

    For a fault on pods, `hit` has their UIDs and their workloads, such as "Deployment shop/web". Findings then count
    only on those workloads and their callers, with their pods, Services and PodDisruptionBudgets. On the workloads that
    others have `changed`, only findings about a status count.
    """
    relevant = _without_changes(_within_blast_radius(before, after, hit), changed)
    waited = f"{waited_s:.1f} s after the fault"
    if new := new_findings(before, relevant):
        return checked(CHECK_NAME, False, f"new findings {waited}: {join_truncated(new, MAX_FINDINGS_SHOWN, '; ')}")
    uncertainties = possibly_older_findings(before, relevant)
    forbidden = []  # kinds that this account may not list, before and after the fault
    for kind, reason in sorted(after.unread.items()):
        if is_list_forbidden(reason) and is_list_forbidden(before.unread.get(kind, "")):
            forbidden.append(kind)
        else:
            uncertainties.append(f"{kind} could not be read: {reason}")
    if uncertainties:
        return checked(CHECK_NAME, None, join_truncated(uncertainties, MAX_FINDINGS_SHOWN, "; "))
    message = f"{after.evaluated} controls found nothing new {waited}"
    if elsewhere := new_findings(before, after):
        message += f", except what it did not cause: {join_truncated(elsewhere, MAX_FINDINGS_SHOWN, '; ')}"
    if after.unknown:
        unknown = join_truncated(sorted(after.unknown), MAX_FINDINGS_SHOWN)
        message += f"; {len(after.unknown)} could not be evaluated before and after: {unknown}"
    if forbidden:
        message += f"; this account may not list {join_truncated(forbidden, MAX_FINDINGS_SHOWN)}"
    return checked(CHECK_NAME, True, message)
