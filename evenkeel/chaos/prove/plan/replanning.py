"""Keeps the plan in step with the cluster: estimates again after each fault, and avoids what would be refused."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Iterable, Sequence
from functools import partial

from evenkeel.base.result.plan import Omission, PlannedTest, Tested
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.allowance import Allowance
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.prove.plan import durations, experiments, lanes
from evenkeel.chaos.prove.plan.model import Aim, Application, FaultKind, Lane, Plan, PlannedFault, hits_nodes
from evenkeel.chaos.prove.plan.planner import Constraints, make_plan
from evenkeel.chaos.prove.plan.urgency import current_results
from evenkeel.kube.node_list import NodeList
from evenkeel.kube.rest import RestError

NODES = ""  # stands for the nodes in a set of service names
PARALLEL_DRY_RUNS = 4
PRIOR_S = 60.0  # the estimates count as confirmed for this long, so that one slow fault does not upset the time left


class Replanner:
    """Makes plans that end by `deadline` on the monotonic clock. `earlier` has the results of earlier runs."""

    def __init__(
        self,
        settings: Settings,
        deadline: float,
        earlier: Sequence[Tested],
        required: Collection[FaultKind],
        rights_advice: str,
        *,
        is_default_time: bool,
    ) -> None:
        self._settings = settings
        self._deadline = deadline
        self._is_default_time = is_default_time
        self._earlier = earlier
        self._required = required
        self._due = set(required)
        self._refused: dict[Aim, tuple[Omission, str]] = {}
        self.unavailable: dict[FaultKind, str] = {}
        self._rights_advice = rights_advice
        self._unhealthy = {NODES}  # no dry run waits for these services again, nor for nodes that were never healthy
        self._alone: set[PlannedTest] = set()
        self.lanes: Sequence[Lane] = ()
        self.exclusive: Collection[PlannedTest] = ()
        self.confirming: Collection[PlannedTest] = ()
        self.max_faults = lanes.MAX_LANES
        self._have_pods_moved = False
        self._totals_s: dict[FaultKind, tuple[float, float]] = {}  # as measured, and as estimated
        self._dry_runs: dict[tuple[Aim, ...], runner.DryRun] = {}
        self._nodes = NodeList()  # of the dry runs

    @property
    def remaining_s(self) -> float:
        return self._deadline - clock.now()

    def plan(
        self,
        application: Application,
        tests: Collection[PlannedTest],
        first: Collection[PlannedTest] = (),
        running: Sequence[lanes.Running] | None = None,
    ) -> Plan:
        """Return a plan for `tests`, in which the faults of the tests in `first` come first. This only reads.

        All faults of the first plan get a dry run. Later plans have the faults that are `running`, and check only the
        one that may start next. If a dry run is refused, the plan is made again without the refused victims.

        Raises:
            ClusterError: The cluster can't be read.
        """
        if running is None:
            self._exclude_unavailable_scenarios(application, tests)
        under_way = {test for other in running or () for test in other.fault.tests}
        tests = [test for test in tests if test not in under_way]
        checks_all = running is None
        results = current_results(application, self._earlier)
        while True:
            constraints = Constraints(
                seconds=self.remaining_s,
                is_default_time=self._is_default_time,
                refused=self._refused,
                unavailable=self.unavailable,
                alone=self._alone,
                lanes=self.lanes,
                exclusive=self.exclusive,
                busy_s={other.fault.lane: other.remaining_s for other in running or ()},
                first=first,
                confirming=self.confirming,
                required=self._required,
                due=self._due,
                slowdowns={kind: max(1.0, took / due) for kind, (took, due) in self._totals_s.items()},
                results=results,
            )
            plan = make_plan(application, tests, constraints)
            # A node that was refused because of its pods may be accepted by now. That is tried only when the nodes are
            # next, so that the time left does not count such faults meanwhile.
            if self._have_pods_moved and not running and all(fault.hits_nodes for fault in plan.faults[:1]):
                self._refused = {aim: why for aim, why in self._refused.items() if not hits_nodes(aim.kind)}
                self._have_pods_moved, checks_all = False, True
                continue
            upcoming = lanes.next_fault(application, plan.faults, running or (), self.max_faults)
            checked = plan.faults if checks_all else list(filter(None, [upcoming]))
            unchecked = [fault for fault in checked if tuple(fault.aims) not in self._dry_runs]
            self._dry_run_all(application, unchecked)
            refused = next((fault for fault in checked if self.dry_run(application, fault).refusals), None)
            if refused is not None:
                self._avoid(application, refused)
            # New dry runs take time. After any, the plan is made once more with the time that is left now.
            elif not unchecked:
                return plan

    def _exclude_unavailable_scenarios(self, application: Application, tests: Collection[PlannedTest]) -> None:
        """Mark the kinds of fault that this cluster or account can never run as unavailable.

        Otherwise their tests could be reported as left out for lack of time, although more time would not help. Any
        other obstacle is left to the dry runs, whose refusal prevents a pass.
        """
        faults = make_plan(application, tests, Constraints(unavailable=self.unavailable, lanes=self.lanes)).faults
        cluster = self._settings.open_cluster()
        cluster.dry_run = True
        allowance = Allowance(cluster, self._settings.load_profile())
        for kind, fault in {fault.kind: fault for fault in reversed(faults)}.items():
            for experiment, settings, injected in experiments.prepare(application, fault, self._settings):
                context = preparation.open_run(experiment, settings, injected).context
                context.node_list = self._nodes
                try:
                    obstacles = allowance.obstacles(context, injected)
                except RestError:
                    continue
                if obstacles.not_applicable or obstacles.rejected:
                    self.unavailable[kind] = str(obstacles)
                # The rights within a namespace depend on the workload.
                elif obstacles.missing_rights and not experiments.is_namespaced(kind):
                    self.unavailable[kind] = self._rights_advice

    def _dry_run_all(self, application: Application, faults: Sequence[PlannedFault]) -> None:
        map_in_threads(partial(self.dry_run, application), faults, PARALLEL_DRY_RUNS)

    def dry_run(self, application: Application, fault: PlannedFault) -> runner.DryRun:
        """Return the fault's dry run, which is kept until the next fault has run.

        A dry run may wait for the services or nodes that it hits to become healthy. Those that stayed unhealthy are
        remembered, and later dry runs don't wait for them again until one has been accepted.
        """
        aims = tuple(fault.aims)
        if aims not in self._dry_runs:
            hit = (
                {NODES}
                if fault.hits_nodes
                else {name for victim in fault.victims for name in application.origins(fault, victim)}
            )
            may_wait = self._unhealthy.isdisjoint(hit)
            dry_run = experiments.dry_run(application, fault, self._settings, may_wait=may_wait, nodes=self._nodes)
            if dry_run.is_unhealthy:
                self._unhealthy |= hit
            elif not dry_run.refusals:
                self._unhealthy -= hit
            self._dry_runs[aims] = dry_run
        return self._dry_runs[aims]

    def _avoid(self, application: Application, fault: PlannedFault) -> None:
        """Keep a refused fault out of later plans."""
        are_all_accepted_alone = True
        for aim in fault.aims:
            tests = tuple(test for test in fault.tests_of(aim.victim) if Aim.of(test, aim.victim) == aim)
            dry_run = self.dry_run(application, dataclasses.replace(fault, victims=(aim.victim,), tests=tests))
            are_all_accepted_alone &= not dry_run.refusals
            if dry_run.lacks_rights:
                self._refused[aim] = Omission.NOT_APPLICABLE, self._rights_advice
            elif dry_run.refusals:
                omission = Omission.NOT_APPLICABLE if dry_run.not_applicable else Omission.REFUSED
                self._refused[aim] = omission, "; ".join(dry_run.refusals)
        if are_all_accepted_alone:
            self.separate(fault.tests)

    def separate(self, tests: Iterable[PlannedTest]) -> None:
        self._alone.update(tests)

    def forget_dry_runs(self) -> None:
        self._dry_runs.clear()

    def credit(self, fault: PlannedFault, seconds: float) -> None:
        self._due.discard(fault.kind)
        self._deadline += seconds

    def learn_from(self, application: Application, fault: PlannedFault, seconds: float | None) -> None:
        """Update the duration estimates after a fault, and forget the dry runs, because pods may have moved.

        `seconds` is how long the fault took, or None if that is not typical of its kind.
        """
        if seconds is not None:
            measured_s, estimated_s = self._totals_s.get(fault.kind, (PRIOR_S, PRIOR_S))
            estimated_s += durations.with_duration(application, fault).seconds
            self._totals_s[fault.kind] = measured_s + seconds, estimated_s
        self.forget_dry_runs()
        if fault.hits_nodes:
            self._nodes = NodeList()
        self._have_pods_moved |= fault.scenario is not None
