"""Runs a load scenario within a block and in its own namespace, and evaluates it."""

from __future__ import annotations

import secrets
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from evenkeel.base import progress
from evenkeel.base.confidentiality import private_files
from evenkeel.base.profile import Profile
from evenkeel.base.result.loads import Load as Result
from evenkeel.base.result.loads import LoadEvent, LoadMetric
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import starvation
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.traffic import preflight as traffic_preflight
from evenkeel.chaos.clients.traffic.locustfile import LocustfileError
from evenkeel.chaos.clients.traffic.objectives import ObjectiveError
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.runner import without_fault
from evenkeel.chaos.load import catalogue, own_figures
from evenkeel.chaos.load.catalogue import UsageError
from evenkeel.chaos.load.context import SERVICE_UNDER_TEST, LoadContext, NotApplicableError, node_port_url
from evenkeel.chaos.load.evaluation import Evaluation, verdict
from evenkeel.chaos.load.load_block import around_scenario
from evenkeel.chaos.load.operations import LedgerError
from evenkeel.chaos.load.recording import Recording
from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT, PROBES_VARIANT, USER_VARIANTS, LoadScenario
from evenkeel.chaos.load.series import to_series
from evenkeel.chaos.load.traffic import Rates, TrafficError
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, UNKNOWN, timestamp
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.chaos.safety.rollback import RollbackError, rollback, rollback_action
from evenkeel.chaos.safety.state import state_directory
from evenkeel.kube import managed_namespace
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.base import Object
from evenkeel.kube.rest import Rest, RestError, quote_name, resource_path

NAMESPACE_PREFIX = "evenkeel-load-"
OBSERVE_PERMISSIONS = (
    Permission("get", "deployments", "apps"),
    Permission("list", "horizontalpodautoscalers", "autoscaling"),
    Permission("list", "pods"),
    Permission("list", "pods", "metrics.k8s.io"),
)
DEPLOY_PERMISSIONS = (
    Permission("create", "namespaces"),
    Permission("delete", "namespaces"),
    Permission("list", "replicasets", "apps"),
    *(Permission(verb, "deployments", "apps") for verb in ("create", "patch")),
    *(Permission(verb, "services") for verb in ("create", "patch")),
    *(Permission(verb, "horizontalpodautoscalers", "autoscaling") for verb in ("create", "patch")),
)


def run(name_or_control: str, settings: Settings, variant: str = "", rates: Rates | None = None) -> Result:
    """Run a load test, and once more if it has no verdict because other work starved the machine.

    Raises:
        UsageError: The test or its variant is unknown, it can't use `rates`, or disruption is not permitted.
        ClusterError: The cluster can't be reached.
        ValueError: The profile, the locustfile or an objective is invalid.
    """
    first, starved = _attempt(name_or_control, settings, variant, rates)
    if not starved:
        return first
    progress.report("the machine was starved; trying once more")
    second, _ = _attempt(name_or_control, settings, variant, rates)
    return msgspec.structs.replace(second, repeated=True, reason=f"{second.reason} (first attempt: {first.reason})")


def _attempt(name_or_control: str, settings: Settings, variant: str, rates: Rates | None) -> tuple[Result, bool]:
    """Run a load test once. Return its result, and whether starvation prevented a verdict."""
    scenario = catalogue.find_scenario(name_or_control)
    variant = variant or next(iter(scenario.variants))
    if variant not in scenario.variants:
        raise UsageError(f"{scenario.name}: unknown variant {variant!r}; choose from {', '.join(scenario.variants)}")
    if rates is not None and (variant == PROBES_VARIANT or not scenario.accepts_rates):
        raise UsageError(f"{scenario.name} chooses its own request rates; leave `rates` out")
    if rates is not None and not 0 < rates[0] < rates[1]:
        raise UsageError(f"{scenario.name}: rates={rates} has no peak; give a positive rate and then a higher one")
    if not settings.allow_disruption:
        raise UsageError(
            "a load test sends traffic to the cluster and changes its objects: permit it with --allow-disruption"
        )
    own_service = variant in USER_VARIANTS
    if variant == OWN_SERVICE_VARIANT and not settings.app_url:
        raise UsageError(
            "to run a load test against your own service, give both --app-url URL and --app NAMESPACE/DEPLOYMENT"
        )
    block = Block(
        without_fault(scenario.name, settings, OBSERVE_PERMISSIONS + (() if own_service else DEPLOY_PERMISSIONS))
    )
    cluster = block.run.context.cluster
    result = Result(
        name=scenario.name,
        title=scenario.title,
        variant=variant,
        controls=list(scenario.controls),
        driver=cluster.provider,
        verdict=UNKNOWN,
        started=timestamp(time.time()),
    )
    recording: Recording | None = None
    user_figures: list[LoadMetric] = []
    traffic_preflight.check(settings)
    cpu_usage = [cluster.cpu_usage()]
    try:
        if not (variant == OWN_SERVICE_VARIANT or cluster.confined_to):  # the block refuses a confined run
            node_port_url(cluster)
        with around_scenario(block):
            context = _create_context(block.run, settings, variant)
            context.rates = rates
            result.target = str(settings.app) if own_service else f"{context.namespace}/{SERVICE_UNDER_TEST}"
            try:
                with own_figures.measured(block.run, scenario.controls[0]) as user_figures:
                    began = time.monotonic()
                    scenario.run(context)
                result.reason = access.describe_lapse(context.rest, began)
            finally:
                cpu_usage.append(cluster.cpu_usage())
                recording = context.stop()
                private_files.write(context.record_directory / f"{scenario.name}.json", msgspec.json.encode(recording))
    except (LocustfileError, ObjectiveError) as error:
        result.reason = str(error)
    except NotApplicableError as error:
        result = msgspec.structs.replace(result, verdict=NOT_APPLICABLE, reason=str(error))
    except (ClusterError, TrafficError, LedgerError, GuardError, JournalError, RollbackError) as error:
        result.reason_code = block.conclusion().measured.reason_code
        result.reason = f"{type(error).__name__.removesuffix('Error')}: {error}"
    result.finished = timestamp(time.time())
    if recording is None:
        return result, False
    contention = starvation.contention(cpu_usage)
    starved_by = contention if contention is not None and contention.starved else None
    result = complete_result(result, scenario, recording, block.run.profile, user_figures, starved_by)
    # A test without figures did not run to its end, and its changes may still be in place.
    return result, starved_by is not None and result.verdict == UNKNOWN and bool(result.metrics)


def _unless_starved(figure: LoadMetric, contention: starvation.Contention) -> LoadMetric:
    missed_time_limit = figure.verdict == FAIL and figure.unit == "s" and not figure.at_least
    if missed_time_limit and figure.value is not None and contention.explains_delay(figure.value, figure.budget or 0.0):
        return msgspec.structs.replace(figure, verdict=UNKNOWN, why=f"the machine was starved: {contention}")
    return figure


def complete_result(
    result: Result,
    scenario: LoadScenario,
    recording: Recording,
    profile: Profile,
    user_figures: Sequence[LoadMetric] = (),
    starved_by: starvation.Contention | None = None,
) -> Result:
    """Return `result` with the recording's time series and, if the scenario ran to its end, its figures and verdict.

    `user_figures` are those of the user's locustfile and objectives.
    """
    origin = recording.time_origin
    marks = recording.marks
    series = [to_series(track, origin) for track in recording.tracks]
    if not result.reason:
        evaluation = Evaluation(scenario.controls[0], profile.budgets)
        scenario.evaluate(recording, evaluation)
        marks = [*marks, *evaluation.marks]
        series[0].latency_target_s = evaluation.latency_target_s
        figures = [*evaluation.figures, *user_figures]
        if starved_by is not None:
            figures = [_unless_starved(figure, starved_by) for figure in figures]
        decided, reason = verdict(figures, recording.inconclusive_reason)
        result = msgspec.structs.replace(result, metrics=figures, verdict=decided, reason=reason)
    events = [
        LoadEvent(t_s=round(mark.at - origin, 2), kind=mark.kind, what=mark.what)
        for mark in sorted(marks, key=lambda mark: mark.at)
    ]
    time_origin = timestamp(time.time() - time.monotonic() + origin)
    return msgspec.structs.replace(result, time_origin=time_origin, series=series, events=events)


def _create_context(run: ExperimentRun, settings: Settings, variant: str) -> LoadContext:
    """Return the load context. Unless the user's own service is tested, create a temporary namespace for it."""
    namespace = f"{NAMESPACE_PREFIX}{secrets.token_hex(3)}"
    base_directory = Path(settings.run_directory) if settings.run_directory else state_directory()
    directory = base_directory.absolute() / "loads" / namespace
    directory.mkdir(mode=private_files.DIRECTORY_MODE, parents=True)
    safety = run.active_session
    guarded = run.context.with_guard(safety.guard.check, run.monitor.change)
    context = LoadContext(guarded.cluster, guarded.rest, settings, run.profile, safety, namespace, variant, directory)
    if variant not in USER_VARIANTS:
        context.record_rollback(
            rollback(remove_namespace, f"remove namespace {namespace}", context.cluster, {"namespace": namespace})
        )
        labels = {"app.kubernetes.io/managed-by": "evenkeel", managed_namespace.CREATED_BY_RUN_LABEL: "true"}
        context.rest.post("/api/v1/namespaces", {"metadata": {"name": namespace, "labels": labels}})
    return context


@rollback_action("delete-load-namespace")
def remove_namespace(cluster: Cluster | None, namespace: str) -> None:
    """Delete a load test's namespace with everything in it, and wait until it is gone.

    Raises:
        RollbackError: No load test created the namespace, or it still exists after 60 s.
        RestError: An API request failed.
    """
    assert cluster is not None
    if not namespace.startswith(NAMESPACE_PREFIX):
        raise RollbackError(f"namespace {namespace!r} was not created by a load test, so it is not deleted")
    rest = Rest.for_cluster(cluster)
    path = f"/api/v1/namespaces/{quote_name(namespace)}"
    delete_options = {"gracePeriodSeconds": 0, "propagationPolicy": "Background"}
    for kind in ("autoscaling/v2/horizontalpodautoscalers", "apps/v1/deployments", "pods"):
        rest.delete(resource_path(kind, namespace), body=delete_options)
    rest.delete(path)
    for _ in attempts(within_s=60, every_s=0.25):
        with suppress(RestError):
            if rest.find(path, Object) is None:
                return
    raise RollbackError(
        f"namespace {namespace} still exists 60 s after its deletion: "
        f"see its conditions with `kubectl describe namespace {namespace}`"
    )
