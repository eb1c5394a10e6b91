"""Runs experiments by name, with audits before and after them, and shows what a run would do."""

from __future__ import annotations

import logging
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.chaos import custom, experiment, watch
from evenkeel.chaos.checks.audits import Audits, around
from evenkeel.chaos.experiment import Experiment, UnknownExperimentError
from evenkeel.chaos.faults.catalogue import fault as find
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.procedure import consent, injection, preparation
from evenkeel.chaos.result import FAIL, PASS, Result
from evenkeel.chaos.run import run as run_one
from evenkeel.chaos.settings import Settings
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.rest import Rest, RestError
from evenkeel.result.probed import with_probes
from evenkeel.safety import ground, lease
from evenkeel.safety.journal import JournalError

logger = logging.getLogger("evenkeel.experiments")

NOT_ALLOWED = (
    "nothing was changed: this experiment breaks things, and that is not allowed here. Allow it with "
    "--allow-disruption, or EVENKEEL_ALLOW_DISRUPTION=yes for plain `chaos run`"
)


class UsageError(Exception):
    """The request is not valid; the text says what is."""


class Plan(msgspec.Struct, frozen=True, kw_only=True):
    """What a run would do, and the reasons against it."""

    name: str
    fault: str
    would: str  # empty when no victim could be chosen
    undo: str  # how it is mended
    refusals: list[str]
    blast_radius: list[str] = []  # the services whose last Ready pod would be hit
    not_applicable: str = ""  # why this cluster cannot have the fault at all


def find_experiment(name: str, target: str = "") -> tuple[Experiment, Fault]:
    """By its name, the id of its fault, or the path of a Chaos Toolkit experiment; aimed at `target` if one is given.
    Raises `UsageError` with what there is."""
    try:
        if Path(name).suffix in (".yaml", ".yml", ".json"):
            found, fault = custom.read(Path(name))
        else:
            found = experiment.find(name)
            fault = find(found.fault)
    except (UnknownExperimentError, custom.NotAnExperimentError, OSError) as error:
        raise UsageError(str(error)) from error
    target = target or found.target
    if target not in fault.targets:
        known = ", ".join(f"{name} ({what})" for name, what in fault.targets.items())
        raise UsageError(f"{found.name}: unknown target {target!r}; choose from {known}")
    return msgspec.structs.replace(found, target=target), fault


def run(name: str, settings: Settings, target: str = "", audits: Audits | None = None) -> Result:
    """Run one experiment to its end, the audits before and after it where they are given. Raises `UsageError`;
    everything else is in the result's verdict and reason."""
    chosen, fault = find_experiment(name, target)
    if not settings.allow_disruption:
        raise UsageError(NOT_ALLOWED)
    if audits is None:
        return run_one(chosen, settings, fault)
    audits.before()
    result = run_one(chosen, settings, fault)
    if result.injected is not None:
        check = audits.after()
        result.checks.append(check)
        if check.verdict == FAIL and result.verdict == PASS:
            result.verdict, result.reason = FAIL, with_probes(f"{check.name}: {check.message}", result)
    return result


def audits_for(settings: Settings) -> Audits:
    """The audits of the cluster that the settings name. Raises `ClusterError`, `ProfileError`."""
    return around(settings.open_cluster(), settings.load_profile())


def plan(name: str, settings: Settings, target: str = "") -> Plan:
    """What would be done to which object; reads only. Raises `UsageError`, `ClusterError`, `ProfileError`."""
    chosen, fault = find_experiment(name, target)
    experiment_run = preparation.open_run(chosen, settings, fault)
    experiment_run.context.cluster.dry = True
    refusals: list[str] = []
    radius = consent.BlastRadius()
    would, undo = "", ""
    try:
        preparation.check(experiment_run)
    except preparation.NotBegunError as error:
        refusals.append(str(error))
    if not experiment_run.not_applicable and not preparation.beyond_namespace(experiment_run.context, fault):
        try:
            victim = fault.choose(experiment_run.context, chosen.target)
            would = fault.plan(victim)
            radius = consent.blast_radius(experiment_run.context, fault, victim)
            refusals += [str(r) for r in injection.refusals(experiment_run, victim, radius)]
            try:
                back = fault.rollback(experiment_run.context, victim)
                undo = back.text if back else "not needed, the cluster recovers by itself"
            except RestError:
                raise  # the API said no: that is a reason not to start
            except ClusterError as error:
                undo = f"not known in a dry run, which does not enter the node: {error}"
        except ClusterError as error:
            refusals.append(str(error))
        except Exception as error:  # a dry run on a broken cluster says so and goes on
            refusals.append(f"{type(error).__name__}: {error}")
    return Plan(
        name=chosen.name,
        fault=fault.id,
        would=would,
        undo=undo,
        refusals=refusals,
        blast_radius=radius.describe(),
        not_applicable=experiment_run.not_applicable,
    )


def busiest_target(name: str, settings: Settings) -> str:
    """Return the experiment's target that hits the most Ready pods of the application. This only reads.

    The result is empty, for the default target, if no victim can be chosen: the run then reports why.
    """
    chosen, fault = find_experiment(name)
    context = preparation.open_run(chosen, settings, fault).context
    replicas = {}
    for target in fault.targets:
        with suppress(ClusterError):
            replicas[target] = fault.choose(context, target).replicas
    return max(replicas, key=replicas.__getitem__, default="")


def settings_for(cluster: Cluster, **others: Any) -> Settings:
    """The settings that lead to a cluster already open."""
    reference = cluster.reference()
    return Settings(
        cluster=reference["provider"],
        kubeconfig=reference.get("kubeconfig", ""),
        context=reference.get("context", ""),
        namespace=cluster.confined_to,
        **others,
    )


def reach(settings: Settings, *, alone: bool) -> bool:
    """True when the API answers. Raises `ClusterError` when there is no such cluster or it doesn't; `alone`: also
    `LeaseBusyError` when another run is at work in it. Who may not look is told by the preflight."""
    cluster = settings.open_cluster()
    rest = Rest.of(cluster)
    try:
        rest.request("GET", "/version")
    except RestError as error:
        raise ClusterError(f"cluster {cluster.name!r} does not answer: {error}") from error
    with suppress(RestError):
        if alone:
            lease.refuse_if_busy(rest, ground.namespace(cluster))
    return True


def leave(settings: Settings) -> None:
    """After the last experiment: undo what they shared, dismiss the watchdog. Never raises."""
    try:
        watch.end(settings.open_cluster())
    except (ClusterError, JournalError) as error:
        logger.warning("left to the watchdog: %s", error)
