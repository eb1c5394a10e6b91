"""Reads the names by which a policy can give a tier to the applications under test."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache, partial

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.probes import routes
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import DEPLOYMENT, Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.model.impact.outage_limit import ServiceNames
from evenkeel.model.simulation.model import Backend
lazy from evenkeel.model.simulation.builders.model import build_model


def read(context: ExperimentContext, settings: Settings, profile: Profile) -> dict[str, dict[str, ServiceNames]]:
    """Return the names of each application's Services as the failure matrix knows them, for `ClientLimits.services`.

    The result is keyed by application, and then by the Service's NAMESPACE/NAME. The names are read even if the policy
    has no tiers, because the run may later be judged by another policy.

    Raises:
        RestError: The policy has tiers, and the Services that they may match can't be read.
    """
    has_tiers = any(tier.match for tier in profile.tiers.values())
    backends = cache(partial(_read_backends, settings, profile))

    def names_of(app: Application) -> dict[str, ServiceNames]:
        # Building the model of the cluster takes more requests and permissions than matching selectors. It is needed
        # only for tiers, and to recognize a system that elects a leader.
        may_elect_leader = app.kind != DEPLOYMENT
        modelled = in_model(backends(app.namespace), app) if has_tiers or may_elect_leader else {}
        try:
            return modelled or _by_selector(context.rest, app)
        except RestError:
            if has_tiers:
                raise
            return {}

    return {str(app): names_of(app) for app in context.applications}


def in_model(backends: Sequence[Backend], app: Application) -> dict[str, ServiceNames]:
    return {
        "/".join(service.key): ServiceNames.of(backend)
        for backend in backends
        if any(workload.reference == str(app) for workload in backend.workloads)
        for service in backend.services
    }


def _read_backends(settings: Settings, profile: Profile, namespace: str) -> Sequence[Backend]:
    try:
        return build_model(replace(settings, namespace=namespace).read_snapshot(), profile).cluster.backends
    except ClusterError, Unreadable:  # a fault needs fewer permissions than the model does
        return ()


def _by_selector(rest: Rest, app: Application) -> dict[str, ServiceNames]:
    """Return the same as `in_model`, but find the Services by their selectors, which needs fewer permissions."""
    template = application.workload(rest, app).spec.template
    services = rest.items(resource_path("services", app.namespace), Service)
    names = [f"{app.namespace}/{service.name}" for service in services if routes.selects(service, template)]
    return {name: ServiceNames([name, *names], [f"{app.namespace}/{app.name}"]) for name in names}
