"""Judges the faults and load tests of a saved run again from their histories, without a cluster."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from math import inf
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from evenkeel.audit.waivers import today
from evenkeel.base import profile as profiles
from evenkeel.base.profile import Profile, ProfileError, tiers
from evenkeel.base.result.loads import Load
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import Run, State
from evenkeel.base.result.plan import Omission, PlanResult, Untested
from evenkeel.base.result.services import ServiceResult
from evenkeel.chaos.checks import audits
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.experiment.conclusion import disruptions
from evenkeel.chaos.experiment.conclusion.disruptions import REMAINDER, DuringSection
from evenkeel.chaos.faults.catalogue import all_faults
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.history_file import HistoryError
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.load import judge as load_judge
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.prove.judge import fault_history
from evenkeel.chaos.prove.judge.fault_history import PlanSection
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.result import PASS, UNKNOWN, Result, timestamp
from evenkeel.model.impact.outage_limit import ServiceNames

SECTIONS = PlanSection | DuringSection | LoadRecording | None


class _Limits(dict[str, float]):
    """The limits of one fault in the policy's `budgets`. Each name that a check looks up is added to `asked`."""

    def __init__(self, limits: Mapping[str, float], asked: set[str]) -> None:
        super().__init__(limits)
        self._asked = asked

    def get(self, name: str, default: Any = None) -> Any:
        self._asked.add(name)
        return super().get(name, default)


class _NewPolicy:
    """A policy by which a saved run is judged instead of its own.

    This class tracks whether each new or stricter limit has applied to any history. A limit that applies to nothing may
    have a typo, and must not look as if it had been met.
    """

    def __init__(self, file: Path) -> None:
        self._file = file
        self._added_limits: set[tuple[str, str]] = set()
        self._asked: defaultdict[str, set[str]] = defaultdict(set)
        self._added_patterns: set[str] = set()
        self._has_lower_default = False
        self._services: set[str] = set()

    def for_history(self, history: History) -> Profile:
        """Return this policy, applied to the built-in profile that the history used. Raises `ProfileError`.

        The returned policy notes each limit that a check looks up.
        """
        old = history.policy
        detected = old.extends if old.extends in profiles.built_in_names() else profiles.DEFAULT_PROFILE
        new = profiles.load(policy=self._file, detected=detected)
        # A limit counts only if it is stricter than both the run's policy and the built-in profile.
        self._added_limits |= _stricter_limits(new, old) & _stricter_limits(new, profiles.load(new.extends or ""))
        self._added_patterns |= _changed_patterns(new, old)
        self._has_lower_default |= new.recovery_budget_s < old.recovery_budget_s
        self._services |= {
            name for names in _limited_services(history) if names for name in (*names.services, *names.workloads)
        }
        return replace(new, budgets={fault: _Limits(own, self._asked[fault]) for fault, own in new.budgets.items()})

    def doubts(self) -> list[Result]:
        """Return an `unknown` result if a new or stricter limit has applied to none of the histories."""
        unused = [f"budgets.{fault}.{name}" for fault, name in self._added_limits if name not in self._asked[fault]]
        unused += [
            f"the tier of {pattern}"
            for pattern in self._added_patterns
            if not any(tiers.selects(pattern, name) for name in self._services)
        ]
        if self._has_lower_default and not self._services:
            unused.append("recovery_budget_s")
        reason = (
            f"nothing in the run is limited by {', '.join(sorted(unused))}. Check the names; "
            "limits apply neither to faults on dependencies nor to a test's own clients"
        )
        return [Result(name=self._file.name, fault="policy", verdict=UNKNOWN, reason=reason)] if unused else []


def _stricter_limits(new: Profile, old: Profile) -> set[tuple[str, str]]:
    entries = ((fault, name, limit) for fault, limits in new.budgets.items() for name, limit in limits.items())
    return {(fault, name) for fault, name, limit in entries if limit < old.budgets.get(fault, {}).get(name, inf)}


def _changed_patterns(new: Profile, old: Profile) -> set[str]:
    changed = (tier for name, tier in new.tiers.items() if tier != old.tiers.get(name) and new.tier(name).has_objective)
    return {pattern for tier in changed for pattern in tier.match}


def _limited_services(history: History) -> Iterator[ServiceNames | None]:
    match section := history.section:
        case None if history.probes.since < NEVER:
            yield from (names for services in history.limits.services.values() for names in services.values())
            yield ServiceNames([], [f"{app.namespace}/{app.name}" for app in history.applications])
        case PlanSection() if isinstance(section.fault.kind, Scenario):
            yield from (service.names for service in section.application.services.values())
        case DuringSection():
            yield from (request.names for request in section.requests)


def replay(run: Run, directory: Path, policy_file: Path | None = None) -> Run:
    """Judge the run that is saved in `directory` again, by `policy_file` or else by the run's own policy.

    The result has new experiments, load tests and weaknesses. Anything that the histories can't decide is `unknown`.
    The controls, the matrix and the summary stay as they were saved.

    Raises:
        HistoryError: A history is missing or damaged.
        ProfileError: The policy is invalid.
    """
    policy = None if policy_file is None else _NewPolicy(policy_file)
    results: list[Result] = []
    findings = Findings()
    plan = run.plan
    # All results of `prove --during` share one history. It is judged once, at the last of them, named `REMAINDER`.
    shared = {saved.history for saved in run.experiments if saved.name == REMAINDER}
    for saved in run.experiments:
        if not saved.history:
            unknown = Result(name=saved.name, fault=saved.fault, verdict=UNKNOWN, reason=_no_history(saved))
            has_nothing_to_judge = saved.injected is None and saved.verdict != PASS  # for example, it was refused
            results.append(saved if has_nothing_to_judge else unknown)
        elif saved.name == REMAINDER or saved.history not in shared:
            with _opened(saved, directory, policy) as (history, limits):
                match history.section:
                    case None:
                        results.append(_judge_block(saved, history, limits))
                    case DuringSection():
                        results += disruptions.results(disruptions.with_policy(history, limits))
                    case PlanSection():
                        step = history if policy is None else fault_history.with_policy(history, limits, today())
                        findings.add(step.section.application, step.section.fault, *fault_history.judged(step, limits))
                        findings.suspect(step.section.application, step.section.late)
                        if plan is not None:
                            plan = replace(plan, services=_accepted(plan.services, history.policy, limits))
    loads = [_judge_load(saved, directory, policy) for saved in run.loads]
    return replace(
        run,
        experiments=[*findings.experiments, *results, *(policy.doubts() if policy else ())],
        loads=loads,
        plan=None if plan is None else _plan_result(plan, findings),
    )


def run_of(file: Path) -> Run:
    history = history_file.load(file, SECTIONS)
    result = replace(history.experiment, history=file.name)
    run = Run(id=file.name, state=State.FINISHED, started=result.started or timestamp(0))
    if isinstance(history.section, LoadRecording):
        return replace(run, loads=[Load(name=result.name, started=result.started, verdict=UNKNOWN, history=file.name)])
    return replace(run, experiments=[result])


@contextmanager
def _opened(saved: Result | Load, directory: Path, policy: _NewPolicy | None) -> Iterator[tuple[History, Profile]]:
    """Yield the history of a result, and the policy by which to judge it.

    It raises `HistoryError` if the file belongs to another result, or if judging it within the `with` statement fails
    because its values are inconsistent.
    """
    path = directory / Path(saved.history or "").name
    history = history_file.load(path, SECTIONS)
    try:
        own = history.experiment.name, history.experiment.started, isinstance(history.section, LoadRecording)
        if own != (saved.name, saved.started, isinstance(saved, Load)):
            raise HistoryError(f"{path} is not the history of {saved.name} at {saved.started}; copy the run again")
        yield history, history.policy if policy is None else policy.for_history(history)
    except ProfileError:
        raise
    # Loading validates only the types in a history, so its values may still be inconsistent.
    except (LookupError, ArithmeticError, ValueError, OSError) as error:
        raise HistoryError(f"{path} contradicts itself ({error!r}); use the file as Evenkeel wrote it") from error


def _judge_block(saved: Result, history: History, policy: Profile) -> Result:
    if re.fullmatch(r"F-\d+", fault := history.experiment.fault) and fault not in all_faults():
        reason = f"this version of Evenkeel lacks the checks of {fault}"
        return Result(name=saved.name, fault=fault, verdict=UNKNOWN, reason=reason)
    # The audits ran before and after the block, so their check is in the saved result and not in the history.
    audit = next((check for check in saved.checks if check.name == audits.CHECK_NAME), None)
    result = judge(history, policy).with_facts(audit=audit).result()
    return replace(result, services=_accepted(result.services, history.policy, policy)) if saved.test else result


def _judge_load(saved: Load, directory: Path, policy: _NewPolicy | None) -> Load:
    if not saved.history:
        return Load(name=saved.name, controls=saved.controls, verdict=UNKNOWN, reason=_no_history(saved))
    with _opened(saved, directory, policy) as (history, limits):
        return load_judge.judge(history, limits)


def _accepted(services: Sequence[ServiceResult], old: Profile, new: Profile) -> list[ServiceResult]:
    if old.accept_untested == new.accept_untested:
        return list(services)
    return [replace(service, accepted=new.accepts_untested(service.name)) for service in services]


def _plan_result(saved: PlanResult, findings: Findings) -> PlanResult:
    """Return the result of the saved plan with the new `findings`.

    No new fault can be injected, so a test that would now need another fault is reported as not tested.
    """
    further = [Untested(tested.test, Omission.NOT_MEASURED, "it needs another fault") for tested in saved.tested]
    omissions = {untested.test: untested for untested in (*further, *saved.untested)}
    pending = [omissions[test] for test in findings.pending(omissions) if test in omissions]
    unmeasured = [untested for test, untested in findings.unmeasured.items() if test in omissions]
    planned = findings.plan_result([*unmeasured, *pending], saved.notes)
    return replace(planned, gaps=saved.gaps, services=saved.services, left_broken=saved.left_broken)


def _no_history(saved: Result | Load) -> str:
    return f"no saved history decides it; its verdict in the run was `{saved.verdict}`"
