"""The failure matrix: what each loss would cost each service."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from functools import cache, partial
from math import isinf

from msgspec.structs import replace

from evenkeel.confidentiality import redact
from evenkeel.impact import asked, control_plane, dns, leaders, world
from evenkeel.impact.backend import Backend, behind, of_pods, of_workload
from evenkeel.impact.estimate import NOTHING, Estimate
from evenkeel.impact.losses import ESTIMATES, FAULTS
from evenkeel.impact.world import World
from evenkeel.kube.objects.access import Service
from evenkeel.kube.ownership import owner
from evenkeel.profile import Profile
from evenkeel.result.matrix import OF_LEADERS, Cell, Effect, Matrix, Row, Scenario
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.snapshot.snapshot import NotApplicable, Snapshot, Unreadable
from evenkeel.snapshot.views.cluster_dns import ClusterDNS
from evenkeel.snapshot.views.control_plane import NAMESPACE
from evenkeel.snapshot.views.services import Services
from evenkeel.snapshot.views.workloads import Workload, all_workloads


def of(snapshot: Snapshot, profile: Profile, preferred: str = "") -> Matrix:
    """Return every service with what each loss would cost it. Whatever can't be read is unknown; nothing is raised.

    Services with the same pods share a row. It is that of `preferred` (NAMESPACE/NAME), if that is one of them.
    """
    here = world.of(snapshot, profile)
    shared = list(_shared(here)) if snapshot.live else []
    dns_out = dns.outages(shared)
    try:
        rows = list(_services(here, dns_out, preferred))
        rows += _unserved(here, rows, dns_out)
    except Unreadable as error:
        return Matrix(reason=str(error))
    rows += shared
    return Matrix(rows=rows, assumed=list(here.assumed), reason="" if rows else "there is no workload")


def _services(world: World, dns_out: Collection[Scenario], preferred: str) -> Iterator[Row]:
    """Services that lead to the same pods, as a headless one beside another, are one row."""
    services, scraped = Services(world.snapshot, world.profile), asked.only_scraped(world)
    helpers = world.snapshot.derive(asked.helpers).items()
    seen: set[tuple[str, frozenset[str]]] = set()

    def precedence(service: Service) -> tuple[str, bool, bool, str]:
        return service.namespace, f"{service.namespace}/{service.name}" != preferred, service.headless, service.name

    for service in sorted(services.selecting(), key=precedence):
        if services.of_one_pod(service) or id(service) in scraped:
            continue
        backend = behind(service, services)
        same = (service.namespace, frozenset(w.reference for w in backend.workloads) or frozenset([service.name]))
        if same in seen or not (backend.members or backend.wanted):
            continue
        seen.add(same)
        helping = sum(helper.effective_replicas for helper, helped in helpers if helped in backend.workloads)
        yield _row(service, backend, world, f", {helping} more without data" if helping else "", "app", dns_out)


def _unserved(world: World, rows: Collection[Row], dns_out: Collection[Scenario]) -> Iterator[Row]:
    """Workloads that work without being asked, as consumers of a queue and controllers do."""
    served = {reference for row in rows for reference in row.workloads}
    served |= {helper.reference for helper in world.snapshot.derive(asked.helpers)}
    for workload in world.snapshot.derive(all_workloads):
        inside = world.profile.in_scope(workload.namespace) and workload.replicated and not workload.object.controller
        if inside and workload.reference not in served and workload.effective_replicas:
            about = ", asked only for metrics" if workload.services else ", no Service"
            yield _row(workload, of_workload(workload, world.snapshot), world, about, "", dns_out)


def _row(
    it: Service | Workload, backend: Backend, world: World, about: str, probed_as: str, dns_out: Collection[Scenario]
) -> Row:
    def estimate(loss: Scenario) -> Estimate:
        found = ESTIMATES[loss](backend, world)
        # Work that nobody asks for goes on while some pods are left.
        return NOTHING if not probed_as and found.effect is Effect.PART else found

    there, led = len(backend.members), None
    if there and probed_as:
        led = leaders.of(backend.members[0], world.snapshot)
    cells = _cells(estimate, world, led.product.name if led is not None else "app", it.namespace) if there else []
    return Row(
        name=it.name if it.unplaced or not it.namespace else f"{it.namespace}/{it.name}",
        about=_pods(there) + about if there else f"0 of {backend.wanted} pods",
        workloads=[workload.reference for workload in backend.workloads],
        owner=next(filter(None, map(owner, (it, *backend.workloads))), ""),
        probed_as=probed_as,
        down="" if there else "no pod is Ready",
        cells=dns.qualify(cells, (member.spec for member in backend.members), dns_out),
    )


def _shared(world: World) -> Iterator[Row]:
    """What all services need."""
    if world.snapshot.namespace:
        for name in ("API", "DNS"):
            yield Row(name=name, about="not read", shared=True, cells=_cells(_outside_namespace, world, name))
        return
    for name, about, estimate, probed_as in (
        ("API", "changes", control_plane.api, "api-write"),
        ("Controllers", "replace lost pods", control_plane.controllers, ""),
    ):
        if cells := _cells(partial(estimate, world=world), world, probed_as or "takeover"):
            yield Row(name=name, about=about, shared=True, probed_as=probed_as, cells=cells)
    with suppress(Unreadable):
        pods = ClusterDNS(world.snapshot, world.profile).pods
        backend = Backend(of_pods([pod for pod in pods if pod.ready], world.snapshot))
        if backend.members:
            cells = _cells(lambda loss: ESTIMATES[loss](backend, world), world, "dns")
            yield Row(name="DNS", about=_pods(len(backend.members)), shared=True, probed_as="dns", cells=cells)
        elif pods:
            yield Row(name="DNS", about=f"0 of {len(pods)} pods", shared=True, probed_as="dns", down="no pod is Ready")


def _outside_namespace(loss: Scenario) -> Estimate:
    if loss is Scenario.BALANCER:
        raise NotApplicable("no service of the namespace has this column")
    raise Unreadable(NEEDS_CLUSTER)


def _pods(count: int) -> str:
    return "1 pod" if count == 1 else f"{count} pods"


def _cells(
    estimate: Callable[[Scenario], Estimate], world: World, target: str, namespace: str = NAMESPACE
) -> list[Cell]:
    """Of the losses that can happen to it. `target`: by which the profile's budgets know it."""
    if world.snapshot.problems:
        estimate = partial(_unless_unread, estimate, world.snapshot, namespace)
    cells = []
    for unharmed in world.snapshot.derive(_unharmed, world.profile)(target):
        try:
            found = estimate(unharmed.loss)
        except NotApplicable:
            continue
        except Unreadable as error:
            cells.append(replace(unharmed, effect=Effect.UNKNOWN, reason=str(error)))
        else:
            cells.append(unharmed if found is NOTHING else _cell(unharmed, found, world))
    return cells


def _unless_unread(
    estimate: Callable[[Scenario], Estimate], snapshot: Snapshot, namespace: str, loss: Scenario
) -> Estimate:
    """Raises `Unreadable` instead of calling a loss harmless, if an object that may decide it could not be decoded."""
    snapshot.forget_reads()
    found = estimate(loss)
    if found.effect is Effect.OK:
        for problem in snapshot.unread():
            if problem.namespace in ("", namespace):
                raise Unreadable(redact.text(str(problem)))
    return found


def _unharmed(_: Snapshot, profile: Profile) -> Callable[[str], list[Cell]]:
    """By target, the cell of each loss where it costs nothing. All rows share them."""
    return cache(
        lambda target: [
            Cell(loss=loss, fault=FAULTS[loss], effect=Effect.OK, allowed_s=_allowed_s(loss, profile, target))
            for loss in Scenario
        ]
    )


def _cell(unharmed: Cell, found: Estimate, world: World) -> Cell:
    partly = found.effect is Effect.PART
    ends = found.effect is not Effect.OK and not isinf(found.seconds)
    return replace(
        unharmed,
        effect=found.effect,
        possible=found.possible,
        seconds=round(found.seconds, 1) if ends else None,
        share=round(found.share, 3) if partly else None,
        worst=found.lost,
        # how soon a dead node is noticed is the cluster's to say, whatever a manifest holds
        allowed_s=None if partly and not world.snapshot.live else unharmed.allowed_s,
        causes=list(found.causes),
    )


def _allowed_s(loss: Scenario, profile: Profile, target: str) -> float | None:
    """A system that must choose another leader may take longer, in a zone without power as long as on such a node."""
    if not profile.survives(loss):
        return None
    fault = FAULTS[loss]
    if target in leaders.NAMES:
        of_leader = OF_LEADERS.get(Scenario.NODE if loss is Scenario.ZONE else loss)
        fault, target = (of_leader, target) if of_leader else (fault, "app")
    return profile.budget(fault, target)
