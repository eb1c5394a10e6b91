"""Chooses the services of an observation, and the requests that are sent to them from this machine."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import FAULT_KINDS, Row
from evenkeel.chaos.application import Application, fixed_selector
from evenkeel.chaos.clients import user_probes
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.prober.config import Target
from evenkeel.chaos.prove.estimation import Estimates
from evenkeel.chaos.runner import UsageError
from evenkeel.chaos.settings import Settings
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest

HOW_TO_PROBE = "give it a probe with a `url` under `probes` in the policy, or name it and pass --app-url"


@dataclass(frozen=True)
class Subject:
    """One request to one service. `needs` are the services that it depends on, directly or not."""

    row: Row
    target: Target
    needs: frozenset[str] = frozenset()


def find_subjects(estimates: Estimates, settings: Settings, profile: Profile, rest: Rest) -> list[Subject]:
    """Return the requests with an external URL to the chosen services.

    Raises:
        UsageError: There is none, or one leads to a kind of workload that can't be probed.
        ProbeError: A probe can't be sent as it is defined.
        ClusterError: A Service or workload can't be read.
    """
    cluster = settings.open_cluster()
    rows = {row.name: row for row in estimates.matrix.rows}
    for key in profile.probes:
        namespace = key.partition("/")[0]
        if any(name.startswith(f"{namespace}/") for name in estimates.application.services):
            services = estimates.snapshot.list_in_namespace(Service, namespace)
            user_probes.require_service(key, [service.name for service in services])
    subjects = []
    for name, service in estimates.application.services.items():
        by_url = {key: [probe for probe in profile.probes.get(key, ()) if probe.url] for key in sorted(service.aliases)}
        probes = {key: each for key, each in by_url.items() if each}
        if not probes and not settings.app_url:
            continue
        context = ExperimentContext(cluster, rest, _applications(service.row), external_url=settings.app_url)
        resolved = user_probes.from_profile(context, replace(profile, probes=probes))
        if not context.applications or resolved.unmatched_services:
            raise UsageError(
                f"{name} can't be observed: its Service leads to no workload ({', '.join(FAULT_KINDS)}); "
                "remove its probes, or choose other services"
            )
        targets = [*resolved.outside, *user_probes.from_options(context, settings)]
        subjects += [Subject(service.row, replace(each, service=name), _needs(rows, name)) for each in targets]
    if not subjects:
        raise UsageError(f"no chosen service has a URL, so nothing would be observed: {HOW_TO_PROBE}")
    return subjects


def selectors(estimates: Estimates, subjects: list[Subject]) -> Mapping[str, Mapping[str, str]]:
    """Return the label selectors of the observed Services and of their dependencies, by NAMESPACE/NAME."""
    names = {name for subject in subjects for name in (subject.row.name, *subject.needs) if "/" in name}
    services = {name: estimates.snapshot.get_object(Service, *name.split("/", 1)) for name in names}
    return {name: fixed_selector(service) for name, service in services.items() if service is not None}


def _applications(row: Row) -> list[Application]:
    workloads = (reference.split(" ", 1) for reference in row.workloads)
    return [Application(kind, *name.split("/", 1)) for kind, name in workloads if kind in FAULT_KINDS]


def _needs(rows: Mapping[str, Row], name: str) -> frozenset[str]:
    reached = {name}
    while further := {each.service for known in reached & rows.keys() for each in rows[known].depends_on} - reached:
        reached |= further
    return frozenset(reached - {name})
