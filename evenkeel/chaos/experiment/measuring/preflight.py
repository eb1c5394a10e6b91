"""Checks that a fault can be measured, before anything is started."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.chaos.clients.probes import client, user_probes
from evenkeel.chaos.clients.traffic import preflight as traffic_preflight
from evenkeel.chaos.context.experiment_context import desired_replicas
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import clients, service_names, services
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.experiment.steps.preparation import NotStartedError, request_failed, role_advice
from evenkeel.chaos.safety import preflight, run_namespace
from evenkeel.kube.rest import RestError


def check(run: ExperimentRun, measurement: Measurement) -> None:
    """Run the preflight checks of the clients, which change nothing.

    Raises:
        NotStartedError: The experiment must not start.
    """
    try:
        if refusals := _define_probes(run, measurement):
            raise preflight.RefusedError(refusals)
        measurement.service_names = service_names.read(run.context, run.settings, run.profile)
        updated = run.fault.rolled_out(run.context)
        measurement.replicated = frozenset(each.app for each in updated if desired_replicas(each.workload()) > 1)
        traffic_preflight.check(run.settings)
    except RestError as error:
        raise request_failed(run, error) from error
    except (user_probes.ProbeError, preflight.RefusedError, ValueError) as error:
        raise NotStartedError(str(error)) from error


def build_prober(run: ExperimentRun) -> None:
    """Compile the in-cluster prober if this installation lacks it.

    Raises:
        NotStartedError: It can't be built.
    """
    try:
        clients.build_prober(run)
    except ArtifactError as error:
        raise NotStartedError(str(error)) from error
    except RestError as error:
        raise request_failed(run, error) from error


def _define_probes(run: ExperimentRun, measurement: Measurement) -> list[preflight.Refusal]:
    """Resolve the user's probes into `measurement`, and return a refusal for each permission that they lack.

    Raises `ProbeError` if a probe is invalid, `NotStartedError` if nothing would measure the application, and
    `RestError` if a request fails.
    """
    context = run.context
    measurement.profile_probes = user_probes.from_profile(context, run.profile)
    planned = [*user_probes.from_options(context, run.settings), *measurement.profile_probes.outside]
    clients.check(run, measurement)
    if context.internal_routes:
        planned += [*clients.planned_targets(run, measurement), *clients.possible_pages(run, measurement)]
    services.require_requests(run, measurement, planned)
    needed = [
        replace(permission, namespace=run_namespace.namespace(context.cluster))
        for permission in client.SECRET_PERMISSIONS
    ]
    return (
        preflight.require_permissions(context.rest, needed, role_advice(context, run.fault))
        if measurement.profile_probes.inside
        else []
    )
