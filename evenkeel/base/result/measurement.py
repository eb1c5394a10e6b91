"""Compares the cells of the failure matrix with measurements, and replaces estimates by them.

As a string, a target is what a fault hits, such as "Node a". A cell has a
`chain` if its outage is due to a dependency, which is the chain's last entry. `experiment.hit` lists the workloads and
Services whose pods the fault hit. A `blocked` cell is a drain or rollout that never ends while the service still works.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from math import sqrt

from msgspec import structs

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.impact import (
    DURATION_TOLERANCE_S,
    SHARE_TOLERANCE,
    Impact,
    estimated_impact,
    measure_impact,
    request_rate,
    worse_aspect,
)
from evenkeel.base.result.matrix import (
    LEADER_FAULTS,
    RELATED_FAULTS,
    Basis,
    Cause,
    Cell,
    Effect,
    Matrix,
    Measured,
    Row,
    Scenario,
    TargetImpact,
)
from evenkeel.base.result.model import Experiment, RequestResult, Verdict

STANDARD_ERRORS = 3.0  # a share that is further from its estimate is not chance
MIN_EXPECTED_FAILURES = 10  # fewer may all miss the failed pods by chance
TOO_FEW_REQUESTS = "too few requests were sent to tell; raise the `rate` of the probe"
TRAFFIC_KIND = "traffic"  # of the targets of journeys and locustfiles
LOAD_CHECK = "load-offered"
"""The check that passes if a workload had the load of its estimated overload during an experiment."""
LOAD_NOT_OFFERED = "the estimate is for a higher load than this fault had; offer it with `prove --locustfile`"
NOT_PREDICTED = "failed requests in an experiment, for a reason that the estimate did not predict"
_MILD_VARIANTS = {("F-01", "delete"), ("F-26", "bad"), ("F-26", "rollback"), ("F-60", "one"), ("F-62", "one")}
"""The variants that are less than their scenario: graceful deletions, and rollouts that replace no pod."""


class Agreement(StrEnum):
    """The outcome of comparing a measurement with its estimate."""

    CONFIRMED = "as estimated"
    REFUTED = "refuted"
    INCONCLUSIVE = "inconclusive"


@dataclass(frozen=True)
class Measurement:
    """The measurement of one cell."""

    impact: Impact
    agreement: Agreement
    reason: str  # why the estimate is not confirmed
    probes: Sequence[str]  # what was sent
    functional: bool  # False if the probes only show that the service is reachable
    experiment_number: int  # its position in the report, from 1
    target: str  # what the fault hit, such as "Node a"
    estimate: Cell  # the estimate for that target
    over_limit: bool  # whether the impact exceeds the cell's limit by more than its error bar
    representative: bool  # False if the scenario may do more harm to this target than the experiment has shown
    has_other_cause: bool = False  # the fault spared the dependency to which the estimate is due

    @property
    def refuted(self) -> bool:
        """Whether the measurement contradicts the estimate."""
        return self.agreement is Agreement.REFUTED


def with_measurements(matrix: Matrix, experiments: Sequence[Experiment]) -> Matrix:
    """Return the matrix with `measured_cell` applied to every cell."""
    if not experiments:
        return matrix
    rows = [
        structs.replace(row, cells=[measured_cell(row, cell, experiments) for cell in row.cells]) for row in matrix.rows
    ]
    return structs.replace(matrix, rows=rows)


def measured_cell(row: Row, cell: Cell, experiments: Sequence[Experiment], *, current: bool = False) -> Cell:
    """Return the cell's worst measurement in `experiments`, or its estimate if the measurement is not conclusive.

    A measurement that is worse than the estimate always replaces it, even if the experiment is in doubt.

    Any other measurement could hide a worse case, because a fault hits one target, whereas a cell describes the worst
    case over all targets. The estimate therefore stays if it is worse for another node or zone, or if the experiment
    may have missed the worst case. Set `current` if the estimate was made right before the last experiment. Otherwise,
    earlier faults may have moved pods since the estimate was made.
    """
    estimate = cell.estimate
    measurement = worst_measurement(row, estimate, experiments)
    if measurement is None:
        return estimate
    if not _shows_more_harm(measurement, estimate):
        *earlier, experiment = experiments[: measurement.experiment_number]
        pods_moved = not current and any(previous.injected for previous in earlier)
        starved = experiment.starvation and experiment.verdict is Verdict.UNKNOWN
        if starved or _could_hide_worse_case(estimate, measurement, pods_moved=pods_moved):
            return estimate
    return _replaced(row, estimate, measurement)


def at_least_as_measured(row: Row, cell: Cell, experiments: Sequence[Experiment]) -> Cell:
    """Return `cell`, or the worst measurement in its place if that is worse."""
    measurement = worst_measurement(row, cell, experiments)
    if measurement is None or not _shows_more_harm(measurement, cell):
        return cell
    return _replaced(row, cell.estimate, measurement)


def _shows_more_harm(measurement: Measurement, cell: Cell) -> bool:
    """Return whether the measurement is worse than the cell: by its limit, its state, or the requests that failed."""
    measured = measurement.impact
    if measured.effect is Effect.OK:
        return False
    if cell.effect is Effect.UNKNOWN or cell.blocked:  # these may be worse than any measurement within the limit
        return measurement.over_limit
    if cell.exceeds_limit != measurement.over_limit:
        return measurement.over_limit
    claimed = estimated_impact(cell)
    if claimed.effect is Effect.OK or measured.severity > claimed.severity:
        return True
    return measured.seconds * measured.share > claimed.seconds * claimed.share


def _replaced(row: Row, estimate: Cell, measurement: Measurement) -> Cell:
    """Return the cell with the measured impact in place of the estimated one, which is kept in its `measured` field.

    The estimate's causes, and its chain of failing dependencies, are kept only if they explain the measured harm. Harm
    that they do not explain gets a cause that says that it was not predicted.
    """
    impact = measurement.impact
    is_ok = impact.effect is Effect.OK
    explained = not is_ok and measurement.estimate.effect is not Effect.OK and not measurement.has_other_cause
    causes = estimate.causes if explained else []
    if not causes and not is_ok:
        subject = row.workloads[0] if row.workloads else row.name
        causes = [Cause(object=subject, what=NOT_PREDICTED, code=CauseCode.NOT_PREDICTED, owner=row.owner)]
    return structs.replace(
        estimate,
        basis=Basis.MEASURED,
        effect=impact.effect,
        seconds=None if is_ok else round(impact.seconds, 2),
        share=round(impact.share, 3) if impact.effect is Effect.PART else None,
        possible=False,
        blocked=False,
        reason="",
        dns_out=estimate.dns_out and is_ok,
        worst_case_target=measurement.target,
        causes=causes,
        chain=estimate.chain if explained else [],
        waived=estimate.waived and measurement.over_limit,
        measured=Measured(
            experiment=measurement.experiment_number - 1,
            over_limit=measurement.over_limit,
            cut_short=impact.cut_short,
            failed=impact.failed,
            estimate=estimate,
        ),
    )


def _could_hide_worse_case(estimate: Cell, measurement: Measurement, *, pods_moved: bool) -> bool:
    """Return whether any case that the measurement does not cover is estimated to be worse than it.

    A case is the failure of one particular target, such as a node. If the measurement is not representative of its
    target, or the cases are not known separately, it is compared with the whole estimate. Otherwise it is compared with
    the estimates for the other nodes or zones. `pods_moved` says that those estimates may be out of date.
    """
    if estimate.effect is Effect.UNKNOWN or estimate.blocked:  # probes do not show that a drain or rollout ends
        return not measurement.over_limit
    if not measurement.representative:
        uncovered = [estimate]
    elif not is_node_or_zone(measurement.target):  # only nodes and zones have estimates of their own
        uncovered = []
    elif pods_moved or estimate.by_target is None:  # the second worst target is not known
        uncovered = [estimate]
    else:
        # Replicas are alike, so other nodes or zones with the same estimate as the measured one count as covered. They
        # don't if the measurement refuted that estimate, or if the outage is due to a dependency.
        covered_impact = None if measurement.refuted or estimate.chain else estimate.by_target.get(measurement.target)
        others = [
            name for name, case in estimate.by_target.items() if name != measurement.target and case != covered_impact
        ]
        uncovered = [estimate_for_target(estimate, target) for target in others]
    return any(_is_worse(case, measurement) for case in uncovered)


def _is_worse(case: Cell, measurement: Measurement) -> bool:
    if case.effect is Effect.UNKNOWN:
        return not measurement.over_limit
    if case.exceeds_limit != measurement.over_limit:
        return case.exceeds_limit
    return bool(worse_aspect(estimated_impact(case), measurement.impact))


def estimate_for_target(cell: Cell, target: str) -> Cell:
    """Return the estimate for one target, such as "Node a", or the worst case if none is recorded by target."""
    estimate = cell.estimate
    if estimate.by_target is None or not is_node_or_zone(target):
        return estimate
    impact = estimate.by_target.get(target, TargetImpact(effect=Effect.OK))
    return structs.replace(
        estimate,
        effect=impact.effect,
        possible=impact.possible,
        seconds=impact.seconds,
        share=impact.share,
        blocked=estimate.blocked and impact.effect is Effect.STUCK,
        worst_case_target=target,
    )


def is_worst_case(cell: Cell, target: str) -> bool:
    """Return whether no other node or zone is estimated to be clearly worse for the service than `target`."""
    worst = cell.estimate
    if worst.by_target is None:
        return target == worst.worst_case_target or not is_node_or_zone(worst.worst_case_target)
    case = estimate_for_target(worst, target)
    if (case.effect, case.exceeds_limit) != (worst.effect, worst.exceeds_limit):
        return False
    return case.effect is Effect.UNKNOWN or not worse_aspect(estimated_impact(worst), estimated_impact(case))


def is_node_or_zone(target: str) -> bool:
    """Return whether `target` is a node or a zone. Unlike pods, these keep their names from run to run."""
    return target.startswith(("Node ", "Zone "))


def worst_measurement(row: Row, cell: Cell, experiments: Sequence[Experiment]) -> Measurement | None:
    """Return the worst measurement of `cell` among the experiments whose fault took effect, or None.

    Faults from the user's own tests are skipped, because nothing says which service their clients call. So is an
    experiment that did not pass while somebody else changed the workload (`interference`).
    """
    measurements = [
        _measure(row, cell.estimate, experiment, number)
        for number, experiment in enumerate(experiments, 1)
        if experiment.proof.proven and not experiment.test
        if not experiment.interference or experiment.verdict is Verdict.PASS
    ]
    return max(
        filter(None, measurements),
        key=lambda candidate: (candidate.over_limit, candidate.impact.severity, candidate.representative),
        default=None,
    )


def _measure(row: Row, cell: Cell, experiment: Experiment, number: int) -> Measurement | None:
    """Return what one experiment measured for a cell, and whether that agrees with the estimate.

    The `targets` are the endpoints that were probed, whereas `hit` is what the fault was injected into. The targets
    that measure exactly this cell are used. If there are none, those that show harm in a related fault are used.
    `number` is the experiment's position in the report.

    The result is None if the experiment says nothing about the cell: no target fits, or no harm was seen but the
    measurement is incomplete, or the fault spared the service and did not test an estimated outage.
    """
    direct = [request for request in experiment.targets if _measures_cell(experiment, request, row, cell)]
    request_results = direct or [
        request for request in experiment.targets if _shows_harm(experiment, request, row, cell)
    ]
    if not request_results:
        return None
    # The user's own clients count only if the probes saw no harm, because probes measure it more precisely.
    if _worst_impact(request_results, experiment).effect is Effect.OK:
        request_results = [*request_results, *_failed_journeys(experiment, row)]
    worst = _worst_impact(request_results, experiment)
    incomplete_reason = _incomplete_reason(experiment, request_results)
    if incomplete_reason and worst.effect is Effect.OK:
        return None
    hit = experiment.target.partition(" (")[0]
    # For a disruption that was observed instead of injected, use the worst case: a drain may have moved pods to
    # a node that had none when the estimate was made.
    estimate = estimate_for_target(cell, hit) if experiment.observed is None else cell
    unhurt_bystander = worst.effect is Effect.OK and _stood_by(row, cell, experiment)
    if unhurt_bystander and (estimate.effect in (Effect.OK, Effect.UNKNOWN) or _missed_cause(row, cell, experiment)):
        return None
    functional = any(request.functional or request.kind != "app" for request in request_results)
    by_user = any(
        (request.functional and not request.by_default) or request.kind != "app" for request in request_results
    )
    doubt = _missed_case_reason(row, estimate, experiment, hit, by_user=by_user)
    if not direct:
        doubt = doubt or "the fault is only one case of this scenario"
    agreement, reason = _compare(
        estimate, worst, experiment, incomplete_reason, doubt or _too_rare_reason(estimate, request_results)
    )
    return Measurement(
        impact=worst,
        agreement=agreement,
        reason=reason,
        probes=list(dict.fromkeys(request.probe for request in request_results if request.probe)),
        functional=functional,
        experiment_number=number,
        target=hit,
        estimate=estimate,
        over_limit=_is_over_limit(worst, request_results, cell.allowed_s),
        representative=not incomplete_reason and not doubt and not unhurt_bystander,
        has_other_cause=bool(cell.chain and experiment.hit) and _missed_cause(row, cell, experiment),
    )


def _failed_journeys(experiment: Experiment, row: Row) -> list[RequestResult]:
    """Return the user's own clients that had failures, and that are attributed to the service of `row`."""
    attributed = (
        request for request in experiment.targets if (request.kind, request.service) == (TRAFFIC_KIND, row.name)
    )
    return [request for request in attributed if request.failed]


def _stood_by(row: Row, cell: Cell, experiment: Experiment) -> bool:
    """Return whether the cell's own fault is known to have hit none of the service's pods.

    This is never so for a shared service such as DNS, or for a control-plane failure, which concerns every service.
    """
    if experiment.hit is None or row.shared or cell.scenario is Scenario.CONTROL_PLANE:
        return False
    return experiment.fault == cell.fault and set(experiment.hit).isdisjoint(row.workloads)


def _missed_cause(row: Row, cell: Cell, experiment: Experiment) -> bool:
    """Return whether a pod kill or a rollout missed the pods whose loss causes the estimated outage.

    These are the pods of the failing dependency if there is one, and otherwise the service's own.
    """
    if not cell.scenario.traits.hits_one_workload:
        return False
    return f"Service {cell.chain[-1]}" not in (experiment.hit or ()) if cell.chain else _stood_by(row, cell, experiment)


def _measures_cell(experiment: Experiment, request: RequestResult, row: Row, cell: Cell) -> bool:
    """Return whether the experiment caused the scenario of `cell`, and `target` probed the service of `row`.

    `target` is an endpoint that was probed. The experiment's fault must be the one that tests the cell, or the one that
    applies the same scenario to the leader of the service. A `shared` row is a service that all others need, such as
    the API. If a row `shares_workload` with other rows, only a probe of its own Service counts.
    """
    if row.shares_workload and request.service != row.name:
        return False
    if experiment.fault and experiment.fault == cell.fault and request.kind == row.probed_as:
        # A pod failure or a rollout hits one workload. Unless `hit` can tell, that must be the experiment's own.
        hit_unknown = row.shared or experiment.hit is None
        if cell.scenario.traits.hits_one_workload and hit_unknown and experiment.application not in row.workloads:
            return False
        return row.shared or (request.application or experiment.application) in row.workloads
    hit_leader = experiment.fault == LEADER_FAULTS.get(cell.scenario) and request.kind != row.probed_as
    return hit_leader and request.application in row.workloads


def _shows_harm(experiment: Experiment, request: RequestResult, row: Row, cell: Cell) -> bool:
    """Return whether requests to the service of `row` failed in some case of the scenario, whichever pods it hit.

    `target` is an endpoint that was probed, and must belong to that service. A case of the scenario is the fault that
    tests the cell, a related fault, or a disruption of that kind that was observed instead of injected.
    """
    faults = (cell.fault, *RELATED_FAULTS.get(cell.scenario, ()))
    is_case = (experiment.fault and experiment.fault in faults) or cell.scenario in (experiment.observed or ())
    if not is_case or request.kind != row.probed_as:
        return False
    if row.shares_workload and request.service != row.name:
        return False
    probed_row = row.shared or (request.application or experiment.application) in row.workloads
    return probed_row and _worst_impact([request], experiment).effect is not Effect.OK


def _worst_impact(request_results: Sequence[RequestResult], experiment: Experiment) -> Impact:
    """Return the worst impact on the targets, with the total of the requests that failed because of a weakness.

    If the impact looks negligible but a target exceeded its limit, it counts as an outage of that target's length.
    """
    worst = max(
        (measure_impact(request, experiment) for request in request_results), key=lambda candidate: candidate.severity
    )
    worst = replace(worst, failed=sum(request.failed for request in request_results if request.shows_weakness))
    over_limit_s = [request.affected_s for request in request_results if request.verdict is Verdict.FAIL]
    return (
        replace(worst, effect=Effect.OUT, seconds=max(over_limit_s))
        if over_limit_s and worst.effect is Effect.OK
        else worst
    )


def _is_over_limit(impact: Impact, request_results: Sequence[RequestResult], allowed_s: float | None) -> bool:
    """Return whether the impact lasted longer than `allowed_s`.

    If every target has already passed or failed against this same limit, those verdicts are used, because they allow
    for the error of the measurement.
    """
    if allowed_s is None or impact.effect is Effect.OK:
        return False
    if all(
        request.budget_s == allowed_s and request.verdict in (Verdict.PASS, Verdict.FAIL) for request in request_results
    ):
        return any(request.verdict is Verdict.FAIL for request in request_results)
    return impact.seconds > allowed_s


def _missed_case_reason(row: Row, estimate: Cell, experiment: Experiment, hit: str, *, by_user: bool) -> str:
    """Return why the experiment may not have caused or noticed the estimated case, or an empty string.

    `hit` is what the fault was injected into, such as "Node a". `by_user` says that the probes were more than the
    default ones for an application, such as requests that the user defined. Only those are trusted to reach the
    dependencies in `estimate.chain`. An estimated overload shows only if the experiment offered enough load.
    """
    if estimate.chain and not by_user:
        return "the estimate is for requests that need another service, and the probes may not"
    if (workload := _overloaded_workload(estimate)) and not any(
        (check.name, check.subject, check.verdict) == (LOAD_CHECK, workload, Verdict.PASS)
        for check in experiment.checks
    ):
        return LOAD_NOT_OFFERED
    other_target = is_node_or_zone(estimate.worst_case_target) and hit != estimate.worst_case_target
    other_workload = estimate.scenario.traits.hits_one_workload and len(row.workloads) > 1
    mild = (experiment.fault, experiment.variant) in _MILD_VARIANTS
    # A `possible` impact may be missed by chance. A termination race (a deleted pod stops while it still gets requests)
    # is an exception, because every deletion tests it.
    by_chance = estimate.possible and not estimate.is_termination_race
    if by_chance or other_target or other_workload or _missed_cause(row, estimate, experiment) or mild:
        return "the estimate is for a worst case, which this fault may not have hit"
    return ""


def _overloaded_workload(estimate: Cell) -> str:
    """Return the workload whose overload is the cause of the estimate, or an empty string."""
    is_overload = estimate.effect is Effect.PART and estimate.causes and estimate.causes[0].code is CauseCode.OVERLOAD
    return estimate.causes[0].object if is_overload else ""


def _too_rare_reason(estimate: Cell, request_results: Sequence[RequestResult]) -> str:
    """Return a reason if the probes were too infrequent to notice the estimated partial outage; otherwise empty."""
    timelines = [request.timeline for request in request_results if request.timeline]
    if estimate.effect is not Effect.PART or not timelines:
        return ""
    rate = max(map(request_rate, timelines))
    estimated = estimated_impact(estimate)
    return TOO_FEW_REQUESTS if rate * estimated.seconds * estimated.share < MIN_EXPECTED_FAILURES else ""


def _incomplete_reason(experiment: Experiment, request_results: Sequence[RequestResult]) -> str:
    """Return why the real impact may be worse than the measured one, or an empty string."""
    if experiment.stop_reason:
        return "a stop condition ended the fault"
    if any(request.cut_short for request in request_results):
        return "requests still failed when the fault ended"
    if any(request.probe_gaps or request.verdict is Verdict.UNKNOWN for request in request_results):
        return "the probes have gaps"
    return ""


def _compare(cell: Cell, observed: Impact, experiment: Experiment, gap: str, doubt: str) -> tuple[Agreement, str]:
    """Return whether the `observed` impact confirms or refutes the estimated `cell`, and the reason if unconfirmed.

    An impact that is clearly worse refutes the estimate, unless a machine that was starved of CPU may explain it. Any
    other impact is inconclusive if there is a `gap`: a reason why the real impact may be worse than the measured one.
    An impact that is clearly better refutes the estimate too, unless there is a `doubt`: a reason why the experiment
    may have missed the estimated case. A share of failed requests within the sampling error counts as the estimated
    one.
    """
    if cell.effect is Effect.UNKNOWN:
        return Agreement.INCONCLUSIVE, "there is no estimate"
    estimated = estimated_impact(cell)
    # An overloaded service queues requests, so more of them time out than the estimated share. That agrees with it.
    if _overloaded_workload(cell) and observed.effect is not Effect.OK and observed.share > estimated.share:
        observed = replace(observed, effect=Effect.PART, share=estimated.share)
    if _share_is_within_error(observed, estimated):
        if observed.effect is Effect.OUT and observed.share > estimated.share + SHARE_TOLERANCE:
            gap = gap or TOO_FEW_REQUESTS
        observed = replace(observed, effect=Effect.PART, share=estimated.share)
    if aspect := worse_aspect(observed, estimated):
        if experiment.starvation and experiment.verdict is not Verdict.FAIL:
            return Agreement.INCONCLUSIVE, experiment.starvation
        return Agreement.REFUTED, f"the {aspect} is worse than estimated"
    if gap:
        return Agreement.INCONCLUSIVE, gap
    if cell.blocked:
        return Agreement.INCONCLUSIVE, "the service kept serving as estimated, but probes do not show what is blocked"
    aspect = worse_aspect(estimated, observed)
    # An outage of 0.9 s is called `ok` and one of 1.1 s `OUT`, but both agree with an estimate of 3 s.
    barely_ok = observed.effect is Effect.OK and observed.seconds > 0
    if not aspect or (barely_ok and estimated.seconds <= observed.seconds + DURATION_TOLERANCE_S):
        return Agreement.CONFIRMED, ""
    if doubt:
        return Agreement.INCONCLUSIVE, doubt
    # The estimate said only that requests may fail while a pod stops, so a milder result agrees with it.
    if cell.is_termination_race:
        return Agreement.CONFIRMED, ""
    return Agreement.REFUTED, f"the {aspect} is better than estimated"


def _share_is_within_error(observed: Impact, estimated: Impact) -> bool:
    """Return whether an outage may be the estimated partial one, given the sampling error of a binomial share."""
    if estimated.effect is not Effect.PART or not observed.requests:
        return False
    standard_error = sqrt(estimated.share * (1 - estimated.share) / observed.requests)
    return abs(observed.share - estimated.share) <= max(SHARE_TOLERANCE, STANDARD_ERRORS * standard_error)
