"""What the planner knows about an application, and the plan that it makes."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, NamedTuple

from msgspec import structs

from evenkeel.base.profile.acceptance import Acceptance
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import FAULT_KINDS, Cell, Row, Scenario
from evenkeel.base.result.plan import Invariant, PlannedTest, Stage, Untested
from evenkeel.chaos.context import application as workloads
from evenkeel.chaos.prove.plan.scenarios import PROCEDURES, Hits, Procedure
from evenkeel.model.impact.outage_limit import ServiceNames

if TYPE_CHECKING:
    FaultKind = Scenario | Stage
else:
    FaultKind = str  # msgspec can't decode a union of two enums, so `PlannedFault` converts it
type Lane = frozenset[str]
"""Services that neither call nor are called by any others. See `lanes`."""
KUBERNETES_API = "default/kubernetes"
WORKLOAD_KINDS = tuple(dict.fromkeys([*FAULT_KINDS, *workloads.TEMPLATE_KINDS]))
MAX_VICTIMS = 10
"""The most workloads or calls that share a fault, which bounds its blast radius."""
_OF_DEPENDENCY = (Stage.GONE, Stage.RESTARTED)  # any other fault on a dependency acts on the pods of the caller


@dataclass(frozen=True)
class Member:
    """One of several workloads behind a Service. The fields are as in `Service`."""

    nodes: frozenset[str] = frozenset()
    digest: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, kw_only=True)
class Service:
    """A row of the failure matrix, with the placement and the timing of its pods in seconds."""

    row: Row
    aliases: frozenset[str] = frozenset()  # NAMESPACE/NAME of all Services with these pods
    headless: frozenset[str] = frozenset()  # those of them without a cluster IP
    system: str = ""  # the product, if its pods elect a leader
    ports: int = 1  # the number of target ports of the Service that has the most
    nodes: frozenset[str] = frozenset()  # those that run a Ready pod
    replicas: int = 1
    revision: str = ""  # changes with the pod template and the number of replicas
    digest: str = ""  # as in the file of measured dependencies
    labels: Mapping[str, str] = field(default_factory=dict)  # of its workload
    reads_secrets: bool = False
    has_data_volume: bool = False  # so that its files can outlast a container
    is_single_process: bool = False  # its container was seen to run only one process
    is_untried: bool = False  # a new pod of it has yet to be tried, for which its rollout gets the time
    probes_s: frozenset[float] = frozenset()  # how long each readiness and liveness probe takes to fail
    start_s: float = 0.0  # how long a new pod takes to become Ready
    stop_s: float = 0.0  # how long a deleted pod takes to exit
    eviction_s: float = 0.0  # how long a pod stays bound to an unreachable node
    degraded_reason: str = ""  # what is wrong with its pods for a reason other than the run's faults
    violates: frozenset[Invariant] = frozenset()  # by the weaknesses that this run has confirmed, unless accepted
    members: Mapping[str, Member] = field(default_factory=dict)  # by reference, if the row has several workloads
    focus: str = ""  # the member that the current fault hits

    def about(self, workload: str) -> Service:
        if member := self.members.get(workload):
            return replace(self, focus=workload, digest=member.digest, labels=member.labels)
        return replace(self, focus="") if self.focus else self

    @property
    def _workloads(self) -> list[str]:
        return [self.focus] if self.focus else list(self.members or self.row.workloads)

    @property
    def culprit(self) -> str:
        """The object to blame for a weakness: the workload, or the Service if any of several may be the cause."""
        first, *others = self._workloads
        return f"Service {self.row.name}" if others else first

    @property
    def kind(self) -> str:
        return self._workloads[0].partition(" ")[0] if self._workloads else ""

    @property
    def app(self) -> workloads.Application:
        return self._app(self._workloads[0])

    @property
    def apps(self) -> list[workloads.Application]:
        return [app for app in map(self._app, self._workloads) if app.kind in WORKLOAD_KINDS]

    def app_on(self, nodes: Collection[str]) -> workloads.Application:
        hit = (self._app(name) for name, member in self.members.items() if not member.nodes.isdisjoint(nodes))
        return next((app for app in hit if app.kind in WORKLOAD_KINDS), self.app)

    def _app(self, reference: str) -> workloads.Application:
        kind, _, key = reference.partition(" ")
        namespace, _, name = key.partition("/")
        service = self.row.name.partition("/")[2] if self.row.probed_as else ""
        return workloads.Application(kind, namespace, name, service)

    @property
    def names(self) -> ServiceNames:
        services = sorted(self.aliases) if self.row.probed_as else []
        return ServiceNames(services, [reference.partition(" ")[2] for reference in self.row.workloads], self.system)

    @property
    def is_isolated(self) -> bool:
        is_blocked = self.row.down_cause is not None and self.row.down_cause.code is CauseCode.BLOCKED_BY_NETWORK_POLICY
        return is_blocked and self.kind in WORKLOAD_KINDS

    @property
    def unsupported_reason(self) -> str:
        row = self.row
        if row.down_reason:
            return f"it is down already ({row.down_reason}); repair it first"
        if self.degraded_reason:
            return f"it is degraded already ({self.degraded_reason}); repair it first"
        if (len(row.workloads) != 1 and not self.members) or self.kind not in WORKLOAD_KINDS:
            backends = self.focus or ", ".join(row.workloads) or "no workload"
            return f"a fault needs exactly one workload ({', '.join(WORKLOAD_KINDS)}), and behind it is {backends}"
        return "" if self.nodes else "it has no Ready pod"


@dataclass(frozen=True)
class ServiceCall:
    """A dependency of a service: another service, or an address outside the cluster."""

    caller: str
    dependency: str
    measured: bool = False  # a fault has shown whether the caller needs the dependency
    soft: bool = False  # a measurement has shown that the caller serves without it
    serves: str = ""  # a request that this run has seen the caller serve without it
    not_needed_by: frozenset[str] = frozenset()  # the clients that were seen to succeed without the dependency
    breaks_caller: bool = False  # this run has confirmed that the caller does not recover from losing it
    # The manifests or the policy say that the caller needs the dependency, or a source that was not read may say so.
    expected: bool = True
    reference: str = ""  # what a fault blocks, such as `Service shop/db` or `db.example:5432`; empty if nothing can
    to_pods: bool = False  # the caller addresses the pods one by one, perhaps not through that Service

    @property
    def ends(self) -> tuple[str, str]:
        return self.caller, self.dependency

    @property
    def service(self) -> str:
        kind, _, name = self.reference.partition(" ")
        return name if kind == "Service" else ""

    def test(self, stage: Stage) -> PlannedTest:
        return PlannedTest(self.caller, dependency=self.dependency, stage=stage)


@dataclass(frozen=True, kw_only=True)
class Clients:
    measured: frozenset[str] = frozenset()  # the services to which some request succeeds
    serving: frozenset[str] = frozenset()  # those to which a real request succeeds, which may reach dependencies
    has_own: bool = False  # the user has a journey or another client, which may reach any service
    journeys: Sequence[frozenset[str]] = ()  # the services to which each connects; empty if that is not known
    failed_probes: Mapping[str, str] = field(default_factory=dict)  # the responses to the policy's probes that fail
    accepted: frozenset[str] = frozenset()  # the policy accepts that they are not tested


@dataclass(frozen=True, kw_only=True)
class Application:
    """The services under test by name, their calls, and the nodes of the cluster."""

    services: Mapping[str, Service]
    calls: Sequence[ServiceCall] = ()
    prerequisites: Mapping[str, Service] = field(default_factory=dict)  # by each of their Services; not under test
    zones: Mapping[str, str] = field(default_factory=dict)  # by node; empty for a node without a zone
    control_planes: frozenset[str] = frozenset()
    detection_s: float = 0.0  # until a failed node is marked unreachable
    owns_cluster: bool = False  # the run has created the cluster for it
    max_starts: int = MAX_VICTIMS  # the most workloads that may start pods at once
    failing: frozenset[str] = frozenset()  # the services whose requests fail without a fault
    unavailable: Mapping[FaultKind, str] = field(default_factory=dict)  # why this cluster or account has no such fault
    clients: Clients | None = None  # None: they are assumed to measure everything
    is_whole: bool = False  # it has all services of its namespaces
    acceptance: Acceptance = field(default_factory=Acceptance, compare=False)

    @property
    def namespaces(self) -> set[str]:
        return {name.partition("/")[0] for name in self.services}

    def tests(self) -> list[PlannedTest]:
        rows = [service.row for service in self.services.values()]
        own = [PlannedTest(row.name, scenario) for row in rows for scenario in (Scenario.POD, Scenario.ROLLOUT)]
        cells = [PlannedTest(row.name, cell.scenario) for row in rows for cell in row.cells if cell.fault]
        stages = [
            call.test(stage)
            for call in self.calls
            for stage in (Stage.BLACKHOLE, Stage.SLOW, Stage.LOST_RESPONSES, self.loss_stage(call), Stage.AWAY_AT_START)
        ]
        crashes = [PlannedTest(row.name, stage=Stage.CRASH) for row in rows if self.is_whole]
        crashes += [
            PlannedTest(name, stage=Stage.PROCESS)
            for name, service in self.services.items()
            if self.is_whole and not service.is_single_process
        ]
        lookups = [PlannedTest(call.caller, stage=Stage.DNS) for call in self.calls if self.is_whole]
        tests = dict.fromkeys([*stages, *own, *crashes, *lookups, *cells])
        return [of_workload for test in tests for of_workload in self.by_workload(test)]

    def by_workload(self, test: PlannedTest) -> list[PlannedTest]:
        """Return a test for each workload of the service whose pods its fault hits, or `test` if that has one.

        A fault on nodes hits whatever runs there, so it is never divided.
        """
        hit = self.services.get(test.dependency if test.kind in _OF_DEPENDENCY else test.service)
        members = hit.members if hit and not hits_nodes(test.kind) else ()
        return [structs.replace(test, workload=member) for member in members] or [test]

    def about(self, workload: str) -> Application:
        """Return the application as a fault on `workload` sees it: that workload stands for its Services."""
        return replace(self, services={name: service.about(workload) for name, service in self.services.items()})

    def without_violations(self) -> Application:
        services = {name: replace(service, violates=frozenset()) for name, service in self.services.items()}
        return replace(self, services=services)

    def loss_stage(self, call: ServiceCall) -> Stage:
        """Return the stage that tests the abrupt loss of the call's dependency.

        Usually a pod of the dependency vanishes. A prerequisite only has its container restarted, because a new pod
        could not return to the prerequisite's node.
        """
        return Stage.RESTARTED if call.dependency in self.prerequisites else Stage.GONE

    def is_unmeasured(self, service: str) -> bool:
        return self.clients is not None and service not in self.clients.measured

    def has_call(self, test: PlannedTest) -> bool:
        return any(call.ends == (test.service, test.dependency) for call in self.calls)

    def call(self, test: PlannedTest) -> ServiceCall:
        return {call.ends: call for call in self.calls}[test.service, test.dependency]

    def cell(self, test: PlannedTest) -> Cell | None:
        cells = self.services[test.service].row.cells if test.service in self.services else ()
        return next((cell for cell in cells if cell.scenario is test.scenario), None)

    def limit_s(self, service: str, kind: FaultKind) -> float | None:
        cell = self.cell(PlannedTest(service, kind)) if isinstance(kind, Scenario) else None
        return None if cell is None else cell.allowed_s

    def revision(self, test: PlannedTest) -> str:
        """Return a text that changes when a workload that `test` is about changes."""
        names = (test.service, test.dependency)
        return "+".join(self.services[name].revision for name in names if name in self.services)

    def needs(self, service: str, *, blocked: Collection[ServiceCall] = (), with_soft: bool = False) -> set[str]:
        """Return the service and all that it calls, directly or not, without following the `blocked` calls.

        A call that the caller was measured to work without is soft, and is followed only if `with_soft` is true.
        """
        calls = [call for call in self.calls if (with_soft or not call.soft) and call not in blocked]
        reached = {service}
        while further := {call.dependency for call in calls if call.caller in reached} - reached:
            reached |= further
        return reached

    def callers_of(self, service: str) -> set[str]:
        reached = {service}
        while further := {call.caller for call in self.calls if call.dependency in reached} - reached:
            reached |= further
        return reached

    def connected_to(self, services: Collection[str]) -> set[str]:
        """Return the services that a journey through these may need: what they call, and who else calls that.

        The latter may be the workers of a queue. Services that only share the Kubernetes API are not connected.
        """
        links = [set(call.ends) for call in self.calls if call.dependency != KUBERNETES_API]
        reached = set(services)
        while further := {end for link in links if link & reached for end in link} - reached:
            reached |= further
        return reached

    def may_need(self, entries: Collection[str], services: Collection[str]) -> bool:
        """Return whether a journey that connects to the services `entries` may need any of `services`.

        If `entries` is empty, the journey's connections are unknown, and it may need any service.
        """
        return not self.connected_to(entries).isdisjoint(services) if entries else bool(services)

    def nearest_first(self, services: Collection[str]) -> list[str]:
        """Return the testable ones among these services and their dependencies. A caller precedes what it calls."""
        needed = {dependency for service in services for dependency in self.needs(service, with_soft=True)}
        own = (name for name, service in self.services.items() if name in needed and not service.unsupported_reason)
        return sorted(own, key=lambda name: (-len(self.needs(name, with_soft=True)), name))

    def is_root(self, service: str, failing: Collection[str]) -> bool:
        """Return whether no dependency of `service` is `failing`, so that it may be the root cause of its failure."""
        return (self.needs(service, with_soft=True) - self.callers_of(service)).isdisjoint(failing)

    def may_evict_early(self, fault: PlannedFault) -> bool:
        """Return whether the fault waits for an eviction, and may skip that while all requests succeed."""
        return self.owns_cluster and fault.kind in (Scenario.NODE, Scenario.ZONE)

    def nodes_of(self, fault: PlannedFault) -> set[str]:
        """Return the nodes that a fault may disrupt.

        A fault on nodes with an empty victim hits the node of etcd's leader, which may be any control-plane node.
        """
        if fault.kind is Scenario.ZONE:
            return {node for node, zone in self.zones.items() if zone in fault.victims}
        return (set(filter(None, fault.victims)) or set(self.control_planes)) if fault.hits_nodes else set()

    def origins(self, fault: PlannedFault, victim: str) -> list[str]:
        """Return the services that one victim of a fault disturbs directly."""
        if fault.kind is Stage.RESTARTED:
            return sorted({call.caller for call in self.calls if call.dependency in self.prerequisites[victim].aliases})
        if not fault.hits_nodes:
            return [victim.partition("=")[0]]
        nodes = self.nodes_of(fault) if victim else set()
        testable = {name: service for name, service in self.services.items() if not service.unsupported_reason}
        return [name for name, service in testable.items() if not nodes.isdisjoint(service.nodes)]

    def affected(self, fault: PlannedFault, victim: str | None = None) -> set[str]:
        """Return the services that a fault, or one of its victims, may disturb as far as the calls are known."""
        victims = fault.victims if victim is None else [victim]
        origins = {origin for hit_victim in victims for origin in self.origins(fault, hit_victim)}
        hit = {workload for origin in origins for workload in self.services[origin].row.workloads}
        origins |= {name for name, service in self.services.items() if hit.intersection(service.row.workloads)}
        return {caller for origin in origins for caller in self.callers_of(origin)}

    def suspects(self, fault: PlannedFault, service: str) -> frozenset[str]:
        """Return the fault's victims that may disturb requests to `service`, or all victims if `service` is empty."""
        return frozenset(victim for victim in fault.victims if not service or service in self.affected(fault, victim))

    def called_services(self, fault: PlannedFault) -> list[str]:
        return sorted({self.call(test).service for test in fault.tests})


class Aim(NamedTuple):
    """One thing that a fault hits.

    `victim` is the name of a node, a zone or a service, or `caller=dependency`. It is empty for the control-plane node
    of etcd's leader.
    """

    kind: FaultKind
    victim: str
    part: str = ""  # which workload is hit, if the victim leaves that open

    @classmethod
    def of(cls, test: PlannedTest, victim: str) -> Aim:
        caller = test.service if test.kind is Stage.AWAY_AT_START else ""  # its victim is the dependency
        return cls(test.kind, victim, test.workload or caller)


def hits_nodes(kind: FaultKind) -> bool:
    return isinstance(kind, Scenario) and not kind.traits.hits_one_workload


def own_victim(test: PlannedTest) -> str:
    """Return `caller=dependency` or a service. The test must not be about nodes."""
    if PROCEDURES[test.kind].hits is Hits.CALL:
        return f"{test.service}={test.dependency}"
    return test.dependency or test.service


@dataclass(frozen=True)
class PlannedFault:
    """One fault with its victims, as in `Aim`, and the tests that it covers."""

    kind: FaultKind
    victims: tuple[str, ...]
    tests: tuple[PlannedTest, ...]
    outage_s: float = 0.0  # the longest estimated outage; infinite if one does not end by itself
    recovery_s: float = 0.0  # the estimated time for which it stays in place
    seconds: float = 0.0  # the estimated time from its preflight to its result
    is_required: bool = False  # it is outside the time limit
    lane: Lane = frozenset()  # empty if no other fault may run meanwhile

    def __post_init__(self) -> None:
        object.__setattr__(self, "kind", Stage(self.kind) if self.kind in list(Stage) else Scenario(self.kind))

    @property
    def procedure(self) -> Procedure:
        return PROCEDURES[self.kind]

    @property
    def aims(self) -> list[Aim]:
        return list(dict.fromkeys(Aim.of(test, self.victim_of(test)) for test in self.tests))

    @property
    def workload(self) -> str:
        """The workload that it hits, if that shares its Service with others. Such a fault hits no other workload."""
        return next((test.workload for test in self.tests), "")

    @property
    def scenario(self) -> Scenario | None:
        return self.kind if isinstance(self.kind, Scenario) else None

    @property
    def hits_nodes(self) -> bool:
        return hits_nodes(self.kind)

    @property
    def cuts_power(self) -> bool:
        return self.hits_nodes and self.kind is not Scenario.DRAIN

    @property
    def starts(self) -> int:
        """The number of workloads that start pods or containers."""
        if self.procedure.is_held:
            return 0
        return len(self.tests if self.kind is Stage.AWAY_AT_START else self.victims)

    def victim_of(self, test: PlannedTest) -> str:
        return self.victims[0] if self.hits_nodes else own_victim(test)

    def tests_of(self, victim: str) -> tuple[PlannedTest, ...]:
        return tuple(test for test in self.tests if self.victim_of(test) == victim)

    def test_for(self, victim: str, service: str) -> PlannedTest:
        """Return the test whose fault would repeat what `victim` did to `service`."""
        if self.hits_nodes:
            return PlannedTest(service, self.scenario)
        return min(self.tests_of(victim), key=lambda test: test.service != service)


@dataclass(frozen=True)
class Plan:
    """The faults in the order in which they run, and the tests that none of them covers."""

    faults: Sequence[PlannedFault]
    untested: Sequence[Untested]
    busy_s: Mapping[Lane, float] = field(default_factory=dict)  # how long the faults that run already will take

    @property
    def seconds(self) -> float:
        return max(ends_s(self.busy_s, self.faults).values(), default=0.0)


def ends_s(busy_s: Mapping[Lane, float], faults: Iterable[PlannedFault]) -> dict[Lane, float]:
    """Return when each lane is free again, if `faults` follow the work that takes `busy_s`."""
    ends = dict(busy_s)
    for fault in faults:
        awaited = (end for lane, end in ends.items() if lane == fault.lane or not (lane and fault.lane))
        ends[fault.lane] = max(awaited, default=0.0) + fault.seconds
    return ends
