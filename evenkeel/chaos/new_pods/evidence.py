"""The rule that a healthy pod is given up only on evidence that its replacement will do the same work.

Admission and the objects that a pod needs are checked each time. A workload is tried once per run, and again only if
its configuration changes: with a canary if it can have one, and otherwise with pods that only pull its images.
"""

from __future__ import annotations

import threading
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from contextvars import copy_context
from functools import partial
from http import HTTPStatus
from itertools import batched
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import Profile
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, run_concurrently
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.context import application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.new_pods import (
    canary,
    configuration,
    crashes,
    images,
    manual_steps,
    optional_mounts,
    responses,
    trial_pod,
)
from evenkeel.chaos.new_pods.configuration import Source
from evenkeel.chaos.new_pods.obstacle import RESTART_THEM, Cause, Obstacle
from evenkeel.chaos.new_pods.replacement import Replacement, admission_obstacle
from evenkeel.chaos.result import parse_timestamp
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.chaos.safety.irreversible import workload_name
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, allow
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError

_RIGHTS = (
    ("create delete get list", "", ("pods",)),
    ("get", "", ("pods/log", "configmaps", "secrets", "persistentvolumeclaims")),
    ("list", "", ("limitranges", "resourcequotas", "services")),
    ("get", "apps", ("deployments", "replicasets", "statefulsets", "daemonsets")),
)
PERMISSIONS = tuple(
    right for verbs, group, kinds in _RIGHTS for kind in kinds for right in allow(verbs, kind, group, APP_NAMESPACE)
)
"""What the rule needs in the namespace of each pod that is given up."""
MAX_AT_ONCE = 10
_PROBE = f"give the service a probe with `expect_text` in the policy, and room for a probe pod, or {RESTART_THEM}"
STARTED = clock.unix_time()  # an older pod shows nothing about the pods that would start now
_MAY_BE_CROWDING = (Cause.CRASHES, Cause.NOT_READY, Cause.FAILS_REQUESTS, Cause.UNCHECKED)


class _Trial(NamedTuple):
    sources: Sequence[Source]  # as they were then
    obstacle: Obstacle | None
    has_had_canary: bool


type _Attempt = Callable[[Replacement, Sequence[Source]], _Trial]

_trials: dict[tuple[str, ...], _Trial] = {}  # by cluster and workload
_locks: dict[tuple[str, ...], threading.Lock] = defaultdict(threading.Lock)


def known_obstacles(context: ExperimentContext, pods: Iterable[Pod]) -> list[Obstacle]:
    """Return what speaks against giving up `pods` as far as that is known without a change. Raises `RestError`."""
    return list(filter(None, (_check(context, old, None) for old in _by_workload(context, pods))))


def arisen_obstacles(context: ExperimentContext, pods: Iterable[Pod]) -> list[Obstacle]:
    """Return what speaks against replacing pods that were new themselves, for a rollback, which starts no trial."""
    found = []
    for old in _by_workload(context, pods):
        with suppress(RestError):  # a rollback is not given up for what can't be checked
            replacement = Replacement.read(context.rest, old)
            sources = [source for source in configuration.read(context.rest, replacement.pod) if source.is_readable]
            changed = _missing(replacement, sources) or _changed(replacement, sources, "see that new pods work")
            found.append(changed or admission_obstacle(context.rest, replacement))
    return list(filter(None, found))


def obstacles(
    context: ExperimentContext, settings: Settings, pods: Iterable[Pod], uncalled: Collection[str] = ()
) -> list[Obstacle]:
    """Try the workloads of `pods` at the same time, and return what speaks against giving these up.

    Requests are sent only to the context's applications. Those that are `uncalled` get no other request in this run
    than their default one. Raises what any change of the cluster raises.
    """
    workloads, ended = _by_workload(context, pods), threading.Event()
    if workloads and not safety_session.holds_lease(context.cluster):
        safety_session.for_cluster(context.cluster).acquire_lease(context.rest)

    def checkpoint() -> None:
        if ended.is_set():  # a signal reaches only the caller's thread
            raise ClusterError("the run has ended")
        context.checkpoint()

    def check(index: int, *, is_alone: bool) -> Obstacle | None:
        old = workloads[index]
        own = [app for app in context.applications if application.owns(context.rest, app)(old[0])]
        about = replace(context, applications=own[:1], checkpoint=checkpoint)

        def attempt(replacement: Replacement, sources: Sequence[Source]) -> _Trial:
            trial = _try(about, settings, replacement, sources, is_uncalled=workload_name(old[0]) in uncalled)
            # Pods that start together may starve each other, or use up the quota.
            is_unclear = trial.obstacle is not None and trial.obstacle.cause in _MAY_BE_CROWDING
            if is_unclear and not (is_alone or replacement.changes(sources)):
                crowded.append(index)
            return trial

        return _check(about, old, attempt)

    found: dict[int, Obstacle | None] = {}
    crowded: list[int] = []
    caller = copy_context()  # which shows progress
    try:
        for batch in batched(range(len(workloads)), MAX_AT_ONCE, strict=False):
            found |= run_concurrently(
                lambda index: caller.copy().run(check, index, is_alone=len(workloads) == 1), batch
            )
        for index in crowded:
            del _trials[_key(context, workloads[index])]
            found[index] = check(index, is_alone=True)
    finally:
        ended.set()
    return list(filter(None, found.values()))


def _by_workload(context: ExperimentContext, pods: Iterable[Pod]) -> list[list[Pod]]:
    """Return the Ready pods of each workload that has a healthy one among `pods`, with such a pod first."""
    if context.cluster.disposable:
        return []

    def is_healthy(pod: Pod) -> bool:
        return pod.ready and bool(workload_name(pod)) and not context.is_lost_to_others(pod)

    first = {workload_name(pod): pod for pod in reversed(list(pods)) if is_healthy(pod)}
    workloads = {name: [pod] for name, pod in sorted(first.items())}
    for namespace in {pod.namespace for pod in first.values()}:
        for pod in filter(is_healthy, read_pods(context.rest, namespace)):
            if (old := workloads.get(workload_name(pod))) and pod.metadata.uid != old[0].metadata.uid:
                old.append(pod)
    return list(workloads.values())


def _key(context: ExperimentContext, old: Sequence[Pod]) -> tuple[str, ...]:
    return *safety_session.cluster_key(context.cluster), workload_name(old[0])


def _check(context: ExperimentContext, old: Sequence[Pod], attempt: _Attempt | None) -> Obstacle | None:
    """Without `attempt`, no pod is started."""
    key = _key(context, old)
    with _locks[key]:
        if key in _trials and context.other_faults:  # what such a fault keeps from a new pod returns with its rollback
            return _trials[key].obstacle
        try:
            return _examine(context, Replacement.read(context.rest, old), attempt)
        except RestError as error:
            if error.status != HTTPStatus.FORBIDDEN:
                return Obstacle(key[-1], f"new pods could not be tried: {error}", "try again", Cause.UNCHECKED)
            if all(map(_is_of_this_run, old)):
                return None
            remedy = f"grant what `evenkeel cluster role -n {old[0].namespace}` prints"
            return Obstacle(key[-1], f"new pods can't be tried: {error}", remedy, Cause.UNCHECKED)


def _examine(context: ExperimentContext, replacement: Replacement, attempt: _Attempt | None) -> Obstacle | None:
    sources = configuration.read(context.rest, replacement.pod)
    at_admission = _missing(replacement, sources) or admission_obstacle(context.rest, replacement)
    if at_admission and at_admission.cause is not Cause.CHANGED_CONFIGURATION:  # a canary may settle that
        return at_admission
    if doubt := manual_steps.label_obstacle(context.rest, replacement):
        return doubt
    if not any(map(_is_of_this_run, replacement.old)) and (doubt := manual_steps.gate_obstacle(replacement)):
        return doubt
    key = _key(context, replacement.old)
    trial = _trials.get(key)
    if trial and [each.content for each in trial.sources] != [each.content for each in sources]:
        trial = None
    if all(map(_is_of_this_run, replacement.old)) and not replacement.changes(sources):
        trial = trial if trial and not trial.obstacle else None  # the running pods are new ones themselves
    elif trial is None and attempt:
        trial = _trials[key] = attempt(replacement, sources)
    elif trial is None:
        has_canary = not context.other_faults and canary.is_possible(context.rest, replacement)
        return None if has_canary else at_admission or _doubt_without_canary(context, replacement, sources)
    if trial and (trial.obstacle or trial.has_had_canary):
        return trial.obstacle
    return at_admission or (_await_new(context, replacement) if attempt else None)


def _is_of_this_run(pod: Pod) -> bool:
    created = pod.metadata.creation_timestamp
    return created is None or parse_timestamp(created) >= STARTED


def _missing(replacement: Replacement, sources: Sequence[Source]) -> Obstacle | None:
    missing = " and ".join(f"{source.name} {source.missing}" for source in sources if source.missing)
    return replacement.obstacle(Cause.MISSING_OBJECT, f"no new pod can start: {missing}") if missing else None


def _changed(replacement: Replacement, sources: Sequence[Source], remedy: str) -> Obstacle | None:
    if changes := replacement.changes(sources):
        observed = configuration.after(changes, "nothing shows that a new pod would do the same work")
        return replacement.obstacle(Cause.CHANGED_CONFIGURATION, observed, remedy)
    if unread := [source.name for source in sources if not source.is_readable]:
        observed = f"{' and '.join(unread)} may have changed since the running pods started"
        return replacement.obstacle(Cause.UNCHECKED, observed, "grant `get` on what its pods use")
    return None


def _doubt_without_canary(
    context: ExperimentContext, replacement: Replacement, sources: Sequence[Source]
) -> Obstacle | None:
    oldest = min(replacement.old, key=lambda pod: pod.metadata.creation_timestamp or "")
    has_started_without = partial(optional_mounts.has_started_without, context.rest.client, oldest)
    if lost := " and ".join(each.name for each in sources if each.is_absent and not has_started_without(each.name)):
        observed = f"the optional {lost} may have been deleted since the running pods started"
        remedy = f"create it, even empty, or remove the reference, and {RESTART_THEM}"
        return replacement.obstacle(Cause.CHANGED_CONFIGURATION, observed, remedy)
    return _changed(replacement, sources, RESTART_THEM)


def _try(
    context: ExperimentContext,
    settings: Settings,
    replacement: Replacement,
    sources: Sequence[Source],
    *,
    is_uncalled: bool,
) -> _Trial:
    progress.report(f"trying a new pod of {workload_name(replacement.old[0])}")
    profile, outcome, requests = settings.load_profile(), None, []
    # The fault of another block may keep a canary from working, or be escaped by it.
    if not context.other_faults and canary.is_possible(context.rest, replacement):
        requests = responses.requests(context, profile)
        outcome = canary.run(context, replacement, requests)
    if outcome is None:
        obstacle = _doubt_without_canary(context, replacement, sources) or images.obstacle(context, replacement)
        return _Trial(sources, obstacle, has_had_canary=False)
    if outcome.cause:
        changes = [*replacement.changes(sources), *outcome.other_images]
        obstacle = replacement.obstacle(outcome.cause, configuration.after(changes, outcome.observed))
    elif outcome.other_images:
        obstacle = images.unreleased(replacement, outcome.other_images)
    elif not _can_send_to_canary(context, settings, profile):
        obstacle = _changed(replacement, sources, RESTART_THEM)
    elif outcome.has_served and _are_representative(requests, profile, is_uncalled=is_uncalled):
        obstacle = None
    else:
        obstacle = _changed(replacement, sources, _PROBE)
    return _Trial(sources, obstacle, has_had_canary=True)


def _can_send_to_canary(context: ExperimentContext, settings: Settings, profile: Profile) -> bool:
    has_other_clients = profile.journeys or settings.app_url or locustfile.configured(settings, profile)
    return bool(context.applications) and not has_other_clients


def _are_representative(requests: Iterable[responses.Request], profile: Profile, *, is_uncalled: bool) -> bool:
    """A default page that works says nothing about the requests of a caller, or of a test."""
    return any(each.probe.from_profile for each in requests) or (is_uncalled and not profile.probes)


def _await_new(context: ExperimentContext, replacement: Replacement) -> Obstacle | None:
    """Where no canary has shown it, see a pod that has started during this run stay healthy, if there is one."""
    new = [pod for pod in replacement.old if _is_of_this_run(pod)]
    if not new or any(map(canary.has_stayed_healthy, new)):
        return None
    first = min(new, key=lambda pod: pod.metadata.creation_timestamp or "")
    progress.report(f"waiting until Pod {first.namespace}/{first.name} has stayed healthy")
    for _ in attempts(2 * canary.MAX_HEALTHY_S, trial_pod.POLL_S):
        context.checkpoint()
        if (pod := context.pod(first.namespace, first.name)) is None or canary.has_stayed_healthy(pod):
            return None
        if pod.restarts > first.restarts:  # an earlier fault may have restarted it
            changes = replacement.changes(configuration.read(context.rest, pod))
            observed = configuration.after(changes, f"the new Pod {pod.name} {crashes.crash(context.rest, pod)}")
            return replacement.obstacle(Cause.CRASHES, observed)
    return replacement.obstacle(Cause.NOT_READY, f"the new Pod {first.name} did not stay Ready")
