"""Turns a test's arguments `on`, `app` and `target` into what a fault is aimed at."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context import aim, application
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import selection
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.kubeconfig import default_namespace
from evenkeel.kube.rest import Rest


def arguments(
    name: str, run: Settings, *, on: str | None, app: str | None, target: str, run_names_app: bool
) -> dict[str, Any]:
    """Return the settings `on` and `app` for the fault `name`. The test fails if a pod's owner can't be found.

    Raises:
        ValueError: `on` is malformed, or can't be combined with the fault or with `target`.
    """
    __tracebackhide__ = True
    if on is None:
        return {"app": app}
    named = aim.parse(on)
    if isinstance(named, aim.NamedPod) and not named.namespace:
        named = replace(named, namespace=namespace(run, app, run_names_app))
    experiment, fault = runner.find_experiment(name, target)
    selection.check_aim(experiment, fault, named)
    if target in fault.choosing_targets:
        raise ValueError(f"{name}: target={target!r} and on={on!r} both choose the victim; leave out one of them")
    if app is not None or not isinstance(named, aim.NamedPod):
        return {"on": named, "app": app}
    rest = Rest.for_cluster(run.open_cluster())
    try:
        return {"on": named, "app": (application.owner_of(rest, named.read(rest)),)}
    except ClusterError as error:
        raise pytest.fail.Exception(f"{name}: {error}", pytrace=False) from None


def default_target(name: str, settings: Settings) -> str:
    """Return the target for a test that names none: that of the busiest zone, or else an empty string."""
    chooses_zone = settings.on is None and runner.find_experiment(name)[1].id == ZoneOutage.id
    return runner.busiest_target(name, settings) if chooses_zone else ""


def without_unneeded_application(name: str, target: str, settings: Settings) -> Settings:
    """Return a block's settings without the default application, unless the fault or a stop condition needs one."""
    experiment, fault = runner.find_experiment(name, target)
    is_needed = is_probed(settings) or selection.needs_application(fault, experiment.target, settings.on)
    return settings if is_needed else replace(settings, app=())


def is_probed(settings: Settings) -> bool:
    """Return whether a limit on outages makes every block probe an application."""
    return bool(settings.stop_after_outage or settings.load_profile().stop.outage_s)


def namespace(run: Settings, app: str | None, run_names_app: bool) -> str:
    """Return the namespace of an object that a test names without one."""
    if app is not None:
        return application.parse(app, run.namespace)[0].namespace
    if run_names_app:
        return run.applications[0].namespace
    cluster = run.open_cluster()
    return cluster.confined_to or default_namespace(cluster.kubeconfig, cluster.context) or "default"
