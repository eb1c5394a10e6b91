"""Drafts the `evenkeel.yaml` that `evenkeel init` writes. Guessed settings are marked as proposed, with a reason."""

from __future__ import annotations

import glob
import json
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import groupby

import msgspec

from evenkeel.audit.proposals import (
    Proposal,
    SoftDependency,
    propose_best_effort,
    propose_single_pods,
    propose_soft_dependencies,
)
from evenkeel.base.profile import Profile, baseline
from evenkeel.base.profile.environments import DeclaredEnvironment
from evenkeel.base.profile.tiers import BEST_EFFORT, SINGLE_POD, SINGLE_POD_OUTAGE
from evenkeel.base.wording import one_line
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.sources.proposals import ReportOnlyProposal

MAX_DOUBTFUL_PROPOSALS = 10
_OWNER_KEY = re.compile(r"(.*[/._-])?(owner|team|squad|maintainer|owned-by)")
_PLAIN_NAME = re.compile(r"(?!(y|n|yes|no|on|off|true|false|null)$)[a-z][a-z0-9_-]*")
_PLAIN_SCALAR = re.compile(r"[a-z][\w.-]*/[\w./-]*\w", re.ASCII)
_INTRODUCTION = """\
# Evenkeel's policy. Unless it says otherwise, every environment gates, nothing may be
# broken now, and no single failure or maintenance may take a service down for more
# than {limit_s:g} s. Review the lines marked "proposed": they are guesses from names.
"""
_CRITICAL_EXAMPLE = """\
  # critical:
  #   match: [NAMESPACE/NAME]
  #   max_outage: 0s
  #   survive: [pod, node, zone, drain, rollout, upgrade]"""


@dataclass(frozen=True)
class Draft:
    """What is proposed for an input. `profile` is the built-in profile that the user chose, if any."""

    limit_s: float
    profile: str
    owner_label: str
    report_only: Sequence[ReportOnlyProposal]
    best_effort: Sequence[Proposal]
    single_pods: Sequence[Proposal] = ()
    soft_dependencies: Sequence[SoftDependency] = ()
    environments: Mapping[str, DeclaredEnvironment] = field(default_factory=dict)  # normalized


def active(proposals: Sequence[Proposal]) -> list[Proposal]:
    """Return the proposals against which there is no evidence. The others are written as comments."""
    return [proposal for proposal in proposals if not proposal.exposed]


def draft_policy(
    snapshots: Sequence[Snapshot], profile: Profile, report_only: Sequence[ReportOnlyProposal], chosen_profile: str
) -> Draft:
    """Return a draft of the policy, with proposals from the `snapshots` of the environments that can fail the audit.

    A workload that fits both lenient tiers is proposed only as best effort. The owner label is the most common
    workload label with a name such as `owner` or `team`.
    """
    workloads = [_workloads(snapshot) for snapshot in snapshots]
    best_effort = _agreed([propose_best_effort(state, profile) for state in snapshots], workloads)
    single_pods = _agreed([propose_single_pods(state, profile) for state in snapshots], workloads)
    single_pods = [
        proposal for proposal in single_pods if proposal.workload not in {other.workload for other in best_effort}
    ]
    keys = Counter(key for own in workloads for workload in own for key in workload.labels if _OWNER_KEY.fullmatch(key))
    owner_label = max(sorted(keys), key=keys.__getitem__, default="")
    soft = {
        (dependency.caller, dependency.service): dependency
        for state in snapshots
        for dependency in propose_soft_dependencies(state, profile)
    }
    return Draft(
        profile.recovery_budget_s,
        chosen_profile,
        owner_label,
        report_only,
        best_effort,
        single_pods,
        sorted(soft.values()),
    )


def _agreed(by_environment: Sequence[Sequence[Proposal]], workloads: Sequence[Sequence[Workload]]) -> list[Proposal]:
    """Merge the proposals of all environments into one for each workload, sorted by workload.

    A tier applies to all environments. So if any environment has the workload without an undisputed proposal for it,
    the workload may be important there. The merged proposal is then marked as `exposed`, and is written as a comment.
    """
    important: set[str] = set()
    for proposals, own in zip(by_environment, workloads, strict=True):
        important |= {"/".join(workload.key) for workload in own} - {
            proposal.workload for proposal in active(proposals)
        }
    proposed = {proposal.workload: proposal for proposals in by_environment for proposal in proposals}
    return [
        replace(proposal, exposed=proposal.exposed or name in important) for name, proposal in sorted(proposed.items())
    ]


def _workloads(snapshot: Snapshot) -> Sequence[Workload]:
    with suppress(Unreadable):
        return snapshot.derive(all_workloads)
    return ()


def render(draft: Draft) -> str:
    """Return the text of the policy."""
    sections = [
        [f"extends: {draft.profile}"] if draft.profile else [],
        [f"owner_label: {_scalar(draft.owner_label)}" if draft.owner_label else "# owner_label: team"],
        list(environment_lines(draft.environments, draft.report_only)),
        ["tiers:", _CRITICAL_EXAMPLE, *_tier_lines(draft)],
        list(_dependency_lines(draft)),
        [
            "# What failed when this file was written. Anything new or worse fails the audit.",
            f"baseline: {baseline.FILE_NAME}",
        ],
    ]
    return "\n".join(
        [_INTRODUCTION.format(limit_s=draft.limit_s), *("\n".join([*section, ""]) for section in sections if section)]
    )


def environment_lines(
    environments: Mapping[str, DeclaredEnvironment], report_only: Sequence[ReportOnlyProposal] = ()
) -> Iterator[str]:
    """Yield the lines of the policy that declare these environments, with the `report_only` ones last.

    Each environment must be normalized, so that all its sources are in `sources`. A single source is written inline.
    """
    if environments:
        yield "# Proposed from the layout. Only this is audited, so make it match what you deploy."
        yield "# Reports list the environments in this order. The baseline refers to them by name."
        yield "# A source that can't be rendered stays UNKNOWN until you replace or remove it."
        yield "environments:"
    reasons = dict(report_only)
    for name in sorted(environments, key=lambda name: name in reasons):
        keys = msgspec.to_builtins(environments[name])
        sources = keys.pop("sources")
        yield f"  {_scalar(name)}:"
        if name in reasons:
            yield f"    gate: false  # proposed: {one_line(reasons[name])}"
        if len(sources) == 1:
            keys = sources[0] | keys
        else:
            yield from ("    sources:", *(f"      - {_flow_style(source)}" for source in sources))
        yield from (f"    {key}: {_flow_style(value)}" for key, value in keys.items())


def _flow_style(value: object) -> str:
    if isinstance(value, dict):
        return f"{{{', '.join(f'{key}: {_flow_style(item)}' for key, item in value.items())}}}"
    if isinstance(value, list | tuple):
        return f"[{', '.join(map(_flow_style, value))}]"
    return _scalar(value) if isinstance(value, str) else json.dumps(value)


def _tier_lines(draft: Draft) -> Iterator[str]:
    if draft.single_pods:
        yield f"  {SINGLE_POD}:  # they may wait until Kubernetes has replaced their pod"
        yield f"    max_outage: {SINGLE_POD_OUTAGE}"
        yield from _match_lines(draft.single_pods)
    yield f"  {BEST_EFFORT}:  # their outages are shown, but have no limit"
    yield from _match_lines(draft.best_effort)


def _match_lines(proposals: Sequence[Proposal]) -> Iterator[str]:
    yield "    match:" if active(proposals) else "    match: []"
    for proposal in active(proposals):
        yield f"      - {_scalar(glob.escape(proposal.workload))}  # proposed: {one_line(proposal.reason)}"
    doubtful = [proposal for proposal in proposals if proposal.exposed]
    if doubtful:
        yield "      # Left out, because clients or other services may need them:"
    for proposal in doubtful[:MAX_DOUBTFUL_PROPOSALS]:
        yield f"      # - {_scalar(glob.escape(proposal.workload))}  # {one_line(proposal.reason)}"
    if omitted := doubtful[MAX_DOUBTFUL_PROPOSALS:]:
        yield f"      # and {len(omitted):,} more"


def _dependency_lines(draft: Draft) -> Iterator[str]:
    if draft.soft_dependencies:
        yield "dependencies:  # soft: the caller keeps serving without it"
    for caller, proposals in groupby(draft.soft_dependencies, key=lambda dependency: dependency.caller):
        yield f"  {_scalar(caller)}:"
        yield from (
            f"    {_scalar(dependency.service)}: soft  # proposed: {one_line(dependency.reason)}"
            for dependency in proposals
        )


def _scalar(text: str) -> str:
    """Return `text` as YAML on one line. Names come from the input, which may be hostile."""
    return text if _PLAIN_SCALAR.fullmatch(text) or _PLAIN_NAME.fullmatch(text) else json.dumps(text)
