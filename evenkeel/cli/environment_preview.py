"""Checks and previews `evenkeel run --environment` before its cluster is created. None of the user's code runs here."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

import typer
from msgspec.structs import replace

from evenkeel.base.profile import Profile, on_kind
from evenkeel.base.result.matrix import Cell, Effect, Scenario
from evenkeel.base.result.plan import Omission
from evenkeel.base.result.verdict import EXIT_NOTHING_EVALUATED
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.addresses import routes
from evenkeel.chaos.clients.functions import journeys
from evenkeel.chaos.clients.probes import user_probes
from evenkeel.chaos.clients.traffic import objectives
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.load import own_service, surge
from evenkeel.chaos.load.runner import ONLY_DEPLOYMENTS
from evenkeel.chaos.load.scale_down_window import SHORT_WINDOW_S
from evenkeel.chaos.load.scaling_objectives import ScalingRules, ScalingSettings, total_s
from evenkeel.chaos.prove.plan import estimation, experiments
from evenkeel.chaos.prove.plan.model import Application, Plan, Service, hits_nodes
from evenkeel.chaos.prove.plan.planner import Constraints, make_plan
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.cli import custom_suites, external_calls, prove_text, writes_text
from evenkeel.cli.output import wrap_to_terminal
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.kind import daemon, kind, machine
from evenkeel.kube.clusters.kind.size import Size
from evenkeel.kube.objects import networking
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.report.matrix import format_estimate
from evenkeel.report.plan import untested_lines
from evenkeel.sources.declared.installation import Installation

MAX_EXTERNAL_CALLS = 20
SOME_NODE = "(chosen in the run)"
FROM_MANIFESTS = (
    "This plan is from the manifests. The run adds faults on the calls that it observes and on their prerequisites, "
    "and repeats a fault that shows a weakness. "
    "Creating the cluster, installing, and pods that start slowly take further time, "
    "so give a CI job three times as long."
)


@dataclass(frozen=True)
class Preview:
    """A run of the environment in `settings`, with the user's tests in `suites`."""

    settings: Settings
    installation: Installation
    policy: Profile
    size: Size
    suites: Sequence[Path]
    only_suites: bool = False
    allow_external: bool = False

    def check(self, *, verbose: bool) -> list[str]:
        """Check the input and this machine. Return the warnings and, if `verbose`, also what is in order.

        Raises:
            ValueError, OSError, LimitError: The policy or a directory of tests can't be used.
            ProviderUnavailableError, ClusterError: This machine can't run the cluster.
        """
        self._check_policy()
        external = f"may reach a real system: {join_truncated(self.external_calls, MAX_EXTERNAL_CALLS)}"
        if self.external_calls and not self.allow_external:
            raise ValueError(
                f"the test {external}. Lead it to the cluster with `kind` and `addresses` in the policy, "
                "or pass --allow-external if its load and its writes can do no harm there"
            )
        for folder in self.suites:
            custom_suites.check_without_importing(folder)
        kind.require_creatable()
        images = {
            image for step in (*self.installation.prerequisites, *self.installation.steps) for image in step.images
        }
        resources = machine.resources(daemon.kinds_engine(), self.size, images, self._requested_memory_bytes())
        if lacking := [str(resource) for resource in resources if resource.is_lacking]:
            raise ClusterError(f"this machine can't run {self.size}. {'. '.join(lacking)}")
        lines = [f"This machine's {resource}." for resource in resources if verbose or not resource.is_ample]
        lines += [f"The test {external}."] if self.external_calls else []
        addressed = {reference.partition(":")[0] for reference in self._profile.addressed_services}
        if absent := sorted(addressed - self._services.keys()):  # an operator may still create them
            lines.append(f"The policy needs the address of {join_truncated(absent)}, which is in no manifest.")
        if self.size.untestable and not self.only_suites:
            untestable = ", ".join(scenario.label for scenario in self.size.untestable)
            lines.append(f"These scenarios are not tested, because the cluster is too small: {untestable}.")
        return lines

    def show(self, scope: Scope, seconds: float, *, is_default_time: bool = False) -> int:
        """Print what a run with `seconds` for its faults would test, and return the exit code."""
        typer.echo(wrap_to_terminal(f"A run creates a kind cluster of {self.size}."))
        if self.only_suites:
            typer.echo("It runs only your tests.")
            return 0
        plan = self.plan(scope, seconds, is_default_time=is_default_time)
        lines = prove_text.fault_lines(plan, scope.name, "")
        lines += [FROM_MANIFESTS, *self._further_tests(), *filter(None, [self._writes(scope, plan)])]
        omissions = [*untested_lines(plan.untested), *self._omissions()]
        lines += ["", "Not tested:", *(f"  {line}" for line in omissions)] if omissions else []
        reason = next((left.reason for left in plan.untested if left.omission is Omission.NOT_MEASURED), "")
        if not (reason or plan.faults):
            lacks_time = any(untested.omission is Omission.NO_TIME for untested in plan.untested)
            reason = "no fault fits into --time" if lacks_time else "the manifests show nothing that a fault could test"
        lines += [f"Exit code {EXIT_NOTHING_EVALUATED}: {reason}."] if reason else []
        typer.echo(wrap_to_terminal("\n".join(lines), hanging=3))
        return EXIT_NOTHING_EVALUATED if reason else 0

    def plan(self, scope: Scope, seconds: float, *, is_default_time: bool = False) -> Plan:
        """Return the plan of `prove` for the manifests. It names no nodes, because there are none yet."""
        try:
            application = self._application(scope)
        except runner.UsageError:  # there is no service
            return Plan([], [])
        constraints = Constraints(
            seconds=seconds,
            is_default_time=is_default_time,
            unavailable=dict(scope.untestable.items()),
            due=scope.required,
        )
        return make_plan(application, scope.tests(application), constraints)

    def _writes(self, scope: Scope, plan: Plan) -> str:
        if not plan.faults:
            return ""
        settings, profile = self.settings, self._profile
        return writes_text.section(
            *writes_text.of_load_tests(settings, profile, self._snapshot, scope.namespaces, disposable=True),
            *writes_text.of_faults(settings, profile, writes_text.Faults(self._application(scope), plan.seconds)),
        )

    def _application(self, scope: Scope) -> Application:
        """Return the application that the manifests describe, as `prove` would find it on a new kind cluster.

        Prerequisites, such as an operator or a stand-in database, are kept apart from the services under test. On a
        cluster they are recognized by their node. Here they are the workloads that remain without the application's own
        installation `steps`.
        """
        workloads = all_workloads(dataclasses.replace(self.installation, steps=()).snapshot())
        references = {workload.reference for workload in workloads}
        wider = Scope(namespaces=sorted({*scope.namespaces, *(workload.namespace for workload in workloads)}))
        whole = estimation.of_snapshot(self._snapshot, self._profile, self.settings, wider).application
        prerequisites = {
            name: service for name, service in whole.services.items() if references.intersection(service.row.workloads)
        }
        services = {name: _as_on_kind(service) for name, service in whole.services.items() if name not in prerequisites}
        calls = [call for call in whole.calls if call.caller in services]
        return dataclasses.replace(
            whole, services=services, prerequisites=prerequisites, calls=calls, zones={SOME_NODE: SOME_NODE}
        )

    @cached_property
    def external_calls(self) -> list[str]:
        """The settings and journeys that seem to lead out of the cluster."""
        return sorted(set(external_calls.find(self._snapshot, self.installation.documents, self._profile)))

    @cached_property
    def _snapshot(self) -> Snapshot:
        return self.installation.snapshot()

    @cached_property
    def _profile(self) -> Profile:
        return on_kind.adapt(self.policy)

    @cached_property
    def _services(self) -> dict[str, networking.Service]:
        return {"/".join(service.key): service for service in self._snapshot.list_objects(networking.Service)}

    @property
    def _locustfile(self) -> str:
        return self.settings.locustfile or self._profile.traffic.locustfile

    def _check_policy(self) -> None:
        """Raise an error if a probe, address, objective, journey or locustfile of the policy can't be used on kind."""
        profile = self._profile
        for key, probes in profile.probes.items():
            if key in self._services:
                user_probes.check_definitions(key, probes, self._services[key])
        for name, _, port in (reference.partition(":") for reference in profile.addressed_services):
            if name in self._services and self._services[name].spec.ports:
                routes.select_port(self._services[name], port)
        for objective in profile.objectives:
            objectives.check_query(objective)
        for reference in profile.journeys:
            journeys.check_without_importing(reference)
        if self._locustfile and not Path(self._locustfile).exists():
            raise ValueError(f"there is no locustfile {self._locustfile}; correct its path")
        if self._locustfile and not profile.traffic.service:  # the file's own host is a real system
            raise ValueError(
                f"the locustfile {self._locustfile} can't reach the cluster that --environment creates; "
                "name its Service under `traffic.service` in the policy"
            )

    def _requested_memory_bytes(self) -> int:
        return sum(
            workload.effective_replicas * PodInfo("", {}, workload.spec).requests.get("memory", 0)
            for workload in all_workloads(self._snapshot)
        )

    def _autoscalers(self) -> Iterator[tuple[str, str]]:
        """Yield each workload with an autoscaler, and why no load test would drive that, if none would."""
        for workload in all_workloads(self._snapshot):
            if workload.autoscaler is None or workload.namespace not in self.installation.namespaces:
                continue
            probes = (
                probe for service in workload.services for probe in self._profile.probes.get("/".join(service.key), ())
            )
            if workload.kind != "Deployment" or not isinstance(workload.autoscaler, HorizontalPodAutoscaler):
                yield workload.reference, ONLY_DEPLOYMENTS
            elif self._locustfile or any(map(own_service.is_http, probes)):
                yield workload.reference, surge.unsupported_reason(workload.autoscaler, workload.spec)
            else:
                yield workload.reference, own_service.NO_TRAFFIC

    def _further_tests(self) -> Iterator[str]:
        """Yield a sentence for each thing that the run tests besides the planned faults."""
        if driven := [workload for workload, reason in self._autoscalers() if not reason]:
            scaling = ScalingSettings(down=ScalingRules(SHORT_WINDOW_S))
            duration = format_estimate(
                len(driven) * (total_s(scaling.until_ready()) + total_s(scaling.until_decision(scaling.down)))
            )
            yield f"Before the faults, Locust drives the autoscaler of {join_truncated(driven)}, in about {duration}."
        clients = [Path(client).name for client in (*self._profile.journeys, self._locustfile) if client]
        if clients:
            yield f"Every fault is also measured with {join_truncated(clients)}."
        if names := [objective.name for objective in self._profile.objectives]:
            yield f"Prometheus judges these objectives: {join_truncated(names)}."
        if self.suites:
            yield f"After the faults, your tests in {join_truncated(list(map(str, self.suites)))} run."

    def _omissions(self) -> Iterator[str]:
        """Yield a line for each part of the manifests or the policy that the run will not test."""
        for step in (*self.installation.prerequisites, *self.installation.steps):
            yield from (f"{gap.name}: {gap.reason}" for gap in step.gaps)
        yield from (f"the autoscaler of {workload}: {reason}" for workload, reason in self._autoscalers() if reason)
        if jobs := [document.name for document in self.installation.documents if document.kind == "CronJob"]:
            yield f"the CronJobs {join_truncated(jobs)}"
        if absent := sorted(self._profile.probes.keys() - self._services.keys()):
            yield f"the probes of {join_truncated(absent)}: the manifests have no such Service"
        if ignored := on_kind.ignored(self.policy):
            yield f"what the policy says about real systems: {', '.join(ignored)}"


def _as_on_kind(service: Service) -> Service:
    """Return the service with its estimates adapted to a new kind cluster, for the preview of the plan.

    Estimates from manifests assume the worst placement of pods, but a new cluster spreads them. So in scenarios that
    hit nodes, an outage becomes `OK` if it is only `possible` or is caused by a dependency (`chain`). Manifests also
    have no control plane, so a cell for that scenario is added.
    """

    def placed(cell: Cell) -> Cell:
        effect = Effect.OK if cell.possible or cell.chain else cell.effect
        return replace(cell, effect=effect, worst_case_target="", by_target=None)

    _, fault = experiments.experiment_for(Scenario.CONTROL_PLANE)
    cells = {cell.scenario: placed(cell) if hits_nodes(cell.scenario) else cell for cell in service.row.cells}
    cells[Scenario.CONTROL_PLANE] = Cell(scenario=Scenario.CONTROL_PLANE, effect=Effect.OK, fault=fault.id)
    row = replace(service.row, cells=list(cells.values()))
    return dataclasses.replace(service, row=row, nodes=frozenset([SOME_NODE] if service.nodes else []))
