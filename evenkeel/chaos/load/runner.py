"""Runs a load scenario with preflight checks, the watchdog, the Lease and its own namespace, and evaluates it."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

import msgspec

from evenkeel.base import progress
from evenkeel.base.confidentiality import private_files
from evenkeel.base.profile import Profile
from evenkeel.base.result.loads import Load as Result
from evenkeel.base.result.loads import LoadEvent, LoadMetric
from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import starvation
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.traffic import preflight as traffic_preflight
from evenkeel.chaos.clients.traffic.locustfile import LocustfileError
from evenkeel.chaos.clients.traffic.objectives import ObjectiveError
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps.preparation import not_permitted
from evenkeel.chaos.load import catalogue, own_traffic
from evenkeel.chaos.load.catalogue import UsageError
from evenkeel.chaos.load.context import SERVICE_UNDER_TEST, LoadContext, NotApplicableError, node_port_url
from evenkeel.chaos.load.evaluation import Evaluation, verdict
from evenkeel.chaos.load.operations import LedgerError
from evenkeel.chaos.load.recording import Recording
from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT, LoadScenario
from evenkeel.chaos.load.series import to_series
from evenkeel.chaos.load.traffic import Rates, TrafficError
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, UNKNOWN, timestamp
from evenkeel.chaos.safety import preflight, run_namespace, safety_session
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.guarded import GuardedRest, guarded
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.preflight import Permission, RefusedError
from evenkeel.chaos.safety.rollback import RollbackError, rollback, rollback_action
from evenkeel.chaos.safety.state import state_directory
from evenkeel.kube import managed_namespace
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.base import Object
from evenkeel.kube.rest import Rest, RestError, quote_name, resource_path

NAMESPACE_PREFIX = "evenkeel-load-"
HEALTH_TIMEOUT_S = 30.0
CLEANUP_TIMEOUT_S = 90.0
OBSERVE_PERMISSIONS = (
    Permission("get", "deployments", "apps"),
    Permission("list", "horizontalpodautoscalers", "autoscaling"),
    Permission("list", "pods"),
    Permission("list", "pods", "metrics.k8s.io"),
    Permission("create", "leases", "coordination.k8s.io", run_namespace.NAMESPACE),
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
    if rates is not None and not scenario.accepts_rates:
        raise UsageError(f"{scenario.name} chooses its own request rates; leave `rates` out")
    if rates is not None and not 0 < rates[0] < rates[1]:
        raise UsageError(f"{scenario.name}: rates={rates} has no peak; give a positive rate and then a higher one")
    if not settings.allow_disruption:
        raise UsageError(
            "a load test sends traffic to the cluster and changes its objects: permit it with --allow-disruption"
        )
    if variant == OWN_SERVICE_VARIANT and not settings.app_url:
        raise UsageError(
            "to run a load test against your own service, give both --app-url URL and --app NAMESPACE/DEPLOYMENT"
        )
    cluster = settings.open_cluster()
    profile = settings.load_profile()
    result = Result(
        name=scenario.name,
        title=scenario.title,
        variant=variant,
        controls=list(scenario.controls),
        driver=cluster.provider,
        verdict=UNKNOWN,
        started=timestamp(time.time()),
    )
    if cluster.confined_to:
        result.reason = f"refused: this run is confined to {cluster.confined_to}, and a load test {NEEDS_CLUSTER}"
        result.reason_code = ReasonCode.NEEDS_CLUSTER
        return result, False
    recording: Recording | None = None
    own_figures: list[LoadMetric] = []
    traffic_preflight.check(settings)
    cpu_usage = [cluster.cpu_usage()]
    try:
        with _load_context(cluster, settings, profile, variant) as context:
            context.rates = rates
            result.target = (
                str(settings.app) if variant == OWN_SERVICE_VARIANT else f"{context.namespace}/{SERVICE_UNDER_TEST}"
            )
            try:
                with own_traffic.measured(context, scenario.controls[0]) as own_figures:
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
    except (
        *(ClusterError, TrafficError, LedgerError, RefusedError, LeaseBusyError),
        *(GuardError, JournalError, RollbackError),
    ) as error:
        result.reason = f"{type(error).__name__.removesuffix('Error')}: {error}"
    result.finished = timestamp(time.time())
    if recording is None:
        return result, False
    contention = starvation.contention(cpu_usage)
    starved_by = contention if contention is not None and contention.starved else None
    result = complete_result(result, scenario, recording, profile, own_figures, starved_by)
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
    own_figures: Sequence[LoadMetric] = (),
    starved_by: starvation.Contention | None = None,
) -> Result:
    """Return `result` with the recording's time series and, if the scenario ran to its end, its figures and verdict.

    `own_figures` are those of the user's locustfile and objectives.
    """
    origin = recording.time_origin
    marks = recording.marks
    series = [to_series(track, origin) for track in recording.tracks]
    if not result.reason:
        evaluation = Evaluation(scenario.controls[0], profile.budgets)
        scenario.evaluate(recording, evaluation)
        marks = [*marks, *evaluation.marks]
        series[0].latency_target_s = evaluation.latency_target_s
        figures = [*evaluation.figures, *own_figures]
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


@contextmanager
def _load_context(cluster: Cluster, settings: Settings, profile: Profile, variant: str) -> Iterator[LoadContext]:
    """Yield a load context with its own namespace, under the run's watchdog and Lease, and clean up afterwards.

    What the experiments of a run share is kept. No namespace is created when the user's own service is loaded.
    """
    rest = Rest.for_cluster(cluster)
    own_service = variant == OWN_SERVICE_VARIANT
    if not own_service:
        node_port_url(cluster)
    _preflight(
        cluster,
        rest,
        settings,
        profile,
        OBSERVE_PERMISSIONS if own_service else (*OBSERVE_PERMISSIONS, *DEPLOY_PERMISSIONS),
    )
    namespace = f"{NAMESPACE_PREFIX}{secrets.token_hex(3)}"
    safety = safety_session.for_cluster(cluster)
    safety.guard.begin()
    earlier_entries = frozenset(entry.id for entry in safety.journal.entries())  # such as an enclosing fault
    try:
        safety.acquire_lease(rest)
        base_directory = Path(settings.run_directory).absolute() if settings.run_directory else state_directory()
        record_directory = base_directory / "loads" / namespace
        record_directory.mkdir(mode=private_files.DIRECTORY_MODE, parents=True)
        rest = GuardedRest(rest, safety.guard.check)
        guarded_cluster = guarded(cluster, safety.guard.check)
        context = LoadContext(guarded_cluster, rest, settings, profile, safety, namespace, variant, record_directory)
        if not own_service:
            context.record_rollback(
                rollback(remove_namespace, f"remove namespace {namespace}", cluster, {"namespace": namespace})
            )
            labels = {"app.kubernetes.io/managed-by": "evenkeel", managed_namespace.CREATED_BY_RUN_LABEL: "true"}
            rest.post("/api/v1/namespaces", {"metadata": {"name": namespace, "labels": labels}})
        yield context
    finally:
        cleanup = safety.clean_up(CLEANUP_TIMEOUT_S, keep=earlier_entries)
    if cleanup.failed:
        raise RollbackError(
            f"the load test's changes were not undone: {'; '.join(cleanup.failed)}; run `evenkeel cluster heal`"
        )


def _preflight(
    cluster: Cluster, rest: Rest, settings: Settings, profile: Profile, needed: tuple[Permission, ...]
) -> None:
    """Check that the cluster may be loaded and is healthy.

    Raises:
        RefusedError: A preflight check failed.
    """
    refusals = not_permitted(settings, profile, cluster) + preflight.require_permissions(rest, needed)
    if refusals := refusals or preflight.wait_until_healthy(
        lambda: preflight.ClusterState.read(rest), HEALTH_TIMEOUT_S
    ):
        raise RefusedError(refusals)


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
