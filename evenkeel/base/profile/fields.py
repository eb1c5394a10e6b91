"""The schema of a policy and of the built-in profiles: sections and fields, with their defaults."""

from __future__ import annotations

import datetime
import re
from collections.abc import Callable, Mapping, Sequence
from functools import cache, cached_property
from typing import Annotated, Literal, Self, get_args

from msgspec import Meta, Struct
from msgspec.structs import replace

from evenkeel.base.profile import stock
from evenkeel.base.profile.addresses import SERVICE, TEMPLATE, services_in
from evenkeel.base.profile.behavior import Behavior
from evenkeel.base.profile.environments import DeclaredEnvironment
from evenkeel.base.profile.fault_ids import FAULT_IDS
from evenkeel.base.profile.night import Night
from evenkeel.base.profile.node_pools import NodePool
from evenkeel.base.profile.nodes import Nodes
from evenkeel.base.profile.pods import PodSettings, ProbePodSettings
from evenkeel.base.profile.section import Section, matches_any_glob
from evenkeel.base.profile.servers import MonitoringServer, PrometheusServer, Secret, Server
from evenkeel.base.profile.tiers import Tier, resolve, tier_of
from evenkeel.base.profile.waivers import Waiver
from evenkeel.base.result.dependency_outcomes import Recovery, Response
from evenkeel.base.result.matrix import STANDARD_TIER, Scenario, Strength
from evenkeel.base.wording import did_you_mean

MAX_LOCUST_USERS = 500
DEFAULT_REQUEST_LIMITS = {"failed-percent": 2.0, "p99": 1.0}  # in percent and in seconds

NonNegativeInt = Annotated[int, Meta(ge=0)]
NonNegativeFloat = Annotated[float, Meta(ge=0)]
PositiveFloat = Annotated[float, Meta(gt=0)]
GatewayPolicy = Literal["authentication", "rate-limit", "timeout", "retry", "circuit-breaking"]
AlertSubject = Literal["node", "etcd-leader", "errors", "autoscaler-at-max"]
Component = Literal["apiserver", "etcd", "controller-manager", "scheduler", "kubelet"]
ServiceName = Annotated[str, Meta(pattern=r"^[a-z0-9-]+/[a-z0-9-]+$")]
ObjectName = Annotated[str, Meta(pattern=r"^([A-Z][A-Za-z]+ )?[a-z0-9-]+/[a-z0-9.-]+$")]
DeclaredStrength = Literal["hard", "soft", "none"]
InClusterProbeKind = Literal["service", "headless", "node-port", "dns"]


class Source(Struct, frozen=True):
    """The file that settings were read from, and the line of each key, such as `tiers.critical.match.0`."""

    file: str = ""
    lines: Mapping[str, int] = {}

    def line(self, key: str) -> int:
        """Return the line of `key`, or of its nearest parent that the file has; 0 if there is none."""
        return self.lines.get(key) or (self.line(key.rpartition(".")[0]) if key else 0)

    def place(self, key: str) -> str:
        """Return FILE:LINE for `key`."""
        return f"{self.file}:{self.line(key) or 1}"


class Scope(Section, frozen=True, dict=True):
    """The namespaces, as globs, that application, access and lifecycle controls check."""

    include: tuple[str, ...] = ("*",)
    exclude: tuple[str, ...] | None = None
    """The namespaces to skip. The default is `system` for a cluster, and none for manifests."""
    system: tuple[str, ...] = ("kube-system", "kube-public", "kube-node-lease")
    """The namespaces that are part of every cluster."""

    @cached_property
    def includes(self) -> Callable[[str], bool]:
        """A cached predicate that returns whether a namespace is in scope."""
        excluded = self.system if self.exclude is None else self.exclude
        return cache(
            lambda name: not name or (matches_any_glob(name, self.include) and not matches_any_glob(name, excluded))
        )

    def is_system(self, namespace: str) -> bool:
        """Return whether the namespace and its workloads are part of the cluster itself."""
        return matches_any_glob(namespace, self.system)


class DisruptionScope(Section, frozen=True):
    """The contexts and namespaces, as globs, that faults may disrupt. The lab may always be disrupted."""

    contexts: tuple[str, ...] = ()
    namespaces: tuple[str, ...] = ()
    beyond: tuple[str, ...] = ()
    """The ids of faults that may exceed a single failure: break a quorum, the whole cluster or the last replica.
    Preflight also drops its other objections to the loss of their targets.
    """
    accept_outage: tuple[str, ...] = ()
    """Globs of namespace/name: Services and workloads whose last Ready pod a fault may hit."""
    disposable_data: tuple[str, ...] = ()
    """Globs of namespace/name: workloads whose data in memory, in a container's own files or in an emptyDir a fault may
    erase, such as a cache. An entry without a wildcard also lets a pod and its replacement write to one volume at the
    same time."""
    nodes: bool = False
    """Whether `evenkeel prove` plans faults on nodes and zones, which hit other namespaces too, without `--scenario`.
    It always does on a cluster that Evenkeel created."""


class Stop(Section, frozen=True):
    """Conditions that roll a fault back at once. So does a condition that cannot be evaluated."""

    outage_s: PositiveFloat | None = None
    """The longest outage of any probed target, in seconds."""
    queries: tuple[str, ...] = ()
    """PromQL expressions, written as for an alerting rule."""
    alerts: tuple[str, ...] = ()
    """Globs of the names of alerts that must not fire."""


class Traffic(Section, frozen=True):
    """The user's own locustfile, which runs during every fault and load scenario."""

    locustfile: str = ""
    """Its path, relative to the policy."""
    host: str = ""
    """The default is the address of `service`, the `host` of each user class, or else that of `--app-url`."""
    service: Annotated[str, Meta(pattern=f"^({SERVICE})?$")] = ""
    """The Service that gets the requests, as NAMESPACE/NAME[:PORT]. On kind, the locustfile runs only with this."""
    users: Annotated[int, Meta(ge=1, le=MAX_LOCUST_USERS)] = 20
    max_users: Annotated[int, Meta(ge=1, le=MAX_LOCUST_USERS)] | None = None
    """The most users that drive an autoscaler; a user of `probes` sends one request a second. On an existing cluster,
    the default is `users` for the locustfile and 100 for `probes`, and only this key lets probes write."""
    spawn_rate: PositiveFloat = 10
    """The users that start each second."""
    max_outage_s: NonNegativeFloat | None = None
    """The longest outage of each named request. The default is the limit of the application's probes."""
    timeout_s: PositiveFloat = 5
    """A request that takes longer counts as failed."""
    observe_only: tuple[str, ...] = ()
    """Globs of requests, such as "GET /admin*", that are reported but do not affect the verdict."""

    def __repr__(self) -> str:
        """Tracebacks show arguments, and the host may hold a password."""
        return f"Traffic(locustfile={self.locustfile!r})"


class Objective(Section, frozen=True):
    """A PromQL expression whose every series must stay within a limit throughout a fault or load scenario."""

    name: str
    query: str
    max: float | None = None
    min: float | None = None

    def __post_init__(self) -> None:
        if (self.max is None) == (self.min is None):
            raise ValueError(f"give the objective {self.name!r} either max or min")

    @property
    def limit(self) -> float:
        """The value of `max` or `min`."""
        return self.min or self.max or 0.0

    def is_met_by(self, value: float) -> bool:
        """Return whether `value` is within the limit."""
        return value <= self.limit if self.min is None else value >= self.limit


class ErrorRatio(Section, frozen=True):
    """An error ratio in Prometheus, defined by two counter selectors, and its threshold."""

    name: str
    failed: str
    """Selector of the counters of failed requests."""
    all: str
    """Selector of the counters of all requests."""
    target: str = ""
    """The kind of probe target, such as "app", whose measured failures are compared with these counters."""
    max_ratio: PositiveFloat = 0.01
    """The fraction of requests that may fail in normal operation."""


class Probe(Server, frozen=True):
    """A request that is sent to a Service throughout a fault: from inside the cluster, unless `url` or `service_proxy`
    is given."""

    type: Literal["http", "grpc", "tcp"] | None = None
    """The protocol. The default is the scheme of `url`, or http without a URL."""
    port: int | str | None = None
    """Number or name of the Service's port; required if it has several."""
    service_proxy: Literal["http", "https"] | None = None
    """If set, requests go through the API server's service proxy, which uses this scheme to reach the pods."""
    server_name: str = ""
    """The name in the server's certificate, if that is not the host of `url`."""
    method: Annotated[str, Meta(pattern=r"^[A-Z]*$")] = ""
    """The HTTP method. The default is GET."""
    path: Annotated[str, Meta(pattern=r"^(/[^#\s]*)?$")] = ""
    """The HTTP path, including any query. The default is /."""
    body: str | Secret = ""
    grpc_service: str = ""
    """The service whose health is checked; by default the whole server."""
    expect_status: int | str | None = None
    """A status, or a range such as 200-399; by default 200-299."""
    expect_text: str = ""
    """Text that the response body must contain. Without it, a JSON body with `error` or `errors` is a failure."""
    timeout_s: Annotated[float, Meta(ge=0.01, le=10)] = 1.0
    rate: Annotated[float, Meta(ge=2, le=10)] = 10.0
    """The requests per second from each client."""

    def __post_init__(self) -> None:
        """Refuse every key that would have no effect."""
        super().__post_init__()
        if self.type not in (None, self.protocol):
            raise ValueError(f"type {self.type} does not match the scheme of url; correct or remove `type`")
        if self.url:
            self._refuse("port path grpc_service service_proxy", "together with url, which is the whole address")
        else:
            self._refuse(
                "ca_file cert_file server_name insecure_skip_verify", "without url: in-cluster probes do not use TLS"
            )
        unsupported_keys = {
            "http": "grpc_service",
            "grpc": "method path expect_status service_proxy body expect_text",
            "tcp": "method path expect_status service_proxy grpc_service headers bearer_token username",
        }
        self._refuse(unsupported_keys[self.protocol], f"with type {self.protocol}")
        if sum(map(bool, (self.bearer_token, self.username, "authorization" in map(str.lower, self.headers)))) > 1:
            raise ValueError("give only one of bearer_token, username and an Authorization header")
        low, high = self.statuses
        if not 200 <= low <= high <= 599:
            raise ValueError("expect_status must be a status from 200 to 599, or a range such as 200-399")

    def _refuse(self, keys: str, context: str) -> None:
        if present := [key for key in keys.split() if getattr(self, key)]:
            raise ValueError(f"{', '.join(present)} can't be used {context}; remove it from this entry of `probes`")

    @property
    def protocol(self) -> str:
        """The effective protocol: "http", "grpc" or "tcp"."""
        if not self.url:
            return self.type or "http"
        return next((name for name in ("grpc", "tcp") if self.url.lower().startswith(name)), "http")

    @property
    def statuses(self) -> tuple[int, int]:
        """The lowest and the highest status of a good response."""
        if self.expect_status is None:
            return 200, 299
        bounds = re.fullmatch(r"(\d+)(?:-(\d+))?", str(self.expect_status))
        return (int(bounds[1]), int(bounds[2] or bounds[1])) if bounds else (0, 0)


class Corroboration(Section, frozen=True):
    """The checks against Prometheus after a fault."""

    errors: tuple[ErrorRatio, ...] = (
        ErrorRatio(
            name="API", failed='apiserver_request_total{code=~"5.."}', all="apiserver_request_total", max_ratio=0.05
        ),
    )
    """The error ratios that must be below their thresholds again."""


class Etcd(Section, frozen=True):
    """The thresholds for etcd."""

    max_applied_lag: NonNegativeInt = 1000
    """The number of Raft entries by which a member may lag in applying them."""
    max_fsync_p99_s: PositiveFloat = 0.010
    """The limit for the 99th percentile of WAL fsync duration, in seconds."""
    min_samples: NonNegativeInt = 1000
    """The number of observed disk writes that is needed to evaluate a percentile."""
    max_leader_changes_per_day: PositiveFloat = 12
    max_backup_age_h: PositiveFloat = 24
    """The maximum age of the last successful backup, in hours."""
    max_commit_p99_s: PositiveFloat = 0.025
    """The limit for the 99th percentile of backend commit duration, in seconds."""


class Application(Section, frozen=True):
    """The thresholds for workloads. Times are in seconds."""

    start_allowance_s: NonNegativeFloat = 20
    """The soonest a liveness or startup probe may kill a container that is still starting."""
    min_ready_s: NonNegativeFloat = 1
    """The minimum time that a pod must be Ready before a rollout counts it as available."""
    deregister_s: NonNegativeFloat = 1
    """How long a pod must keep serving after SIGTERM, until all proxies have removed its endpoint."""
    max_toleration_s: NonNegativeFloat | None = None
    """The longest time that pods may stay bound to a failed node. The default is the recovery objective."""
    max_at_ceiling_s: PositiveFloat = 900
    """The longest time that an autoscaler may stay at its maximum replica count."""
    max_restarts_per_day: PositiveFloat = 5
    critical: tuple[str, ...] = ()
    """The critical workloads, as globs of namespace/name. If empty, those reachable from outside are critical."""


class Access(Section, frozen=True):
    """The thresholds for how traffic reaches pods. Times are in seconds."""

    settle_s: NonNegativeFloat = 10
    """The time that a change may take to reach all EndpointSlices. More recent changes are not evaluated."""
    node_ports_health_checked: bool = False
    """Whether the load balancer in front of NodePorts health-checks nodes and skips those without endpoints."""
    entries: tuple[str, ...] = ()
    """Globs of namespace/name: Services and workloads that may be exposed beside the gateway."""
    gateways: tuple[str, ...] = ()
    """Globs of namespace/name: workloads that are gateways, beside those known by image."""
    gateway_policies: tuple[GatewayPolicy, ...] = get_args(GatewayPolicy)
    """The traffic policies that every route through a gateway must have."""


class Mesh(Section, frozen=True):
    """The thresholds for a service mesh."""

    root_namespace: str = "istio-system"
    """The namespace that holds mesh-wide configuration."""
    mtls: Literal["mesh", "namespace"] = "mesh"
    """Where mutual TLS must be enforced: for the whole mesh, or by each namespace."""


class Serverless(Section, frozen=True):
    """The settings for services that scale with their request load."""

    scale_to_zero: tuple[str, ...] = ()
    """Globs of namespace/name: services that may have no pod at all between requests."""


class Lifecycle(Section, frozen=True):
    """The thresholds for delivery, observability and backing services. Times are in seconds."""

    required: tuple[Literal["logging", "monitoring", "tracing", "gitops"], ...] = ()
    """Systems that must be there: without them their controls fail instead of not applying."""
    moving_revisions: tuple[str, ...] = ("", "HEAD", "main", "master", "trunk", "develop", "refs/heads/*")
    """Globs of mutable Git revisions, which deploy new content without anyone choosing it."""
    approvals: tuple[str, ...] = ()
    """The applications whose deployment needs a manual approval, as globs of namespace/name."""
    controller_applications: PositiveFloat = 100
    """The number of Applications for which KubeVela's controller may use half a core and 200 MB."""
    cluster_keys: tuple[str, ...] = ("*kubeconfig*",)
    """Globs of the names of Secrets that hold credentials for a whole cluster."""
    hot_reload: tuple[str, ...] = ()
    """Globs of namespace/name: ConfigMaps whose changes must arrive without a restart."""
    min_prometheus: NonNegativeInt = 2
    alerts: tuple[AlertSubject, ...] = get_args(AlertSubject)
    """The subjects that need an alert. The etcd alert is not required if the control plane is hidden."""
    monitored: tuple[Component, ...] = get_args(Component)
    """Components that must be scraped; those of a hidden control plane are left out."""
    stuck_s: PositiveFloat = 600
    """The time after its deletion request at which an object that still exists counts as stuck."""

    def requires_approval(self, name: str) -> bool:
        """Return whether deploying the application `namespace/name` needs a manual approval."""
        return matches_any_glob(name, self.approvals)


class MeasuredDependency(Section, frozen=True):
    """An entry of evenkeel-dependencies.yaml: what a caller did while its dependency was blocked."""

    caller: Annotated[str, Meta(pattern=r"^(Deployment|StatefulSet) [a-z0-9-]+/[a-z0-9.-]+\Z", max_length=400)]
    dependency: Annotated[str, Meta(pattern=r"^(Service [a-z0-9-]+/[a-z0-9-]+|[\w.:\[\]-]+:\d+)\Z", max_length=400)]
    strength: Strength
    response: Response
    recovers: Recovery
    date: datetime.date
    workload_digest: Annotated[str, Meta(pattern=r"^[0-9a-f]{0,64}\Z")]
    """The digest of the caller's images, commands, variables and ConfigMaps. The entry expires when it changes."""
    probes: tuple[str, ...] = ()
    """The requests that were sent to the caller."""

    def __post_init__(self) -> None:
        if self.strength is not self.response.strength:
            raise ValueError(f"strength {self.strength} contradicts response {self.response}")


class Profile(Section, frozen=True):
    """The keys of `evenkeel.yaml`, over those of a built-in profile for one kind of cluster. Times are in seconds."""

    DERIVED = ("measured_dependencies", "source")

    tiers: Mapping[str, Tier] = {}
    """The objectives of services, by the name of their tier. A service that no tier matches is `standard`."""
    environments: Mapping[Annotated[str, Meta(min_length=1)], DeclaredEnvironment] = {}
    """What the repository deploys, by name, in the order of the report. Without any, they are discovered."""
    owner_label: str = ""
    """The label or annotation that names an object's owner. The default is `owner` or `team`, with any prefix."""
    probes: Mapping[ServiceName, Annotated[tuple[Probe, ...], Meta(min_length=1)]] = {}
    """Real requests, by NAMESPACE/SERVICE. The default is `GET /`, or else a health check."""
    accept_untested: tuple[str, ...] = ()
    """What a run with faults may leave untested, and still pass: globs of NAMESPACE/NAME for Services and workloads, or
    of the name of one test, such as "shop/web dns"."""
    night: Night = Night()
    behavior: Mapping[str, Behavior] = {}
    """What no manifest shows, by a glob of NAMESPACE/NAME for Services or workloads."""
    waivers: tuple[Waiver, ...] = ()
    annotation_waivers: bool = False
    """Whether evenkeel.dev/waive annotations on objects count."""
    baseline: str = ""
    """The file of findings that are accepted as debt, relative to the policy. `evenkeel init` writes it."""

    extends: str | None = None
    """The built-in profile that supplies omitted values. The default is the one detected for the cluster."""
    name: str = ""
    """The name in reports. The default is that of the built-in profile."""
    description: str = ""

    control_plane: Literal["visible", "hidden"] = "visible"
    """"hidden" if the provider manages the control plane, so that its nodes and pods are not visible."""
    min_workers: NonNegativeInt = 2
    min_zones: NonNegativeInt = 2
    min_replicas: NonNegativeInt = 2

    recovery_budget_s: PositiveFloat = 5.0
    """The default recovery objective: the longest allowed outage where `budgets` has no entry."""
    budgets: Mapping[str, Mapping[str, NonNegativeFloat]] = {}
    """The recovery objectives in seconds, by fault and target: {F-10: {api-write: 4}}. * means any other target.

    For a degraded link or endpoint, `failed-percent` (default: 2) and `p99` (default: 1 s) limit errors and latency.
    """
    conformance: Mapping[str, Mapping[str, NonNegativeFloat]] = {}
    """Stricter limits for the HA core, by test and figure: {REC-104: {outage_s: 10}}. With a looser one, the result is
    not the core's."""
    stock_timings: bool = True
    """Whether recovery steps without an entry in `budgets` may take as long as Kubernetes' default settings need.

    That is 30 s for a leader takeover and 450 s to replace the pods of a failed node. If false, they get
    `recovery_budget_s`. `evenkeel.base.profile.stock` has the limits and their sources.
    """

    test_every_days: Annotated[int, Meta(gt=0, le=3_650)] | None = None
    """The number of days until the next test is due. The report shows the date. In the evidence, an older result
    counts as not tested; the default there is 90."""

    max_lease_transitions_per_day: PositiveFloat = 12
    access_detection_s: NonNegativeFloat = 0
    """The time that the access layer needs to stop sending traffic to a failed node."""
    balancer_failover_s: NonNegativeFloat = 4
    """The time until a standby load balancer of the API has the address. With VRRP, about four advertisements."""
    tenants_have_node_pools: bool = False
    """Whether each namespace must be tied to nodes."""
    statements: Mapping[str, str] = {}
    """Attestations by control id: a person's statement of something that an audit cannot observe."""
    etcd: Etcd = Etcd()
    application: Application = Application()
    access: Access = Access()
    mesh: Mesh = Mesh()
    serverless: Serverless = Serverless()
    lifecycle: Lifecycle = Lifecycle()
    scope: Scope = Scope()
    disruption: DisruptionScope = DisruptionScope()
    stop: Stop = Stop()
    addresses: Mapping[Annotated[str, Meta(pattern=r"^\w+$")], Annotated[str, Meta(pattern=TEMPLATE)]] = {}
    """Environment variables for your journeys, locustfile and tests. `shop/web` becomes the URL of that Service. Within
    a text, `{shop/db:5432}` becomes its host and port, and `{shop/db.host}` and `{shop/db.port}` one of them."""
    traffic: Traffic = Traffic()
    journeys: tuple[str, ...] = ()
    """Python functions or pytest tests that are called throughout a fault, as PATH::NAME with PATH relative to the
    policy. An audit never imports or runs them."""
    redelivery_s: PositiveFloat = 60
    """How long the checks of a journey are retried after a fault, before the work counts as lost. Set it above the time
    after which your queue gives a dead worker's job to another, such as a visibility timeout."""
    fail_on_advice: bool = False
    """Whether `evenkeel prove` also fails for an undeclared dependency, a start that waits for one, or a long
    timeout."""
    quote_logs: bool | None = None
    """Whether reports and the terminal quote logs, Events and the messages of exceptions, which can hold any secret.
    By default they do so only on a cluster that Evenkeel created, and otherwise the text goes to a private file."""
    objectives: tuple[Objective, ...] = ()
    inside: tuple[InClusterProbeKind, ...] = get_args(InClusterProbeKind)
    """The kinds of target that Evenkeel's pods probe inside the cluster during a fault. Empty disables the pods."""
    inside_by_fault: Mapping[str, tuple[InClusterProbeKind, ...]] = {}
    """The kinds that are probed in addition during one fault, by its id: {F-19: [dns]}.

    The id `all` is for the pods of `evenkeel prove` and `chaos.probe`, which stay for several faults.
    """
    dependencies: Mapping[ObjectName, Mapping[ObjectName, DeclaredStrength]] = {}
    """What each Service or workload needs: {shop/web: {shop/db: hard}}. It overrides annotations and inference."""
    measured_dependencies: tuple[MeasuredDependency, ...] = ()
    """The entries of evenkeel-dependencies.yaml, which `evenkeel.base.profile.measurements` reads."""
    pods: PodSettings = PodSettings()
    probe_pods: ProbePodSettings = ProbePodSettings()
    nodes: Nodes = Nodes()
    node_pools: Mapping[str, NodePool] = {}
    """How each node pool is upgraded, by its name. The nodes of no known provider form the pool `other`."""
    prometheus: PrometheusServer = PrometheusServer()
    grafana: MonitoringServer = MonitoringServer()
    corroboration: Corroboration = Corroboration()
    alerts: Mapping[str, Annotated[tuple[str, ...], Meta(min_length=1)]] = {}
    """The alerts of Prometheus that a fault must make fire, by its name or id: {pod-kill: [TargetDown]}."""
    source: Source = Source()

    def __post_init__(self) -> None:
        for fault in self.alerts:
            if fault not in FAULT_IDS and fault not in FAULT_IDS.values():
                raise ValueError(f"alerts: no fault has the name or id {fault!r}{did_you_mean(fault, FAULT_IDS)}")

    @property
    def addressed_services(self) -> list[str]:
        """The Services that the user's own clients reach through an address, as NAMESPACE/NAME[:PORT]."""
        templates = [*self.addresses.values(), "" if self.traffic.host else self.traffic.service]
        return list(dict.fromkeys(service for template in templates for service in services_in(template)))

    def with_node_pools(self, described: Mapping[str, NodePool]) -> Self:
        """Return the profile with the settings that a provider has described, where the policy gives none."""
        merged = {name: pool.overridden_by(self.node_pools.get(name, pool)) for name, pool in described.items()}
        return replace(self, node_pools={**self.node_pools, **merged}) if merged else self

    def accepts_untested(self, *names: str) -> bool:
        """Return whether a service may stay untested, given the NAMESPACE/NAME of its Services and workloads."""
        return any(matches_any_glob(name, self.accept_untested) for name in names)

    def required_alerts(self, fault: str) -> list[str]:
        """Return the names of the alerts that the fault with this id must make fire."""
        lists = (names for key, names in self.alerts.items() if FAULT_IDS.get(key, key) == fault)
        return list(dict.fromkeys(name for names in lists for name in names))

    def inside_during(self, fault: str) -> tuple[InClusterProbeKind, ...]:
        """Return the kinds of target that are probed inside the cluster during the fault with this id."""
        return tuple(dict.fromkeys((*self.inside, *self.inside_by_fault.get(fault, ()))))

    def objective(self, fault: str, target: str) -> float:
        """Return the seconds that `budgets` has for a fault and target, else `recovery_budget_s`."""
        by_target = self.budgets.get(fault, {})
        return float(by_target.get(target, by_target.get("*", self.recovery_budget_s)))

    def budget(self, fault: str, target: str) -> float:
        """Return the seconds allowed for an outage or recovery step: the objective, or what `stock_timings` allows.

        For `failed-percent` and `p99`, it returns the allowed percentage of failures, and the latency in seconds.
        """
        if target in DEFAULT_REQUEST_LIMITS:  # a limit for outages, such as 75 s, must not be read as 75 %
            return self.budgets.get(fault, {}).get(target, DEFAULT_REQUEST_LIMITS[target])
        if self._has_objective(fault, target):
            return self.objective(fault, target)
        return max(self.recovery_budget_s, self._stock_limit_s(fault, target))

    def budget_by_default(self, fault: str, target: str) -> str:
        """Return which setting decides the limit for a fault and target; empty where `budgets` has a figure."""
        if self._has_objective(fault, target):
            return ""
        is_stock = self._stock_limit_s(fault, target) > self.recovery_budget_s
        setting = "stock_timings" if is_stock else "recovery_budget_s"
        return f"{setting}: the policy has no budgets.{fault}.{target}"

    def _has_objective(self, fault: str, target: str) -> bool:
        return bool(self.budgets.get(fault, {}).keys() & {target, "*"})

    def _stock_limit_s(self, fault: str, step: str) -> float:
        return stock.RECOVERY_LIMITS_S.get(fault, {}).get(step, 0.0) if self.stock_timings else 0.0

    def tier(self, name: str = STANDARD_TIER) -> Tier:
        """Return the tier with this name, with its defaults filled in."""
        return resolve(self.tiers, name)

    def tier_of(self, services: Sequence[str], workloads: Sequence[str]) -> str:
        """Return the name of the tier of a service, from the NAMESPACE/NAME of its Services and workloads."""
        return tier_of(self.tiers, services, workloads, self.recovery_budget_s)

    def with_prometheus_url(self, url: str | None) -> Profile:
        """Return the profile with another URL for Prometheus, or unchanged if `url` is empty."""
        return replace(self, prometheus=self.prometheus.with_url(url))

    def for_manifests(self) -> Profile:
        """Return the profile with the defaults for manifests: no namespace is excluded, and no zone must be
        survived.
        """
        scope = replace(self.scope, exclude=self.scope.exclude or ())
        without_zone = Tier(survive=tuple(scenario.label for scenario in Scenario if scenario is not Scenario.ZONE))
        return replace(self, scope=scope, tiers={**self.tiers, STANDARD_TIER: self.tier().with_defaults(without_zone)})

    def for_namespace(self, *names: str) -> Profile:
        """Return the profile with exactly these namespaces in scope, or unchanged if none is named."""
        return replace(self, scope=replace(self.scope, include=names, exclude=())) if any(names) else self

    def in_scope(self, namespace: str) -> bool:
        """Return whether the namespace's objects are checked as applications. Cluster-scoped objects ("") are."""
        return self.scope.includes(namespace)

    def may_disrupt(self, context: str, namespace: str = "") -> bool:
        """Return whether faults may disrupt the kubeconfig context and, if given, the namespace."""
        allowed = self.disruption
        return matches_any_glob(context, allowed.contexts) and (
            not namespace or matches_any_glob(namespace, allowed.namespaces)
        )
