"""Resolves a test's arguments `on`, `app` and `target` into the object that a fault hits and its application.

`run` is the settings of the pytest run, and `run_names_app` says whether the user chose an application with `--app`.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.audit.expect import Expect
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.context import aim, application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import runs_in_effect
from evenkeel.chaos.experiment.steps import selection
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.victim import NoVictimError
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.kubeconfig import default_namespace
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from evenkeel.testing.pod_selector import PodSelector
lazy from evenkeel.chaos.faults.files.activities import is_namespace_name


def arguments(
    experiment: Experiment,
    fault: Fault,
    run: Settings,
    *,
    on: str | PodSelector | None,
    app: str | None,
    variant: str,
    run_names_app: bool,
) -> dict[str, Any]:
    """Return the settings `on` and `app` for a fault. Without `app`, the owners of the named pods are the application.

    Raises `ValueError` if `on` is malformed, or can't be combined with the fault or with `variant`.
    """
    __tracebackhide__ = True
    if on is None:
        return {"app": app}
    try:
        named = _named(on, run, app, run_names_app)
        selection.check_aim(experiment, fault, named)
        if variant in fault.choosing_variants:
            raise ValueError(
                f"{experiment.name}: target={variant!r} and on={on!r} both choose the victim; leave out one of them"
            )
        return {"on": named, "app": _owners(run, named) if app is None else app}
    except ClusterError as error:
        raise pytest.fail.Exception(f"{experiment.name}: {error}", pytrace=False) from None


def _named(on: str | PodSelector, run: Settings, app: str | None, run_names_app: bool) -> aim.Aim:
    if isinstance(on, PodSelector):
        return _selected(on, namespace(run, app, run_names_app) if on.namespace is None else on.namespace, run, app)
    named = aim.parse(on)
    if isinstance(named, aim.NamedPod) and not named.namespace:
        return replace(named, namespace=namespace(run, app, run_names_app))
    return named


def _owners(run: Settings, named: aim.Aim) -> tuple[application.Application, ...] | None:
    if isinstance(named, aim.NamedPod):
        rest = Rest.for_cluster(run.open_cluster())
        return (application.owner_of(rest, named.read(rest)),)
    return named.applications if isinstance(named, aim.LabelledPods) else None


def _selected(selector: PodSelector, namespace: str, run: Settings, app: str | None) -> aim.Aim:
    """Return an aim at the pods (of `app`, if given) that match now. Raises `ClusterError` if none is suitable."""
    if not is_namespace_name(namespace):
        raise ValueError(f"namespace={namespace!r}: name exactly one namespace")
    cluster = run.open_cluster()
    rest = Rest.for_cluster(cluster)
    pods = aim.pods_with(rest, namespace, selector.labels)
    owners = () if app is None else (application.resolve(rest, application.parse(app, run.namespace)[0]),)
    if owners:
        own = {pod.metadata.uid for pod in ExperimentContext(cluster, rest, owners).app_pods()}
        pods = [pod for pod in pods if pod.metadata.uid in own]
    if not pods:
        raise NoVictimError(
            f"no pod{f' of {app}' if app else ''} in namespace {namespace} matches {selector.labels}; "
            f"see `kubectl get pods -n {namespace} --show-labels`"
        )
    pods = _selectable(pods, selector)
    if not selector.takes_all:
        return aim.NamedPod(namespace, pods[0].name, selector.labels)
    return aim.LabelledPods(owners or _distinct_owners(rest, pods), selector.labels)


def _selectable(pods: list[Pod], selector: PodSelector) -> list[Pod]:
    """Return the pods that a fault may hit: those that no active fault hits, and that are safe to choose by label.

    Raises `NoVictimError` if none is left for `one_pod`, or if any pod is excluded for `all_pods`.
    """
    footprints = [footprint for run in runs_in_effect() for footprint in run.injection.footprints]
    reasons = {
        pod.name: "is hit by another fault"
        if any(footprint.takes(pod) for footprint in footprints)
        else aim.why_not_selectable(pod)
        for pod in pods
    }
    selectable = [pod for pod in pods if not reasons[pod.name]]
    required = len(pods) if selector.takes_all else 1
    if len(selectable) < required:
        listed = join_truncated([f"{name} {reason}" for name, reason in reasons.items() if reason])
        raise NoVictimError(f"of the pods with {selector.labels}, {listed}; narrow the labels, add app=, or name a pod")
    return selectable


def _distinct_owners(rest: Rest, pods: list[Pod]) -> tuple[application.Application, ...]:
    """Return the owners of the pods. Raises `NoVictimError` if owners of different kinds have the same name."""
    owners: dict[str, application.Application] = {}
    for pod in pods:
        owner = application.owner_of(rest, pod)
        # A history groups pods by the name of their owner, without its kind.
        if (first := owners.setdefault(owner.name, owner)).kind != owner.kind:
            raise NoVictimError(f"the recoveries of {first} and {owner} can't be told apart; choose one with app=")
    return tuple(owners.values())


def with_default_variant(experiment: Experiment, fault: Fault, settings: Settings) -> Experiment:
    """For a test that gives no variant, a zone outage hits the zone with the most Ready pods of the application."""
    if settings.on is None and fault.id == ZoneOutage.id:
        return replace(experiment, variant=runner.busiest_variant(experiment, fault, settings))
    return experiment


def without_unneeded_application(experiment: Experiment, fault: Fault, settings: Settings) -> Settings:
    """Return a block's settings without the default application, unless the fault or a stop condition needs one."""
    is_needed = is_probed(settings) or selection.needs_application(fault, experiment.variant, settings.on)
    return settings if is_needed else replace(settings, app=())


def is_probed(settings: Settings) -> bool:
    """Return whether a stop condition limits the length of outages. Every block must then probe an application."""
    return bool(settings.stop_after_outage or settings.load_profile().stop.outage_s)


def namespace(run: Settings, app: str | None, run_names_app: bool) -> str:
    if app is not None:
        return application.parse(app, run.namespace)[0].namespace
    if run_names_app:
        return run.applications[0].namespace
    cluster = run.open_cluster()
    return cluster.confined_to or default_namespace(cluster.kubeconfig, cluster.context) or "default"


def available_variants(fault: Fault, cluster: Cluster, expect: Expect) -> Iterator[str]:
    for variant in fault.variants:
        missing = fault.requirements.variant_capabilities.get(variant, frozenset()) - cluster.capabilities
        if missing:
            reasons = "; ".join(cluster.unsupported_reason(capability) for capability in sorted(missing))
            expect.note(f"fault {fault.id} was not run with target {variant}: {reasons}")
        else:
            yield variant
