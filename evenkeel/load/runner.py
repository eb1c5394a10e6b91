"""Runs one play safely: preflight, watchdog, Lease, a namespace of its own; then judges what was recorded."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import msgspec

from evenkeel.chaos import access, starvation, watch
from evenkeel.chaos.procedure.preparation import not_permitted
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, PASS, UNKNOWN, timestamp
from evenkeel.chaos.settings import Settings
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.confidentiality import private_files
from evenkeel.kube import own_namespace
from evenkeel.kube.objects.base import Object
from evenkeel.kube.rest import Rest, RestError, name, resource
from evenkeel.load import catalogue, judging
from evenkeel.load.catalogue import UsageError
from evenkeel.load.operations import LedgerError
from evenkeel.load.play import OWN, Play
from evenkeel.load.recording import Recording
from evenkeel.load.series import series
from evenkeel.load.stage import SUBJECT, AbsentError, Stage, address
from evenkeel.load.traffic import TrafficError
from evenkeel.profile import Profile
from evenkeel.result.loads import Figure, Moment
from evenkeel.result.loads import Load as Result
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.safety import ground, preflight
from evenkeel.safety.guard import GuardError
from evenkeel.safety.guarded import GuardedRest
from evenkeel.safety.journal import JournalError
from evenkeel.safety.lease import LeaseBusyError
from evenkeel.safety.preflight import Permission, RefusedError
from evenkeel.safety.state import state_directory
from evenkeel.safety.undo import UndoError, rollback, undoes
from evenkeel.timing.waiting import attempts

PREFIX = "evenkeel-load-"
HEALTHY_WITHIN_S = 30.0
NAMESPACE_GONE_S = 90.0
LOOKING = (
    Permission("get", "deployments", "apps"),
    Permission("list", "horizontalpodautoscalers", "autoscaling"),
    Permission("list", "pods"),
    Permission("list", "pods", "metrics.k8s.io"),
    Permission("create", "leases", "coordination.k8s.io", ground.NAMESPACE),
)
MAKING = (
    Permission("create", "namespaces"),
    Permission("delete", "namespaces"),
    Permission("list", "replicasets", "apps"),
    *(Permission(verb, "deployments", "apps") for verb in ("create", "patch")),
    *(Permission(verb, "services") for verb in ("create", "patch")),
    *(Permission(verb, "horizontalpodautoscalers", "autoscaling") for verb in ("create", "patch")),
)


def run(id_: str, settings: Settings, variant: str = "") -> Result:
    """Run a load test, and once more if it has no verdict because other work starved the machine.

    Raises:
        UsageError: The test or its variant is unknown, or disruption is not permitted.
        ClusterError: The cluster can't be reached.
        ProfileError: The profile is invalid.
    """
    first, starved = _attempt(id_, settings, variant)
    if not starved:
        return first
    second, _ = _attempt(id_, settings, variant)
    second.reason += f" (first attempt: {first.reason})"
    return second


def _attempt(id_: str, settings: Settings, variant: str) -> tuple[Result, bool]:
    """Run a load test once. Return its result, and whether starvation prevented a verdict."""
    play = catalogue.play(id_)
    variant = variant or next(iter(play.variants))
    if variant not in play.variants:
        raise UsageError(f"{play.name}: unknown variant {variant!r}; choose from {', '.join(play.variants)}")
    if not settings.allow_disruption:
        raise UsageError("a load test loads the cluster and changes it: permit it with --allow-disruption")
    if variant == OWN and not settings.app_url:
        raise UsageError("to load your own service, give --host URL and --app NAMESPACE/DEPLOYMENT")
    cluster = settings.open_cluster()
    profile = settings.load_profile()
    made = Result(
        name=play.name,
        title=play.title,
        variant=variant,
        controls=list(play.controls),
        driver=cluster.provider,
        verdict=UNKNOWN,
        started=timestamp(time.time()),
    )
    if cluster.confined_to:
        made.reason = f"refused: this run is confined to {cluster.confined_to}, and a load test {NEEDS_CLUSTER}"
        return made, False
    recording: Recording | None = None
    cpu_usage = [cluster.cpu_usage()]
    try:
        with _staged(cluster, settings, profile, variant) as stage:
            made.target = settings.app if variant == OWN else f"{stage.namespace}/{SUBJECT}"
            began = time.monotonic()
            try:
                play.run(stage)
                made.reason = access.lapse(stage.rest, began)
            finally:
                cpu_usage.append(cluster.cpu_usage())
                recording = stage.stop()
                private_files.write(stage.record / f"{play.name}.json", msgspec.json.encode(recording))
    except AbsentError as error:
        made.verdict, made.reason = NOT_APPLICABLE, str(error)
    except (
        *(ClusterError, TrafficError, LedgerError, RefusedError, LeaseBusyError),
        *(GuardError, JournalError, UndoError),
    ) as error:
        made.reason = f"{type(error).__name__.removesuffix('Error')}: {error}"
    if recording is not None:
        conclude(made, play, recording, profile)
    made.finished = timestamp(time.time())
    contention = starvation.contention(cpu_usage)
    if made.verdict != FAIL or contention is None or not contention.starved:
        return made, False
    made.figures = [_unless_starved(figure, contention) for figure in made.figures]
    made.verdict, made.reason = judging.verdict(made.figures)
    return made, made.verdict == UNKNOWN


def _unless_starved(figure: Figure, contention: starvation.Contention) -> Figure:
    missed_time_limit = figure.verdict == FAIL and figure.unit == "s" and not figure.at_least
    if missed_time_limit and figure.value is not None and contention.explains(figure.value, figure.budget or 0.0):
        return msgspec.structs.replace(figure, verdict=UNKNOWN, why=f"the machine was starved: {contention}")
    return figure


def conclude(made: Result, play: Play, recording: Recording, profile: Profile) -> None:
    """Adds to a result what was recorded and, when it was played to its end, what that comes to."""
    zero, marks = recording.zero, recording.marks
    made.zero = timestamp(time.time() - time.monotonic() + zero)
    made.series = [series(track, zero) for track in recording.tracks]
    if not made.reason:
        judged = judging.Judgement(play.controls[0], profile.budgets)
        play.judge(recording, judged)
        marks = [*marks, *judged.marks]
        made.series[0].latency_target_s = judged.latency_target_s
        made.figures = judged.figures
        made.verdict, made.reason = judging.verdict(made.figures)
        if (doubt := recording.doubt) and made.verdict in (PASS, FAIL):
            made.verdict, made.reason = UNKNOWN, f"{doubt} (otherwise: {made.verdict}, {made.reason})"
    made.moments = [
        Moment(t_s=round(mark.at - zero, 2), kind=mark.kind, what=mark.what)
        for mark in sorted(marks, key=lambda mark: mark.at)
    ]


@contextmanager
def _staged(cluster: Cluster, settings: Settings, profile: Profile, variant: str) -> Iterator[Stage]:
    """A namespace of its own under the run's watchdog and Lease; everything is gone again afterwards, but for what the
    experiments of a run share (`evenkeel.chaos.watch.end`). For a service of the user's none is made: it is only
    loaded."""
    rest, own = Rest.of(cluster), variant == OWN
    if not own:
        address(cluster)
    _check(cluster, rest, settings, profile, LOOKING if own else (*LOOKING, *MAKING))
    namespace = f"{PREFIX}{secrets.token_hex(3)}"
    watching = watch.over(cluster)
    watching.guard.begin()
    try:
        watching.claim(rest)
        below = Path(settings.run_directory).absolute() if settings.run_directory else state_directory()
        record = below / "loads" / namespace
        record.mkdir(mode=private_files.DIRECTORY, parents=True)
        rest = GuardedRest(rest, watching.guard.check)
        stage = Stage(cluster, rest, settings, profile, watching, namespace, variant, record)
        if not own:
            stage.journal(
                rollback(remove_namespace, f"remove namespace {namespace}", cluster, {"namespace": namespace})
            )
            labels = {"app.kubernetes.io/managed-by": "evenkeel", own_namespace.MADE_BY: "true"}
            rest.post("/api/v1/namespaces", {"metadata": {"name": namespace, "labels": labels}})
        yield stage
    finally:
        left = watching.tidy(NAMESPACE_GONE_S)
    if left.failed:
        raise UndoError(f"not undone: {'; '.join(left.failed)}; run `evenkeel chaos heal`")


def _check(cluster: Cluster, rest: Rest, settings: Settings, profile: Profile, needed: tuple[Permission, ...]) -> None:
    """Whether the cluster may be loaded, and is well. Raises `RefusedError`."""
    refusals = not_permitted(settings, profile, cluster) + preflight.permissions(rest, needed)
    if refusals := refusals or preflight.settled(rest, HEALTHY_WITHIN_S):
        raise RefusedError(refusals)


@undoes
def remove_namespace(cluster: Cluster | None, namespace: str) -> None:
    """Remove a play's namespace with all that is in it; returns when it is gone. Raises `UndoError`, `RestError`."""
    assert cluster is not None
    if not namespace.startswith(PREFIX):
        raise UndoError(f"namespace {namespace!r} was not made by a load test")
    rest, path = Rest.of(cluster), f"/api/v1/namespaces/{name(namespace)}"
    now = {"gracePeriodSeconds": 0, "propagationPolicy": "Background"}
    for kind in ("autoscaling/v2/horizontalpodautoscalers", "apps/v1/deployments", "pods"):
        rest.delete(resource(kind, namespace), body=now)
    rest.delete(path)
    for _ in attempts(within_s=60, every_s=0.25):
        with suppress(RestError):
            if rest.find(path, Object) is None:
                return
    raise UndoError(f"namespace {namespace} still exists 60 s after its deletion: see its conditions")
