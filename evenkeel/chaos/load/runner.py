"""Runs a load scenario within a block and in its own namespace, and evaluates it."""

from __future__ import annotations

import secrets
from contextlib import ExitStack, nullcontext
from functools import partial
from pathlib import Path

import msgspec

from evenkeel.base import progress
from evenkeel.base.result.loads import Load as Result
from evenkeel.base.result.model import Experiment
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.timing import clock
from evenkeel.chaos.checks import starvation
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.traffic import preflight as traffic_preflight
from evenkeel.chaos.clients.traffic.locustfile import LocustfileError
from evenkeel.chaos.clients.traffic.objectives import ObjectiveError
from evenkeel.chaos.context.application import DEPLOYMENT, Application
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import own_traffic
from evenkeel.chaos.experiment.runner import without_fault
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.history import ClusterEvents, History, client_keys, judging_keys
from evenkeel.chaos.history.locust_recording import LocustRun
from evenkeel.chaos.history.record import ExperimentRecord
from evenkeel.chaos.load import catalogue, own_service, safeguards
from evenkeel.chaos.load.catalogue import UsageError
from evenkeel.chaos.load.context import SERVICE_UNDER_TEST, LoadContext, NotApplicableError, node_port_url
from evenkeel.chaos.load.judge import judge, request_limit
from evenkeel.chaos.load.load_block import around_scenario
from evenkeel.chaos.load.operations import LedgerError
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT, PROBES_VARIANT, USER_VARIANTS, LoadScenario
from evenkeel.chaos.load.traffic import Rates, TrafficError
from evenkeel.chaos.result import FAIL, UNKNOWN, Check, timestamp
from evenkeel.chaos.safety import temporary_namespace
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission
from evenkeel.chaos.safety.rollback import RollbackError
from evenkeel.chaos.safety.state import state_directory
from evenkeel.kube.clusters.cluster import ClusterError

ONLY_DEPLOYMENTS = "only a HorizontalPodAutoscaler of a Deployment is driven"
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


def run(
    name_or_control: str, settings: Settings, variant: str = "", rates: Rates | None = None, is_named: bool = True
) -> Result:
    """Run a load test, and once more if it has no verdict because other work starved the machine.

    `is_named` says whether the user has chosen the application. Otherwise the policy must permit its namespace.

    Raises:
        UsageError: The test or its variant is unknown, it can't use `rates`, or disruption is not permitted.
        ClusterError: The cluster can't be reached.
        ValueError: The profile, the locustfile or an objective is invalid.
    """
    first, starved = _attempt(name_or_control, settings, variant, rates, is_named)
    if not starved:
        return first
    progress.report("the machine was starved; trying once more")
    second, _ = _attempt(name_or_control, settings, variant, rates, is_named)
    return msgspec.structs.replace(second, repeated=True, reason=f"{second.reason} (first attempt: {first.reason})")


def _attempt(
    name_or_control: str, settings: Settings, variant: str, rates: Rates | None, is_named: bool
) -> tuple[Result, bool]:
    """Run a load test once. Return its result, and whether a lack of CPU on the machine prevented a verdict.

    An expected error in the scenario is not raised: it is recorded in the history, which is saved and judged.
    """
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
    is_users = variant in USER_VARIANTS
    if variant == OWN_SERVICE_VARIANT and not (settings.app_url or own_service.names_any(settings.load_profile())):
        raise UsageError(f"to run a load test against your own service, {own_service.NO_ADDRESS}")
    app = _application(settings) if is_users else None
    permissions = OBSERVE_PERMISSIONS + DEPLOY_PERMISSIONS
    if app is not None:
        # A confined run accepts only permissions with the placeholder, and puts its own namespace there.
        namespace = APP_NAMESPACE if settings.open_cluster().confined_to else app.namespace
        permissions = tuple(msgspec.structs.replace(right, namespace=namespace) for right in OBSERVE_PERMISSIONS)
    block = Block(without_fault(scenario.name, settings, permissions))
    cluster = block.run.context.cluster
    described = Experiment(
        name=scenario.name,
        title=scenario.title,
        variant=variant,
        target=str(settings.app) if is_users else "",
        driver=cluster.provider,
        verdict=UNKNOWN,
        started=timestamp(clock.unix_time()),
    )
    traffic_preflight.check(settings)
    cpu_usage = [cluster.cpu_usage()]
    times, record, recording, locust = FaultTimes(), ExperimentRecord(), LoadRecording(), None
    try:
        if is_users:
            if app is None or (variant == PROBES_VARIANT and app.kind != DEPLOYMENT):
                raise NotApplicableError(ONLY_DEPLOYMENTS)
            safeguards.require_consent(app, block.run.profile, cluster, is_named=is_named)
        elif not cluster.confined_to:  # `around_scenario` refuses a confined run
            # This raises unless Evenkeel created the cluster, so that no shared database gets a flood of writes.
            node_port_url(cluster)
        with around_scenario(block):
            if app is not None:
                safeguards.require_working_new_pods(block.run, app)
            context = _create_context(block.run, settings, variant)
            context.rates = rates
            described.target = described.target or f"{context.namespace}/{SERVICE_UNDER_TEST}"
            try:
                with safeguards.stopping(block.run, context) if is_users else nullcontext():
                    locust = _run_beside_own_traffic(block.run, scenario, context, times)
                if lapse := access.describe_lapse(context.rest, times.started):
                    record = ExperimentRecord(problems=(lapse,))
            finally:
                cpu_usage.append(cluster.cpu_usage())
                recording = context.stop()
    except (LocustfileError, ObjectiveError) as error:
        record = ExperimentRecord(problems=(str(error),))
    except NotApplicableError as error:
        record = ExperimentRecord(not_applicable=str(error))
    except (ClusterError, TrafficError, LedgerError, GuardError, JournalError, RollbackError) as error:
        described.reason_code = block.history.experiment.reason_code
        record = ExperimentRecord(problems=(f"{type(error).__name__.removesuffix('Error')}: {error}",))
        if trigger := block.run.trigger:
            described.reason_code = ReasonCode.STOPPED
        if is_users and trigger and trigger.met:
            stop = Check(name="stop-condition", verdict=FAIL, message=f"the load was stopped: {trigger.message}")
            record = ExperimentRecord(
                injected=True, proven=True, healthy=True, problems=record.problems, checks=(stop,)
            )
    described.finished = timestamp(clock.unix_time())
    history = History(
        experiment=described,
        record=record,
        policy=judging_keys(block.run.profile),
        client_keys=client_keys(block.run.profile),
        clock=block.run.clock,
        times=times,
        cluster=ClusterEvents(cpu_usage=cpu_usage),
        locust=locust,
        objectives=block.run.objectives,
        section=recording,
    )
    history = history_file.keep(history, settings.run_directory, f"{scenario.name}-{secrets.token_hex(3)}")
    result = judge(history, history.policy)
    contention = starvation.contention(cpu_usage)
    was_starved = contention is not None and contention.starved
    # A test without figures (`metrics`) did not run to its end. It must not be repeated, because its changes may still
    # be in place.
    return result, was_starved and result.verdict == UNKNOWN and bool(result.metrics)


def _application(settings: Settings) -> Application | None:
    """Return the user's application, or None if an autoscaler has a target of a kind that Evenkeel can't name."""
    try:
        return settings.applications[0]
    except ValueError:
        if str(settings.app).count("/") != 2:
            raise
        return None


def _run_beside_own_traffic(
    run: ExperimentRun, scenario: LoadScenario, context: LoadContext, times: FaultTimes
) -> LocustRun | None:
    objectives = None

    def begin() -> None:
        nonlocal objectives
        objectives = own_traffic.await_objectives(run)
        times.started = clock.now()

    with ExitStack() as stack:
        # This variant waits until the service is idle, so no other traffic may run. Only the objectives are read, from
        # the moment at which the scenario's first requests succeed.
        if context.variant == PROBES_VARIANT:
            traffic, context.on_baseline, times.started = None, begin, clock.now()
        else:
            limit = partial(request_limit, run.profile, scenario.controls[0])
            traffic = stack.enter_context(own_traffic.users(run, limit))
            begin()
        scenario.run(context)
        times.ended = clock.now()
        if traffic is not None:
            traffic.wait_until_conclusive(times.started)
        run.objectives = own_traffic.read_objectives(objectives, times.started, times.ended)
        return traffic.finish() if traffic else None


def _create_context(run: ExperimentRun, settings: Settings, variant: str) -> LoadContext:
    namespace = temporary_namespace.new_name(temporary_namespace.LOAD_PREFIX)
    base_directory = Path(settings.run_directory) if settings.run_directory else state_directory()
    directory = base_directory.absolute() / "loads" / namespace
    safety = run.active_session
    guarded = run.context.with_guard(safety.guard.check, run.monitor.change)
    context = LoadContext(guarded.cluster, guarded.rest, settings, run.profile, safety, namespace, variant, directory)
    context.loads_users_service = variant in USER_VARIANTS
    if not context.loads_users_service:
        context.record_rollback(temporary_namespace.removal(context.cluster, namespace))
        temporary_namespace.create(context.rest, namespace)
    return context
