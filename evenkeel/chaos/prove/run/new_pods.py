"""Takes the services whose pods must not be replaced out of a plan. Even the repair of one could take it down."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence

from msgspec.structs import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, Omission, PlannedTest, Weakness, WeaknessKind
from evenkeel.chaos.context import application as workloads
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.new_pods import evidence
from evenkeel.chaos.new_pods.obstacle import Obstacle
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.judge.trial import Occurrence
from evenkeel.chaos.prove.plan.model import Application, PlannedFault
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.kube.objects.pod import Pod

type Workloads = Mapping[str, Sequence[workloads.Application]]  # by service


def disturbed(application: Application, faults: Iterable[PlannedFault]) -> set[str]:
    return {name for fault in faults for victim in fault.victims for name in application.origins(fault, victim)}


def obstacles(
    context: ExperimentContext, settings: Settings, application: Application, apps: Workloads
) -> list[Obstacle]:
    """Try a new pod of each of `apps`. Raises what any change of the cluster raises."""
    context = replace(context, applications=[app for own in apps.values() for app in own])
    called = {call.dependency for call in application.calls}
    uncalled = [str(app) for name, own in apps.items() if name not in called for app in own]
    return evidence.obstacles(context, settings, _pods(context), uncalled)


def known_defects(context: ExperimentContext, apps: Workloads) -> list[Obstacle]:
    """Return the defects that show without a new pod. Raises `RestError`."""
    pods = _pods(replace(context, applications=[app for own in apps.values() for app in own]))
    return [obstacle for obstacle in evidence.known_obstacles(context, pods) if obstacle.is_defect]


def _pods(context: ExperimentContext) -> list[Pod]:
    if context.cluster.disposable:
        return []
    is_owned = workloads.any_owns(context.rest, context.applications)
    namespaces = {app.namespace for app in context.applications}
    return [pod for namespace in namespaces for pod in read_pods(context.rest, namespace) if is_owned(pod)]


def record(findings: Findings, application: Application, obstacle: Obstacle, pending: Collection[PlannedTest]) -> None:
    """A defect fails the workload's tests that replace its pods. All of its other tests are refused."""
    workload = obstacle.object
    for name in (name for name, service in application.services.items() if workload in service.row.workloads):
        tests = [test for test in pending if test.service == name and test.workload in ("", workload)]
        for test in tests:
            findings.give_up(test, str(obstacle), Omission.REFUSED)
        if tests and obstacle.is_defect:
            failed = [test for test in tests if test.kind in (Scenario.POD, Scenario.ROLLOUT)] or tests
            weakness = Weakness(
                WeaknessKind.NEW_PODS_FAIL,
                name,
                "",
                obstacle.observed,
                workload,
                invariant=Invariant.RECOVERY,
                shares_service=workload in application.services[name].members,
            )
            shown_by = failed[0] if failed is not tests else PlannedTest(name, Scenario.POD, workload=tests[0].workload)
            findings.add_without_fault(application, Occurrence(weakness=weakness, test=shown_by), failed)
