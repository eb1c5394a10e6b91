"""Says which of a run's requests may write, and about how many there will be. It shows no body, header or query."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from evenkeel.base.profile import Profile, fields
from evenkeel.base.profile.acceptance import accepts_untested
from evenkeel.base.result.loads import autoscaler_test
from evenkeel.chaos.clients.functions import journeys
from evenkeel.chaos.clients.probes import service_requests
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.load import own_service, safeguards, surge
from evenkeel.chaos.load.scenarios.autoscaling import Autoscaling
from evenkeel.chaos.prove.plan.model import Application
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.report.matrix import format_estimate

HEADING = "Requests that may write:"
UNKNOWN = "Evenkeel can't know whether it writes"


class Faults(NamedTuple):
    """The time in which the clients of the planned faults send. `is_limit` says that there is no plan yet."""

    application: Application
    seconds: float
    is_limit: bool = False

    def amount(self, rate: float) -> str:
        bound = "up to about" if self.is_limit else "about"
        return f"{rate:.3g} a second, {bound} {_rounded(rate * self.seconds)} in {format_estimate(self.seconds)}"


def section(*lines: str) -> str:
    return "\n  ".join([HEADING, *lines]) if lines else ""


def of_faults(settings: Settings, profile: Profile, faults: Faults) -> Iterator[str]:
    """Yield a line for each client of the planned faults that may write."""
    if not faults.seconds:
        return
    for key, probes in profile.probes.items():
        tested = (service for service in faults.application.services.values() if not service.unsupported_reason)
        if any(key in service.aliases for service in tested):
            for request in map(_without_secrets, filter(_may_write, probes)):
                rate = sum(1 / variant.interval_s for variant in service_requests.as_real_clients([request]))
                yield f"{request.request} to {key}: {faults.amount(rate)}."
    for reference in profile.journeys:
        yield f"Journey {journeys.Journey(reference).name}: {faults.amount(journeys.RATE)}. {UNKNOWN}."
    if file := _locustfile(settings, profile):
        users = settings.locust_users or profile.traffic.users
        yield f"Locustfile {file}: {users} users during faults. {UNKNOWN}, or how often."
    if settings.data_url:
        yield f"The writes of --data: {settings.data_rate:g} a second during faults."


def of_load_tests(
    settings: Settings, profile: Profile, snapshot: Snapshot, namespaces: Collection[str], *, disposable: bool
) -> Iterator[str]:
    """Yield a line for each client that may write while it drives an autoscaler in the `namespaces`."""
    driven = [each for each in all_workloads(snapshot) if each.namespace in namespaces and _is_driven(each, profile)]
    flood, seconds = safeguards.flood_users(profile, disposable=disposable), Autoscaling.estimated_duration_s
    for workload in driven if flood else ():
        probes = (probe for service in workload.services for probe in profile.probes.get("/".join(service.key), ()))
        if requests := _requests(probe for probe in probes if probe.protocol == "http"):
            yield (
                f"{requests} in the load test of {workload.namespace}/{workload.name}: up to {flood} a second, "
                f"which makes about {_rounded(flood * seconds)} in {format_estimate(seconds)}."
            )
    if driven and (file := _locustfile(settings, profile)):
        users = flood or settings.locust_users or profile.traffic.users
        yield f"Locustfile {file}: up to {users} users in the load tests. {UNKNOWN}, or how often."


def _is_driven(workload: Workload, profile: Profile) -> bool:
    if workload.kind != "Deployment" or not isinstance(workload.autoscaler, HorizontalPodAutoscaler):
        return False
    is_left_out = accepts_untested(profile, autoscaler_test(f"{workload.namespace}/{workload.name}"))
    return not (is_left_out or surge.unsupported_reason(workload.autoscaler, workload.spec))


def _requests(probes: Iterable[fields.Probe]) -> str:
    return ", ".join(dict.fromkeys(_without_secrets(probe).request for probe in probes if _may_write(probe)))


def _may_write(probe: fields.Probe) -> bool:
    return bool(probe.body) if probe.protocol == "tcp" else probe.method not in own_service.READ_METHODS


def _without_secrets(probe: fields.Probe) -> Probe:
    """Return what decides the name and the rate of a probe. No secret is read."""
    return Probe(
        name="",
        url=probe.url or f"{probe.protocol}://service{probe.path}",
        method=probe.method,
        body="?" if probe.body else "",
        interval_s=1 / probe.rate,
        functional=True,
        outside=bool(probe.url or probe.service_proxy),
    )


def _locustfile(settings: Settings, profile: Profile) -> str:
    return Path(settings.locustfile or profile.traffic.locustfile).name


def _rounded(number: float) -> str:
    return f"{float(f'{number:.2g}'):,.0f}"
