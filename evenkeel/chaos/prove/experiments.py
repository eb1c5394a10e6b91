"""Turns a planned fault into an experiment, and finds out whether that would be refused."""

from __future__ import annotations

from collections.abc import Mapping
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.chaos.context.aim import Aim, NamedNode, NamedWorkloads, NamedZone
from evenkeel.chaos.context.application import SERVICE
from evenkeel.chaos.context.application import Application as NamedApplication
from evenkeel.chaos.context.edges import edge_to
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.prove import durations
from evenkeel.chaos.prove.durations import RESPOND_WITHIN_S
from evenkeel.chaos.prove.model import Application, PlannedFault

CALL_EXPERIMENT = "dependency-block"
MAX_PROBED_SERVICES = 30  # each has up to two routes, and a probe pod has at most 64 targets
OBSERVATION_FACTOR = 2.0  # over the estimate, so that a recovery which refutes it is still seen
PREFLIGHT_TIMEOUT_S = 5.0  # the caller has waited for a healthy cluster
_EXPERIMENTS: Mapping[Scenario, str] = {
    Scenario.POD: "pod-kill",
    Scenario.ROLLOUT: "rolling-update",
    Scenario.NODE: "node-power-cut",
    Scenario.ZONE: "zone-outage",
    Scenario.CONTROL_PLANE: "master-power-cut",
    Scenario.DRAIN: "node-drain",
}


class Prepared(NamedTuple):
    """The arguments with which an experiment is run."""

    experiment: Experiment
    settings: Settings
    fault: Fault


def prepare(application: Application, planned: PlannedFault, settings: Settings, remaining_s: float = inf) -> Prepared:
    """Return the experiment for `planned`. It is rolled back in time to end within `remaining_s` seconds."""
    hit = durations.services_hit(application, planned)
    settings = with_probed_services(settings, application, [*hit, *(each.service for each in planned.subjects)])
    if planned.scenario is None:
        experiment, fault = runner.find_experiment(CALL_EXPERIMENT)
        edges = [edge_to(_service(each.service), application.call(each).reference) for each in planned.subjects]
        return Prepared(experiment, replace(settings, edges=edges), fault)
    experiment, fault = runner.find_experiment(_EXPERIMENTS[planned.scenario])
    profile = settings.load_profile()
    limit_s = max(profile.budget(fault.id, step) for step in ("app", "replacement-ready"))
    wanted_s = max(OBSERVATION_FACTOR * planned.recovery_s, limit_s + durations.MIN_OBSERVATION_S)
    available_s = remaining_s - (planned.seconds - planned.recovery_s)
    shortest_s, longest_s = experiment.observe_s
    observe_s = (shortest_s, max(shortest_s, min(longest_s, max(wanted_s, RESPOND_WITHIN_S), available_s)))
    outage_s = min(longest_s, max(OBSERVATION_FACTOR * planned.outage_s, limit_s + durations.MIN_OBSERVATION_S))
    experiment = replace(experiment, observe_s=observe_s, respond_within_s=RESPOND_WITHIN_S, watch_outage_s=outage_s)
    return Prepared(experiment, replace(settings, on=_aim(planned.scenario, planned.targets)), fault)


def with_probed_services(settings: Settings, application: Application, first: list[str]) -> Settings:
    """Return `settings` with the services that can be probed as its applications, beginning with those in `first`."""
    names = dict.fromkeys([*first, *application.services])
    probed = [name for name in names if not application.services[name].unsupported_reason]
    return replace(settings, app=tuple(map(_service, probed[:MAX_PROBED_SERVICES])))


def _service(name: str) -> NamedApplication:
    namespace, _, service = name.rpartition("/")
    return NamedApplication(SERVICE, namespace, service)


def _aim(scenario: Scenario, targets: tuple[str, ...]) -> Aim | None:
    if scenario.traits.hits_one_workload:
        return NamedWorkloads(tuple(map(_service, targets)))
    if scenario is Scenario.ZONE:
        return NamedZone(targets[0])
    return NamedNode(targets[0]) if targets[0] else None  # without a name, the node of etcd's leader


def dry_run(application: Application, planned: PlannedFault, settings: Settings) -> runner.Plan:
    """Return what the fault would hit, and why it would be refused. Raises `ClusterError` or `ProfileError`."""
    experiment, settings, fault = prepare(application, planned, settings)
    return runner.dry_run(replace(experiment, preflight_timeout_s=PREFLIGHT_TIMEOUT_S), settings, fault)
