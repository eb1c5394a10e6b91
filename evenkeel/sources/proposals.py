"""Proposes which environments of a repository need not gate. Only the policy that the user accepts decides that.

An environment gates if its failures fail the audit. Otherwise it is report-only.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from evenkeel.sources.directory_names import is_production
from evenkeel.sources.model import Environment


class ReportOnlyProposal(NamedTuple):
    """An environment that is probably not production, and a reason such as "it is below examples/"."""

    name: str
    reason: str


def propose_report_only(environments: Sequence[Environment]) -> list[ReportOnlyProposal]:
    """Return the environments that seem to matter less than others of the repository, in their order.

    Those that seem to matter most are never among them, so at least one is left to gate. Neither is one that has
    production in its name or in the path of one of its sources.
    """
    best = min((environment.guess.purpose for environment in environments), default=None)
    return [
        ReportOnlyProposal(environment.name, environment.guess.reason)
        for environment in environments
        if environment.guess.purpose is not best
        and not any(map(is_production, (environment.name, *environment.source_paths)))
    ]


def leaving_a_service(
    proposals: Sequence[ReportOnlyProposal], evaluated_names: Collection[str]
) -> list[ReportOnlyProposal]:
    """Return the proposals that can be accepted while an environment with an evaluated service still gates.

    `evaluated_names` are the environments that have such a service. If all of them are proposed, none of them is kept.
    """
    if set(evaluated_names) - {proposal.name for proposal in proposals}:
        return list(proposals)
    return [proposal for proposal in proposals if proposal.name not in evaluated_names]
