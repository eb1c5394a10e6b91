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
    """Builds the cells of the services in one tier.

    In its methods, `objective` is the service's key under `budgets` in the policy, such as `app`, `dns`, or the name of
    a product that elects a leader. `ok_cell` is the scenario's cell without an outage, which carries the limit and is
    cached, so that the rows share it. An estimate or cell with a `chain` is inherited from a dependency. An estimate's
    `system` names the product whose leader election causes the outage.
    """

    def __init__(self, snapshot: Snapshot, profile: Profile, tier: str, owners: Mapping[str, str]) -> None:
        """`owners` maps the reference of each workload to the team that owns it."""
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
        """Return the cell for the worst of the estimates. `by_target` has the estimate for each node or zone.

        The cell is unknown instead of `ok` if an object in `namespace` that could change the outcome was not decoded.
        If a dependency is worse than the service itself, the service's own causes are listed after the dependency's.
        """
        ok_cell = self._ok_cell(scenario, objective)
        worst = self._worst(estimates, ok_cell, objective) if estimates else NO_IMPACT
        if worst.effect is Effect.OK:
            problem = self._unread(scenario, namespace)
            return self.unknown(scenario, objective, Reason(ReasonCode.UNREADABLE, problem)) if problem else ok_cell
        # An estimate with a `chain` of services is inherited from a dependency.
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
            by_target={name: _target_impact(estimate) for name, estimate in by_target.items()} if by_target else None,
        )

    def with_doubt(self, cell: Cell, objective: str, doubt: Estimate, by_target: Mapping[str, Estimate]) -> Cell:
        """Return the cell combined with `doubt`, a `possible` outage due to behavior that no manifest shows.

        The doubt replaces an `ok` result or a shorter partial outage, both in the cell and for each node or zone in
        `by_target`. It never turns a cell that exceeds its limit into one that does not. If the cell shows the outage
        of a dependency, a race in the service's own termination is added as a further cause.
        """
        impact_by_target = dict(cell.by_target or {})
        for name, target_doubt in by_target.items():
            if name not in impact_by_target or _is_milder(impact_by_target[name], target_doubt):
                impact_by_target[name] = _target_impact(target_doubt)
        if _is_milder(cell, doubt):
            doubt_cell = self.worst_of(cell.scenario, objective, "", [doubt])
            if doubt_cell.exceeds_limit or not cell.exceeds_limit:
                other_causes = [cause for cause in cell.causes if cause not in doubt_cell.causes]
                causes = [*doubt_cell.causes, *other_causes]
                return replace(doubt_cell, causes=causes, by_target=impact_by_target or None)
        if cell.chain and (races := [cause for cause in doubt.causes if cause.code in TERMINATION_RACES]):
            cell = replace(cell, causes=[*cell.causes, *(cause for cause in races if cause not in cell.causes)])
        return replace(cell, by_target=impact_by_target) if cell.by_target else cell

    def _worst(self, estimates: Sequence[Estimate], ok_cell: Cell, objective: str) -> Estimate:
        """Return the estimate that the cell shows.

        The choice uses the limit that applies without a tier, so that it is normally the same in every tier. If the
        chosen estimate is within this tier's limit while others exceed it, the worst of those others is returned.
        """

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
        """Return whether the limit is exceeded only by leader elections that take their product's default time.

        Such a cell gets no limit. The result is false if the policy sets a limit of its own that could apply.
        """
        elections = [estimate for estimate in estimates if estimate.system]  # `system` is a product with a leader
        if self._tier.max_outage is not None or not elections:
            return False
        objectives = [(fault_of(ok_cell.scenario), objective)]
        objectives += [(fault, election.system) for fault in LEADER_FAULTS.values() for election in elections]
        policy_sets_limit = not all(self._profile.budget_by_default(fault, target) for fault, target in objectives)
        if policy_sets_limit:
            return False
        limits = ((estimate, self._limit_s(estimate, ok_cell, objective)) for estimate in estimates)
        too_long = [estimate for estimate, limit_s in limits if limit_s is not None and estimate.duration_s > limit_s]
        return bool(too_long) and all(
            estimate.system in ELECTIONS and estimate.duration_s <= ELECTIONS[estimate.system].default_timeout_s
            for estimate in too_long
        )

    def _limit_s(self, estimate: Estimate, ok_cell: Cell, objective: str) -> float | None:
        """Return the longest outage in seconds that is allowed for the estimate, or None if there is no limit.

        This is the limit in `ok_cell`, with the exceptions below. They don't apply to an outage without an end, or in a
        tier that sets `max_outage`.
        """
        limit_s = ok_cell.allowed_s
        if limit_s is None or isinf(estimate.duration_s) or self._tier.max_outage is not None:
            return limit_s
        stops_too_early = bool(estimate.causes) and estimate.causes[0].code in _EARLY_STOPS
        if estimate.effect is Effect.PART and not self._snapshot.live and not stops_too_early:
            return None  # how soon a dead pod stops getting requests is not up to a manifest
        if estimate.chain and estimate.system:  # a failover that the policy accepts is also accepted for its callers
            limit_s = max(limit_s, self._ok_cell(ok_cell.scenario, estimate.system).allowed_s or 0)
        # `budget_by_default` is empty if the policy sets this limit under `budgets`.
        is_default_limit = bool(self._profile.budget_by_default(fault_of(ok_cell.scenario), objective))
        if is_default_limit and estimate.assumes_startup and not estimate.possible and estimate.duration_s <= limit_s:
            # Every rollout causes this outage, and only an assumed startup time keeps it within the limit. Allow none.
            return 0
        if _is_beyond_manifests(estimate) and is_default_limit and estimate.duration_s > limit_s:
            return None  # no change to a workload could meet the limit, and the policy did not ask for it
        return limit_s

    def _new_ok_cell(self, scenario: Scenario, objective: str) -> Cell:
        """Return an `ok` cell with the scenario's limit, and with the id of the fault that tests it if there is one."""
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
        # Few kinds matter here if a dump omits them: the simulation infers missing workloads from their pods, and
        # reports by itself when a result depends on admission.
        kinds_not_dumped = {"Service", "PodDisruptionBudget"} if evicts else {"Service"}
        for problem in self._snapshot.problems:
            # An unreadable part of a dump may hold objects of any kind. In manifests, an unreadable part of unknown
            # kind gets a row of its own instead.
            is_relevant = problem.kind or self._snapshot.source == "dump"
            if is_relevant and could_hold(problem, kinds_not_dumped if problem.not_dumped else kinds, [namespace]):
                return redact.text(str(problem))
        if evicts and not self._snapshot.live:
            for gap in self._snapshot.gaps:
                if gap.kinds and could_hold(gap, ["PodDisruptionBudget"], [namespace]):
                    return f"{gap.name}: {gap.reason}"
        return ""


def _is_milder(impact: Cell | TargetImpact, doubt: Estimate) -> bool:
    """Return whether the possible outage `doubt` should replace `impact`, which is `ok` or a shorter partial outage.

    If `doubt` is a termination race, in which a deleted pod stops while it still gets requests, it replaces only `ok`.
    """
    if impact.effect is not Effect.PART or doubt.causes[0].code in TERMINATION_RACES:
        return impact.effect is Effect.OK
    return impact.seconds is not None and impact.seconds < doubt.duration_s


def _is_beyond_manifests(estimate: Estimate) -> bool:
    """Return whether no change to a workload can avoid the impact.

    That is so if its root cause has no remedy, or if some requests fail only until Kubernetes notices a failed node.
    """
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
