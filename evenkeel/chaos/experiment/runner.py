"""Runs experiments by name, with audits before and after them, and shows what a run would do."""

from __future__ import annotations

import logging
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.crash import raise_if_crash, reporting_crashes
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.probes import startup
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import admission, consent, injection, preparation, selection
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NotApplicableError
from evenkeel.chaos.new_pods import evidence
from evenkeel.chaos.result import Result
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.node_list import NodeList
from evenkeel.kube.rest import Rest, RestError
lazy from evenkeel.chaos.experiment.audits import Audits, for_cluster
lazy from evenkeel.chaos.experiment.measuring import probe_plan
lazy from evenkeel.chaos.experiment.run import run as run_one
lazy from evenkeel.chaos.faults.changes.observed import ObservedChange
lazy from evenkeel.chaos.faults.files import custom

logger = logging.getLogger("evenkeel.experiments")

DISRUPTION_NOT_ALLOWED = (
    "nothing was changed: this experiment disrupts the cluster, which is not allowed by default. "
    "Allow it with --allow-disruption, or EVENKEEL_ALLOW_DISRUPTION=yes for plain `chaos run`"
)


class UsageError(Exception):
    """The request is invalid. The message says what is allowed."""


class DryRun(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a dry run: what an experiment would do, and why it would be refused."""

    name: str
    fault: str
    planned_action: str = msgspec.field(name="would")  # empty if no victim could be chosen
    rollback_description: str = msgspec.field(name="undo")
    refusals: list[str]
    blast_radius: list[str] = []  # the services whose last Ready pod would be hit
    warning: str = ""  # about NetworkPolicies that may keep its probe pods out
    not_applicable: str = ""  # why this cluster cannot have the fault at all
    lacks_rights: bool = False
    is_unhealthy: bool = False  # something in its blast radius is unhealthy already
    is_irreversible: bool = False  # no consent to an outage would permit it


def names_file(name: str) -> bool:
    return Path(name).suffix in (".yaml", ".yml", ".json")


def find_experiment(name: str, variant: str = "") -> tuple[Experiment, Fault]:
    """Look up a name, a fault id or the path of a Chaos Toolkit file. Raises `UsageError`."""
    try:
        if names_file(name):
            chosen, fault = custom.read(Path(name))
        else:
            fault = catalogue.fault(name)
            chosen = catalogue.default_experiment(fault)
    except (catalogue.UnknownFaultError, custom.NotAnExperimentError, OSError) as error:
        raise UsageError(str(error)) from error
    variant = variant or chosen.variant
    if variant not in fault.variants:
        choices = ", ".join(f"{name} ({description})" for name, description in fault.variants.items())
        raise UsageError(f"{chosen.name}: unknown target {variant!r}; choose from {choices}")
    return msgspec.structs.replace(chosen, variant=variant), fault


def without_fault(name: str, settings: Settings, permissions: tuple[Permission, ...] = ()) -> ExperimentRun:
    """Return a run for a block that injects no fault, such as the block around a load test.

    The caller causes the disruption, proves it and waits for the recovery. `permissions` are those that the caller
    needs.
    """
    # A block needs a `Fault`. This one injects nothing, and without `finish` it does not look for changed pods.
    change = ObservedChange()
    change.id, change.finish = name, None
    change.requirements = Requirements(permissions=permissions)
    change.disruption = FaultDisruption(only_pods=True)
    settings = msgspec.structs.replace(settings, app=(), on=None)
    return preparation.open_run(Experiment(name=name, fault=name, variant=""), settings, change)


def run(name: str, settings: Settings, variant: str = "", audits: Audits | None = None) -> Result:
    return run_chosen(*find_experiment(name, variant), settings, audits)


def run_chosen(chosen: Experiment, fault: Fault, settings: Settings, audits: Audits | None = None) -> Result:
    """Errors during the experiment are reported in the result's verdict and reason.

    Raises:
        UsageError: Disruption is not allowed, or the variant needs a test.
        InternalError: Evenkeel crashed. The fault was rolled back.
    """
    if not settings.allow_disruption:
        raise UsageError(DISRUPTION_NOT_ALLOWED)
    # The cluster blocks such a variant, like a drain against a PodDisruptionBudget, until a test removes the obstacle.
    if chosen.variant in fault.retried_variants:
        raise UsageError(f"{chosen.name}: the target {chosen.variant} does not end by itself; use it in `chaos.fault`")
    return run_one(chosen, settings, fault, audits=audits)


def audits_for(settings: Settings) -> Audits:
    """Return the audits for the cluster that `settings` select. Raises `ClusterError` or `ProfileError`."""
    return for_cluster(settings.open_cluster(), settings.load_profile())


def plan(name: str, settings: Settings, variant: str = "") -> DryRun:
    chosen, fault = find_experiment(name, variant)
    return dry_run(chosen, settings, fault)


def dry_run(
    chosen: Experiment, settings: Settings, fault: Fault, *, probes: bool = True, nodes: NodeList | None = None
) -> DryRun:
    """Return what the experiment would do, and why it would be refused. Nothing is changed.

    The victim and the rollback are described even after a refusal, where that is possible. With `probes`, the preflight
    checks of Evenkeel's own probes run too. Several dry runs may share their list of `nodes`.

    Raises `ClusterError`, `ProfileError` or `InternalError`.
    """
    experiment_run = preparation.open_run(chosen, settings, fault)
    experiment_run.context.cluster.dry_run = True
    experiment_run.context.node_list = nodes or NodeList()
    refusals: list[str] = []
    radius = consent.BlastRadius()
    action = ""
    undo = ""
    warning = ""
    preflight_error: preparation.NotStartedError | None = None
    try:
        with reporting_crashes():
            preparation.check(experiment_run)
            if probes:
                probe_plan.of_applications(experiment_run)
            preparation.require_health(experiment_run)
    except preparation.NotStartedError as error:
        preflight_error = error
        refusals.append(str(error))
    if not experiment_run.not_applicable and not preparation.beyond_namespace(experiment_run.context, fault):
        try:
            victim = selection.select(experiment_run.context, fault)
            action = f"{fault.title}: {victim}"
            radius = consent.blast_radius(
                experiment_run.context, fault, victim, experiment_run.profile.disruption.disposable_data
            )
            refusals += [str(refusal) for refusal in injection.refusals(experiment_run, victim, radius)]
            refusals = refusals or list(map(str, evidence.known_obstacles(experiment_run.context, radius.ended)))
            try:
                rollback = fault.rollback(experiment_run.context, victim)
                undo = rollback.text if rollback else "not needed, the cluster recovers by itself"
            except RestError:
                raise  # an API error is a reason not to start
            except ClusterError as error:
                undo = f"not known in a dry run, which does not enter the node: {error}"
            if not refusals:  # otherwise a missing permission would look like an admission rule
                refusals += map(str, admission.refusals(experiment_run, victim))
                warning = startup.dry_run(experiment_run.context, experiment_run.profile) if probes else ""
        except NotApplicableError as error:
            experiment_run.not_applicable = str(error)
            refusals.append(str(error))
        except Exception as error:  # a dry run on a broken cluster says so and goes on
            raise_if_crash(error)
            refusals.append(str(error) or type(error).__name__)
    return DryRun(
        name=chosen.name,
        fault=fault.id,
        planned_action=action,
        rollback_description=undo,
        refusals=refusals,
        warning=warning,
        blast_radius=radius.describe(),
        not_applicable=experiment_run.not_applicable,
        is_irreversible=bool(radius.irreversible),
        lacks_rights=isinstance(preflight_error, preparation.MissingRightsError),
        is_unhealthy=isinstance(preflight_error, preparation.UnhealthyError),
    )


def busiest_variant(chosen: Experiment, fault: Fault, settings: Settings) -> str:
    """Return the variant that hits the most Ready pods of the application, or the chosen one if none has a victim."""
    context = preparation.open_run(chosen, settings, fault).context
    replicas = {}
    for variant in fault.variants:
        with suppress(ClusterError):
            replicas[variant] = fault.select(context, variant).replicas
    return max(replicas, key=replicas.__getitem__, default=chosen.variant)


def settings_for(cluster: Cluster, **others: Any) -> Settings:
    return Settings(**others).for_cluster(cluster)


def check_reachable(cluster: Cluster) -> None:
    """Raise `ClusterError` unless the cluster's API responds. Missing permissions are left for preflight to report."""
    try:
        Rest.for_cluster(cluster).request("GET", "/version")
    except RestError as error:
        raise ClusterError(f"cluster {cluster.name!r} does not respond: {error}; check the kubeconfig") from error


def clean_up(settings: Settings) -> None:
    """Remove what the experiments shared and stop the watchdog. Cluster and journal errors are only logged."""
    try:
        cluster = settings.open_cluster()
        relay.close(cluster)
        safety_session.end(cluster)
    except (ClusterError, JournalError) as error:
        logger.warning("left to the watchdog: %s", error)
