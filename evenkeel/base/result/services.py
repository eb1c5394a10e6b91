"""Records for each service whether a run tested it under a fault, only reached it, or did not reach it."""

from __future__ import annotations

from collections.abc import Iterable
from enum import StrEnum
from typing import Annotated, Any

from msgspec import Meta, Struct
from msgspec.structs import replace

from evenkeel.base.result.base_types import Verdict


class Evidence(StrEnum):
    """What the measured requests show about a service, the most first."""

    TESTED = "tested"
    REACHABLE = "reachable"
    NOT_REACHED = "not-reached"


class ServiceResult(Struct, kw_only=True, frozen=True):
    """Whether a request that a service really serves was measured during a fault."""

    name: Annotated[str, Meta(examples=["shop/cart"])]
    evidence: Evidence
    detail: Annotated[str, Meta(description="the requests and responses", examples=["GET /: status 302"])] = ""
    user_facing: Annotated[bool, Meta(description="false: only other services are known to call it")] = True
    accepted: Annotated[bool, Meta(description="true: `accept_untested` in the policy matches it")] = False
    suggested_policy: Annotated[dict[str, Any], Meta(description="the keys of a policy that would test it")] = {}

    @property
    def verdict(self) -> Verdict:
        """The verdict on the claim that it was tested. With `unknown`, the run can't pass."""
        if self.evidence is Evidence.TESTED:
            return Verdict.PASS
        if self.accepted:
            return Verdict.WAIVED
        return Verdict.UNKNOWN if self.user_facing else Verdict.ADVICE


def best_by_name(results: Iterable[ServiceResult]) -> list[ServiceResult]:
    """Return each service's result with the most evidence, by name. It is user-facing if any of its results is."""
    best: dict[str, ServiceResult] = {}
    for result in sorted(results, key=lambda result: (result.name, list(Evidence).index(result.evidence))):
        first = best.get(result.name, result)
        best[result.name] = replace(first, user_facing=first.user_facing or result.user_facing)
    return list(best.values())


def missing(results: Iterable[ServiceResult]) -> list[ServiceResult]:
    """Return the untested services that keep a run from passing."""
    return [result for result in results if result.verdict is Verdict.UNKNOWN]
