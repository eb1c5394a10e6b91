"""The definition of a situation: a change to the lab and its expected effect on an audit."""

from __future__ import annotations

from dataclasses import dataclass

from tests.lab.situations.auditor import Changes
from tests.lab.situations.mutations import Mutation


@dataclass(frozen=True)
class Situation:
    """A misconfiguration, the exact changes it causes in an audit, and why.

    `within_s` is how long the cluster may take to show it. `evidence` is set if API objects alone don't show it.
    """

    name: str
    mutation: Mutation
    expected: Changes
    why: str
    within_s: float = 30
    evidence: bool = False
