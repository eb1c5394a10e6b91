"""Tells `allowed_outage` which service each client of an experiment measures."""

from __future__ import annotations

from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass
from functools import cache, partial
from math import inf

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.prober.config import OBSERVED_ONLY_KINDS, Target
from evenkeel.chaos.clients.probes import routes
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import DEPLOYMENT, Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.model.impact.outage_limit import NO_LIMIT, OutageLimit, ServiceClass, allowed_outage, classify
from evenkeel.model.simulation.builders.model import build_model
from evenkeel.model.simulation.model import Backend

ServiceClasses = Mapping[str, Mapping[str, ServiceClass]]
"""For each application under test, such as "Deployment shop/web", the class of each Service by NAMESPACE/NAME."""


@dataclass(frozen=True)
class ClientLimits:
    """The limits of an experiment's clients. `stopped` has the kinds of probe that the fault stops by design."""

    profile: Profile
    settings: Settings
    fault: str
    stopped: Set[str]
    classes: ServiceClasses

    def of_probe(self, target: Target) -> OutageLimit:
        """Return the limit of a probe. What a test asserts applies only to the applications under test."""
        if target.kind in OBSERVED_ONLY_KINDS:
            return NO_LIMIT
        if target.application in self.classes:
            return self._of_application(target.application, target.service, target.kind, self.settings.max_outage_s)
        tier = self._tier_by_name(target.application) if target.application else ""
        service = ServiceClass(tier, target.kind)
        return allowed_outage(self.profile, self.fault, service, intended=target.kind in self.stopped)

    def of_traffic(self, app: Application, override_s: float | None) -> OutageLimit:
        """Return the limit of each request of the locustfile, which is that of `app` unless it has its own."""
        return self._of_application(str(app), f"{app.namespace}/{app.service}", "app", override_s)

    def _of_application(self, workload: str, service: str, kind: str, override_s: float | None) -> OutageLimit:
        """A request that may go through any of the workload's Services has the strictest of their limits."""
        by_service = self.classes[workload]
        candidates = [by_service[service]] if service in by_service else list(by_service.values())
        limits = (
            allowed_outage(
                self.profile,
                self.fault,
                candidate._replace(kind=kind),
                override_s=override_s,
                must_survive=self.settings.must_survive,
                intended=kind in self.stopped,
            )
            for candidate in candidates or [ServiceClass(self._tier_by_name(workload))]
        )
        return min(limits, key=lambda limit: inf if limit.seconds is None else limit.seconds)

    def _tier_by_name(self, workload: str) -> str:
        return self.profile.tier_of([], [workload.partition(" ")[2]])


def read_classes(context: ExperimentContext, settings: Settings, profile: Profile) -> ServiceClasses:
    """Return the classes that the failure matrix gives to the Services of the applications under test.

    Nothing is read for an application whose Services can't change its limit.

    Raises:
        RestError: The policy has tiers, and the Services that they may match can't be read.
    """
    has_tiers = any(tier.match for tier in profile.tiers.values())
    backends = cache(partial(_read_backends, settings, profile))

    def read(app: Application) -> Mapping[str, ServiceClass]:
        may_elect_leader = app.kind != DEPLOYMENT
        modelled = classes_in_model(profile, backends(app.namespace), app) if has_tiers or may_elect_leader else {}
        return modelled or (_classes_by_selector(context.rest, profile, app) if has_tiers else {})

    return {str(app): read(app) for app in context.applications}


def classes_in_model(profile: Profile, backends: Sequence[Backend], app: Application) -> Mapping[str, ServiceClass]:
    """Return the class of each Service that leads to `app`, by NAMESPACE/NAME."""
    return {
        "/".join(service.key): classify(profile, backend)
        for backend in backends
        if any(workload.reference == str(app) for workload in backend.workloads)
        for service in backend.services
    }


def _read_backends(settings: Settings, profile: Profile, namespace: str) -> Sequence[Backend]:
    try:
        return build_model(replace(settings, namespace=namespace).read_snapshot(), profile).cluster.backends
    except (ClusterError, Unreadable):  # a fault needs fewer permissions than the model does
        return ()


def _classes_by_selector(rest: Rest, profile: Profile, app: Application) -> Mapping[str, ServiceClass]:
    template = application.workload(rest, app).spec.template
    services = rest.items(resource_path("services", app.namespace), Service)
    names = [f"{app.namespace}/{service.name}" for service in services if routes.selects(service, template)]
    return {name: ServiceClass(profile.tier_of([name, *names], [f"{app.namespace}/{app.name}"])) for name in names}
