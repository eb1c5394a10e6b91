"""Turns estimates into the cells of the failure matrix, with the limits that the policy sets."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from math import isinf

from msgspec.structs import replace

from evenkeel.base.confidentiality import redact
from evenkeel.base.profile import Profile
from evenkeel.base.result.cause_codes import TERMINATION_RACES, CauseCode
from evenkeel.base.result.matrix import LEADER_FAULTS, Cause, Cell, Effect, Scenario, TargetImpact
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.unread import could_hold
from evenkeel.model.impact.columns import SCENARIOS
from evenkeel.model.impact.estimate import NO_IMPACT, Estimate, worst_estimate
from evenkeel.model.impact.outage_limit import ServiceClass, allowed_outage, fault_of
from evenkeel.model.software.catalogue import ELECTIONS

_KINDS_OF_ALL_SCENARIOS = frozenset(
    {
        *("Pod", "Node", "PersistentVolume", "PersistentVolumeClaim", "PriorityClass", "ResourceQuota"),
        *("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration", "HorizontalPodAutoscaler"),
    }
)
_KINDS_OF_EVICTIONS = frozenset({"PodDisruptionBudget", "Deployment", "StatefulSet", "ReplicaSet"})
_EARLY_STOPS = frozenset({CauseCode.PROXY_EXITS_FIRST, CauseCode.STOPS_BEFORE_DEREGISTRATION})
"""The causes of partial outages whose length a manifest decides."""


class CellBuilder:
    """Builds the cells of the services in one tier. All their rows share the `ok` cells."""

    def __init__(self, snapshot: Snapshot, profile: Profile, tier: str, owners: Mapping[str, str]) -> None:
        """`owners` has the team that owns a workload, by the workload's reference."""
        self._snapshot = snapshot
        self._profile = profile
        self._tier_name = tier
        self._tier = profile.tier(tier)
        self._owners = owners
        self._allowed_s = cache(self._find_allowed_s)
        self._ok_cell = cache(self._new_ok_cell)
        self._unread = cache(self._find_unread)

    def unknown(self, scenario: Scenario, objective: str, reason: Reason) -> Cell:
        """Return a cell that could not be estimated. `objective` selects the recovery objectives in the policy."""
        return replace(
            self._ok_cell(scenario, objective), effect=Effect.UNKNOWN, reason=reason.text, reason_code=reason.code
        )

    def worst_of(
        self,
        scenario: Scenario,
        objective: str,
        namespace: str,
        estimates: Sequence[Estimate],
        by_target: Mapping[str, Estimate] | None = None,
    ) -> Cell:
        """Return the cell for the worst of the estimates.

        It is not `ok` if an object in `namespace` that could change the outcome was not decoded. If a dependency is
        worse than the service itself, the service's own causes are listed after it.
        """
        ok_cell = self._ok_cell(scenario, objective)
        worst = self._worst(estimates, ok_cell, objective) if estimates else NO_IMPACT
        if worst.effect is Effect.OK:
            problem = self._unread(scenario, namespace)
            return self.unknown(scenario, objective, Reason(ReasonCode.UNREADABLE, problem)) if problem else ok_cell
        own = worst_estimate(estimate for estimate in estimates if not estimate.chain) if worst.chain else NO_IMPACT
        impact = _target_impact(worst)
        causes = [*worst.causes, *(cause for cause in own.causes if cause not in worst.causes)]
        is_accepted = self._only_default_elections(estimates, ok_cell, objective)
        return replace(
            ok_cell,
            effect=impact.effect,
            possible=impact.possible,
            seconds=impact.seconds,
            share=impact.share,
            worst_case_target=worst.target,
            allowed_s=None if is_accepted else self._limit_s(worst, ok_cell, objective),
            causes=[self._with_owner(cause) for cause in causes],
            reason=worst.reason.text if worst.reason else "",
            reason_code=worst.reason.code if worst.reason else ReasonCode.NONE,
            chain=list(worst.chain),
            blocked=worst.blocked,
            by_target={name: _target_impact(each) for name, each in by_target.items()} if by_target else None,
        )

    def with_doubt(self, cell: Cell, objective: str, doubt: Estimate, by_target: Mapping[str, Estimate]) -> Cell:
        """Return the cell with a `possible` partial outage that is due to behavior which no manifest shows.

        The doubt replaces `ok` and a shorter partial outage, in the cell and for each target. It hides nothing else.
        After the outage of a dependency, a race in the service's own termination is listed as a further cause.
        """
        targets = dict(cell.by_target or {})
        for name, each in by_target.items():
            if name not in targets or _is_milder(targets[name], each):
                targets[name] = _target_impact(each)
        if _is_milder(cell, doubt):
            doubted = self.worst_of(cell.scenario, objective, "", [doubt])
            if doubted.exceeds_limit or not cell.exceeds_limit:
                kept = [cause for cause in cell.causes if cause not in doubted.causes]
                return replace(doubted, causes=[*doubted.causes, *kept], by_target=targets or None)
        if cell.chain and (races := [cause for cause in doubt.causes if cause.code in TERMINATION_RACES]):
            cell = replace(cell, causes=[*cell.causes, *(cause for cause in races if cause not in cell.causes)])
        return replace(cell, by_target=targets) if cell.by_target else cell

    def _worst(self, estimates: Sequence[Estimate], ok_cell: Cell, objective: str) -> Estimate:
        """Return the same worst case in every tier, unless it is within its limit and would hide one that is not."""

        def exceeds_limit(estimate: Estimate) -> bool:
            if estimate.effect in (Effect.OK, Effect.UNKNOWN):
                return False
            limit_s = self._limit_s(estimate, ok_cell, objective)
            return limit_s is not None and estimate.duration_s > limit_s

        default_s = self._allowed_s(ok_cell.scenario, objective, tier="")
        worst = worst_estimate(estimates, default_s)
        if worst.effect is Effect.OK or exceeds_limit(worst):
            return worst
        return worst_estimate(list(filter(exceeds_limit, estimates)) or [worst], default_s)

    def _with_owner(self, cause: Cause) -> Cause:
        return replace(cause, owner=self._owners[cause.object]) if cause.object in self._owners else cause

    def _only_default_elections(self, estimates: Sequence[Estimate], ok_cell: Cell, objective: str) -> bool:
        """Return whether a default limit is exceeded only by elections that take their product's default time."""
        elections = [each for each in estimates if each.system]
        if self._tier.max_outage is not None or not elections:
            return False
        objectives = [(fault_of(ok_cell.scenario), objective)]
        objectives += [(fault, each.system) for fault in LEADER_FAULTS.values() for each in elections]
        if not all(self._profile.budget_by_default(fault, target) for fault, target in objectives):
            return False
        limits = ((each, self._limit_s(each, ok_cell, objective)) for each in estimates)
        too_long = [each for each, limit_s in limits if limit_s is not None and each.duration_s > limit_s]
        return bool(too_long) and all(
            each.system in ELECTIONS and each.duration_s <= ELECTIONS[each.system].default_timeout_s
            for each in too_long
        )

    def _limit_s(self, estimate: Estimate, ok_cell: Cell, objective: str) -> float | None:
        """Return the limit for the estimate, or None if it has none."""
        limit_s = ok_cell.allowed_s
        if limit_s is None or isinf(estimate.duration_s) or self._tier.max_outage is not None:
            return limit_s
        stops_too_early = any(cause.code in _EARLY_STOPS for cause in estimate.causes[:1])
        if estimate.effect is Effect.PART and not self._snapshot.live and not stops_too_early:
            return None  # how soon a dead pod stops getting requests is not up to a manifest
        if estimate.chain and estimate.system:  # a failover that the policy accepts is also accepted for its callers
            limit_s = max(limit_s, self._ok_cell(ok_cell.scenario, estimate.system).allowed_s or 0)
        is_default = bool(self._profile.budget_by_default(fault_of(ok_cell.scenario), objective))
        if is_default and estimate.assumes_startup and not estimate.possible and estimate.duration_s <= limit_s:
            return 0  # only the assumption would keep a certain outage in every rollout within the limit
        return None if _is_beyond_manifests(estimate) and is_default and estimate.duration_s > limit_s else limit_s

    def _new_ok_cell(self, scenario: Scenario, objective: str) -> Cell:
        fault = fault_of(scenario)
        allowed_s = self._allowed_s(scenario, objective, self._tier_name)
        is_untested = scenario in SCENARIOS and not SCENARIOS[scenario].fault
        return Cell(scenario=scenario, fault="" if is_untested else fault, effect=Effect.OK, allowed_s=allowed_s)

    def _find_allowed_s(self, scenario: Scenario, objective: str, tier: str) -> float | None:
        service = ServiceClass(tier, system=objective) if objective in ELECTIONS else ServiceClass(tier, objective)
        return allowed_outage(self._profile, scenario, service).seconds

    def _find_unread(self, scenario: Scenario, namespace: str) -> str:
        """Return the unread input that could change an `ok` cell, or an empty string if there is none."""
        evicts = scenario in SCENARIOS and SCENARIOS[scenario].evicts
        kinds = _KINDS_OF_ALL_SCENARIOS | _KINDS_OF_EVICTIONS if evicts else _KINDS_OF_ALL_SCENARIOS
        # The simulation infers the workloads that a dump lacks, and knows when admission matters.
        kinds_not_dumped = {"Service", "PodDisruptionBudget"} if evicts else {"Service"}
        for problem in self._snapshot.problems:
            # A broken part of a dump may hold any kind. One of manifests has a row of its own, like a gap.
            is_relevant = problem.kind or self._snapshot.source == "dump"
            if is_relevant and could_hold(problem, kinds_not_dumped if problem.not_dumped else kinds, [namespace]):
                return redact.text(str(problem))
        for gap in self._snapshot.gaps if evicts and not self._snapshot.live else ():
            if gap.kinds and could_hold(gap, ["PodDisruptionBudget"], [namespace]):
                return f"{gap.name}: {gap.reason}"
        return ""


def _is_milder(impact: Cell | TargetImpact, doubt: Estimate) -> bool:
    if impact.effect is not Effect.PART or doubt.causes[0].code in TERMINATION_RACES:
        return impact.effect is Effect.OK
    return impact.seconds is not None and impact.seconds < doubt.duration_s


def _is_beyond_manifests(estimate: Estimate) -> bool:
    """Return whether no workload can avoid the impact: it has no remedy, or Kubernetes has yet to notice a failure."""
    if not estimate.causes:
        return False
    cause = estimate.causes[0]
    return not cause.remedy or (estimate.effect is Effect.PART and cause.code is CauseCode.SLOW_NODE_FAILURE_DETECTION)


def _target_impact(estimate: Estimate) -> TargetImpact:
    recovers = estimate.effect in (Effect.PART, Effect.OUT) and not isinf(estimate.duration_s)
    return TargetImpact(
        effect=estimate.effect,
        possible=estimate.possible,
        seconds=round(estimate.duration_s, 1) if recovers else None,
        share=round(estimate.failed_fraction, 3) if estimate.effect is Effect.PART else None,
    )
