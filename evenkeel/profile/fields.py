"""A profile's fields, each with its meaning."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from functools import cache, cached_property
from pathlib import Path
from typing import Annotated, Literal, Self, get_args

from msgspec import Meta, Struct
from msgspec.structs import replace

from evenkeel.confidentiality import redact
from evenkeel.profile import stock
from evenkeel.result.matrix import Scenario

Count = Annotated[int, Meta(ge=0)]
Amount = Annotated[float, Meta(ge=0)]
Positive = Annotated[float, Meta(gt=0)]
Policy = Literal["authentication", "rate-limit", "timeout", "retry", "circuit-breaking"]
Alert = Literal["node", "etcd-leader", "errors", "autoscaler-at-max"]
Component = Literal["apiserver", "etcd", "controller-manager", "scheduler", "kubelet"]
ServiceName = Annotated[str, Meta(pattern=r"^[a-z0-9-]+/[a-z0-9-]+$")]
Inside = Literal["service", "headless", "node-port", "dns"]


class Section(Struct, frozen=True, forbid_unknown_fields=True):
    """Values that belong together. One that isn't given has its default."""


class Scope(Section, frozen=True, dict=True):
    """Globs of namespaces. Application, access and lifecycle controls judge what is included and not excluded."""

    include: tuple[str, ...] = ("*",)
    exclude: tuple[str, ...] | None = None
    """Unless given: `system` of a cluster, and nothing of manifests."""
    system: tuple[str, ...] = ("kube-system", "kube-public", "kube-node-lease")
    """Namespaces that a cluster brings with it."""

    @cached_property
    def includes(self) -> Callable[[str], bool]:
        """Whether a namespace is in scope, worked out once for each that is asked for."""
        excluded = self.system if self.exclude is None else self.exclude
        return cache(lambda name: not name or (among(name, self.include) and not among(name, excluded)))

    def brought(self, namespace: str) -> bool:
        """Whether a cluster brings it with it, and workloads in it."""
        return among(namespace, self.system)


class Disruption(Section, frozen=True):
    """What faults may touch, beside the lab, which may always be broken. Contexts and namespaces are globs."""

    contexts: tuple[str, ...] = ()
    namespaces: tuple[str, ...] = ()
    beyond: tuple[str, ...] = ()
    """Ids of faults that may take more than one failure's worth: a quorum, the whole cluster, the last replica.
    Whatever else preflight would refuse of their victims' loss is let go."""
    accept_outage: tuple[str, ...] = ()
    """Globs of namespace/name: Services and workloads whose last Ready pod a fault may hit."""


class Stop(Section, frozen=True):
    """Conditions that roll a fault back at once. So does a condition that cannot be evaluated."""

    outage_s: Positive | None = None
    """Seconds that any probed target may be out."""
    queries: tuple[str, ...] = ()
    """PromQL expressions, written as for an alerting rule."""
    alerts: tuple[str, ...] = ()
    """Globs of the names of alerts that must not fire."""


class Power(Section, frozen=True):
    """Commands that switch one node, run without a shell. {name}, {address}, {zone}, {id} and {path} are the node's;
    {path} is its provider id without the scheme, and {id} the last part of that."""

    switch_off: str = ""
    """Takes its power at once, without asking its system."""
    switch_on: str = ""
    state: str = ""
    """Prints whether it has power: running, on, poweredOn, or something else."""
    reboot_from_inside: bool = False
    """Whether a node may be rebooted by its own kernel, without warning, where no commands are given. It must boot
    again by itself."""

    def __post_init__(self) -> None:
        given = (self.switch_off, self.switch_on, self.state)
        if any(given) and not all(given):
            raise ValueError("switch_off, switch_on and state belong together: give all three commands, or none")


class Nodes(Section, frozen=True):
    """How nodes of a cluster known by its kubeconfig are reached and switched; what isn't given is found out."""

    shell: Literal["auto", "container", "pod", "ssh", "none"] = "auto"
    """How commands are run on nodes. auto: by the container engine if the nodes are containers on this machine, else by
    SSH if `ssh` is set, else by a privileged pod."""
    replacement_timeout_s: float = 0.0
    """Seconds from the rollback until a node that was deleted must have a Ready replacement. 0: three times the
    experiment's `healthy_within_s`."""
    ssh: str = ""
    """What a command of root's can follow, such as: ssh admin@{address} sudo"""
    power: Power = Power()


class ErrorRatio(Section, frozen=True):
    """A rule as alerts have it: the share of failed requests, from two selectors of counters in Prometheus."""

    name: str
    failed: str
    """Selector of the counters of failed requests."""
    all: str
    """Selector of the counters of all requests."""
    target: str = ""
    """The kind of probed target (app) whose requests these counters see, to compare with."""
    max_ratio: Positive = 0.01
    """Share that may fail when all is well."""


class Secret(Section, frozen=True):
    """Where a secret is read from: an environment variable or a file."""

    env: str = ""
    file: str = ""

    def __post_init__(self) -> None:
        if bool(self.env) == bool(self.file):
            raise ValueError("give either env or file")

    def read(self) -> str:
        """Return the secret without surrounding white space.

        Raises:
            ValueError: The variable or file is missing, unreadable or empty.
        """
        try:
            value = os.environ.get(self.env, "") if self.env else Path(self.file).expanduser().read_text()
        except OSError as error:
            raise ValueError(f"can't read {self.file}: {error.strerror}") from error
        if not value.strip():
            raise ValueError(f"${self.env} is not set" if self.env else f"{self.file} is empty")
        return value.strip()


class Server(Section, frozen=True):
    """How to connect to a server that has its own TLS settings and credentials."""

    url: str = ""
    """A URL, or a path on the API server: /api/v1/namespaces/NAMESPACE/services/NAME:PORT/proxy."""
    ca_file: str = ""
    """The only certificate authority to trust. By default those of this machine, or $SSL_CERT_FILE."""
    cert_file: str = ""
    """A client certificate."""
    key_file: str = ""
    """Its key, unless that is in `cert_file`."""
    insecure_skip_verify: bool = False
    headers: Mapping[Annotated[str, Meta(pattern=r"^[A-Za-z0-9_.-]+$")], str | Secret] = {}
    bearer_token: Secret | None = None
    username: str = ""
    """For basic authentication."""
    password: Secret | None = None

    def __post_init__(self) -> None:
        if self.key_file and not self.cert_file:
            raise ValueError("key_file needs cert_file")
        if self.password and not self.username:
            raise ValueError("password needs username")

    def __repr__(self) -> str:
        """Tracebacks show arguments, and the URL or a header may hold a secret."""
        return f"{type(self).__name__}(url={redact.address(self.url)!r})"

    def at(self, url: str | None) -> Self:
        """Return the same settings for another URL, or unchanged if `url` is empty."""
        return replace(self, url=url or self.url)

    def redacted(self) -> Self:
        """Return the settings as a report may show them: without header values and the URL's credentials."""
        return replace(self, url=redact.address(self.url), headers=dict.fromkeys(self.headers, redact.HIDDEN))


class Probe(Server, frozen=True):
    """A request that is sent to a Service throughout a fault: from inside the cluster, unless `url` or `service_proxy`
    is given."""

    type: Literal["http", "grpc", "tcp"] | None = None
    """By default that of `url`, else http."""
    port: int | str | None = None
    """Number or name of the Service's port; required if it has several."""
    service_proxy: Literal["http", "https"] | None = None
    """Send it through the API server, which speaks this to the pods."""
    server_name: str = ""
    """The name in the server's certificate, if that is not the host of `url`."""
    method: Annotated[str, Meta(pattern=r"^[A-Z]*$")] = ""
    """By default GET."""
    path: Annotated[str, Meta(pattern=r"^(/[^#\s]*)?$")] = ""
    """With the query; by default /."""
    body: str | Secret = ""
    grpc_service: str = ""
    """The service whose health is checked; by default the whole server."""
    expect_status: int | str | None = None
    """A status, or a range such as 200-399; by default 200-299."""
    expect_text: str = ""
    """The response's body must contain it."""
    timeout_s: Annotated[float, Meta(ge=0.01, le=10)] = 1.0
    rate: Annotated[float, Meta(ge=2, le=10)] = 10.0
    """Requests a second from each client."""

    def __post_init__(self) -> None:
        """Refuse every key that would have no effect."""
        super().__post_init__()
        if self.type not in (None, self.protocol):
            raise ValueError(f"type {self.type} does not match the scheme of url")
        if self.url:
            self._refuse("port path grpc_service service_proxy", "beside url, which is the whole address")
        else:
            self._refuse("ca_file cert_file server_name insecure_skip_verify", "without url: there is no TLS inside")
        foreign = {
            "http": "grpc_service",
            "grpc": "method path expect_status service_proxy body expect_text",
            "tcp": "method path expect_status service_proxy grpc_service headers bearer_token username",
        }
        self._refuse(foreign[self.protocol], f"with type {self.protocol}")
        if sum(map(bool, (self.bearer_token, self.username, "authorization" in map(str.lower, self.headers)))) > 1:
            raise ValueError("give only one of bearer_token, username and an Authorization header")
        low, high = self.statuses
        if not 200 <= low <= high <= 599:
            raise ValueError("expect_status must be a status from 200 to 599, or a range such as 200-399")

    def _refuse(self, keys: str, where: str) -> None:
        if given := [key for key in keys.split() if getattr(self, key)]:
            raise ValueError(f"{', '.join(given)} can't be used {where}")

    @property
    def protocol(self) -> str:
        """One of http, grpc and tcp."""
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

    def redacted(self) -> Self:
        """Return the probe as a report may show it: also without query, body and expected text."""
        hidden = {key: redact.HIDDEN for key in ("body", "expect_text") if getattr(self, key)}
        return replace(super().redacted(), path=self.path.partition("?")[0], **hidden)


class MonitoringServer(Server, frozen=True):
    """How to connect to Prometheus or Grafana."""

    tenant: str = ""
    """Sent as X-Scope-OrgID."""


class PrometheusServer(MonitoringServer, frozen=True):
    """How to connect to Prometheus. Without a URL, the audit looks for its Service in the cluster."""

    in_cluster_url: str = ""
    """Where pods reach it, for load tests that scale on its metrics. Pods get no credentials."""

    def __post_init__(self) -> None:
        super().__post_init__()
        if "@" in self.in_cluster_url or "?" in self.in_cluster_url:
            raise ValueError("in_cluster_url is written into manifests, so it can't hold credentials or a query")


class Corroboration(Section, frozen=True):
    """What Prometheus is asked after a fault."""

    errors: tuple[ErrorRatio, ...] = (
        ErrorRatio(
            name="API", failed='apiserver_request_total{code=~"5.."}', all="apiserver_request_total", max_ratio=0.05
        ),
    )
    """Shares of failed requests that must be back under their thresholds."""
    patience_s: Amount = 10
    """How much longer than two scrapes a recovery that it doesn't show yet is waited for."""


class Etcd(Section, frozen=True):
    """Bounds for etcd."""

    max_applied_lag: Count = 1000
    """Raft entries a member may be behind in applying."""
    max_database_ratio: Positive = 0.8
    """Share of the quota that the database may take."""
    max_fragmentation: Positive = 0.5
    """Share of the database file that may be unused."""
    max_fsync_p99_s: Positive = 0.010
    """Seconds of WAL fsync, 99th percentile."""
    min_samples: Count = 1000
    """Disk writes seen before a percentile is judged."""
    max_leader_changes_per_day: Positive = 12
    max_backup_age_h: Positive = 24
    """Hours since the last good backup."""
    max_commit_p99_s: Positive = 0.025
    """Seconds of backend commit, 99th percentile."""


class Application(Section, frozen=True):
    """Bounds for what users run. Times are seconds."""

    start_allowance_s: Amount = 20
    """The soonest a liveness or startup probe may kill a container that is still starting."""
    min_exec_period_s: Amount = 5
    """Exec probes start a process each time."""
    min_ready_s: Amount = 1
    """Of being Ready before a rollout counts a pod."""
    deregister_s: Amount = 1
    """How long a pod must go on serving after SIGTERM, until no proxy sends to it any more."""
    drain_s: Amount = 5
    """To finish open requests after that."""
    max_toleration_s: Amount | None = None
    """Of a dead node until its pods are replaced; the recovery budget where not given."""
    max_at_ceiling_s: Positive = 900
    """An autoscaler may be held at its maximum."""
    max_restarts_per_day: Positive = 5
    recent_s: Positive = 86_400
    """Crashes longer ago than this are history."""
    max_backoff_limit: Count = 10
    """Retries of a Job."""
    critical: tuple[str, ...] = ()
    """Globs of namespace/name. Empty: what is reached from outside the cluster."""


class Access(Section, frozen=True):
    """Bounds for how traffic reaches pods. Times are seconds."""

    settle_s: Amount = 10
    """What changed less long ago may not be in every endpoint list yet: no verdict on it."""
    node_ports_health_checked: bool = False
    """What sends to node ports checks each node first, so one without endpoints is spared."""
    entries: tuple[str, ...] = ()
    """Globs of namespace/name: Services and workloads that may be exposed beside the gateway."""
    gateways: tuple[str, ...] = ()
    """Globs of namespace/name: workloads that are gateways, beside those known by image."""
    gateway_policies: tuple[Policy, ...] = get_args(Policy)
    """What every route through a gateway must have."""
    max_dns_s: Positive = 0.5
    """For an answer of the cluster's DNS, asked over TCP through the API."""
    min_registry_members: Count = 3
    """Of a registry that keeps a quorum."""


class Mesh(Section, frozen=True):
    """Bounds for a service mesh."""

    root_namespace: str = "istio-system"
    """Where what holds for the whole mesh stands."""
    mtls: Literal["mesh", "namespace"] = "mesh"
    """namespace: each namespace answers for its own mutual TLS."""
    requests_per_endpoint_s: Positive = 2
    """A second at each endpoint, at the least: how fast consecutive errors add up."""
    max_retry_attempts: Count = 3
    """Of one request, by one route."""


class Serverless(Section, frozen=True):
    """Bounds for what is scaled by its requests."""

    scale_to_zero: tuple[str, ...] = ()
    """Globs of namespace/name: services that may have no pod at all between requests."""


class Lifecycle(Section, frozen=True):
    """Bounds for what delivers, observes and feeds applications. Times are seconds."""

    required: tuple[Literal["logging", "monitoring", "tracing", "gitops"], ...] = ()
    """Systems that must be there: without them their controls fail instead of not applying."""
    moving_revisions: tuple[str, ...] = ("", "HEAD", "main", "master", "trunk", "develop", "refs/heads/*")
    """Globs of Git revisions that change by themselves, so that nobody decides what is delivered."""
    min_hub_replicas: Count = 3
    """Of the controllers of a multi-cluster hub."""
    approvals: tuple[str, ...] = ()
    """Globs of namespace/name: applications whose delivery waits for someone's consent."""
    controller_cores: Positive = 0.5
    """CPU that KubeVela's controller may use for up to `controller_applications`."""
    controller_memory: Positive = 200e6
    """And bytes of memory."""
    controller_applications: Positive = 100
    """Applications those bounds are for; for more of them they grow in proportion."""
    cluster_keys: tuple[str, ...] = ("*kubeconfig*",)
    """Globs of Secrets that open a whole cluster."""
    hot_reload: tuple[str, ...] = ()
    """Globs of namespace/name: ConfigMaps whose changes must arrive without a restart."""
    min_prometheus: Count = 2
    min_alertmanagers: Count = 3
    alerts: tuple[Alert, ...] = get_args(Alert)
    """What must be alerted on. etcd's is left out where the control plane is hidden."""
    monitored: tuple[Component, ...] = get_args(Component)
    """Components that must be scraped; those of a hidden control plane are left out."""
    min_quorum: Count = 3
    """Members of what elects leaders or votes: odd, too."""
    min_replication: Count = 3
    """Copies of every message."""
    min_in_sync: Count = 2
    """Copies that must exist before a message is acknowledged."""
    stuck_s: Positive = 600
    """Since its deletion was asked for: then it is stuck."""

    def approved(self, name: str) -> bool:
        """Whether the delivery of `namespace/name` waits for someone's consent."""
        return among(name, self.approvals)


class Profile(Section, frozen=True):
    """One kind of cluster. Times are seconds."""

    name: str
    extends: str | None = None
    """The built-in profile whose values hold where this one is silent. Default: the one detected for the cluster."""
    description: str = ""

    control_plane: Literal["visible", "hidden"] = "visible"
    """hidden: the provider runs it, and its nodes and pods can't be seen."""
    min_control_planes: Count = 3
    min_api_servers: Count = 2
    min_etcd_members: Count = 3
    min_workers: Count = 2
    min_zones: Count = 2
    min_replicas: Count = 2
    min_endpoints: Count = 2
    min_nodes_per_service: Count = 2
    """Nodes that replicas must be spread over."""

    recovery_budget_s: Positive = 5.0
    """The longest outage where `budgets` is silent."""
    budgets: Mapping[str, Mapping[str, Amount]] = {}
    """Seconds by fault and target: {F-10: {api-write: 4}}. Target * is the rest."""
    stock_timings: bool = True
    """Whether recovery steps without a figure in `budgets` may take as long as Kubernetes' default settings make them:
    30 s for a leader takeover, 450 s to replace the pods of a dead node. If false, they get `recovery_budget_s`."""

    survive: Sequence[Scenario] | None = None
    """Losses that the cluster must survive within its budgets. Unless given: all; in manifests, which don't show
    whether there are zones, all but a zone's."""

    test_every_days: Annotated[int, Meta(gt=0, le=3_650)] | None = None
    """After how many days the next test is due. The report says the date."""

    max_lease_transitions_per_day: Positive = 12
    abandoned_lease_s: Positive = 86_400
    """An add-on's Lease older than this, whose holder is gone, was left behind."""
    access_detection_s: Amount = 0
    """What the access layer adds before it leaves a dead node's endpoints alone."""
    max_webhook_timeout_s: Positive = 10
    tenants_have_node_pools: bool = False
    """Whether each namespace must be tied to nodes."""
    statements: Mapping[str, str] = {}
    """By control id: proof, from a person, of what no audit can see."""
    min_certificate_days: Positive = 30
    etcd: Etcd = Etcd()
    application: Application = Application()
    access: Access = Access()
    mesh: Mesh = Mesh()
    serverless: Serverless = Serverless()
    lifecycle: Lifecycle = Lifecycle()
    scope: Scope = Scope()
    disruption: Disruption = Disruption()
    stop: Stop = Stop()
    inside: tuple[Inside, ...] = get_args(Inside)
    """What pods of Evenkeel probe inside the cluster during a fault. Empty: there are no such pods."""
    probes: Mapping[ServiceName, Annotated[tuple[Probe, ...], Meta(min_length=1)]] = {}
    """Real requests, by NAMESPACE/SERVICE. Without them a fault shows only whether a service is reachable."""
    nodes: Nodes = Nodes()
    prometheus: PrometheusServer = PrometheusServer()
    grafana: MonitoringServer = MonitoringServer()
    corroboration: Corroboration = Corroboration()
    annotation_waivers: bool = False
    """Whether evenkeel.dev/waive annotations on objects count."""

    def objective(self, fault: str, target: str) -> float:
        """Return the seconds that `budgets` has for a fault and target, else `recovery_budget_s`."""
        of_fault = self.budgets.get(fault, {})
        return float(of_fault.get(target, of_fault.get("*", self.recovery_budget_s)))

    def budget(self, fault: str, target: str) -> float:
        """Return the seconds allowed for an outage or recovery step: the objective, or what `stock_timings` allows."""
        if self._has_figure(fault, target):
            return self.objective(fault, target)
        return max(self.recovery_budget_s, self._stock_limit_s(fault, target))

    def budget_by_default(self, fault: str, target: str) -> str:
        """Return which setting decides the limit for a fault and target; empty where `budgets` has a figure."""
        if self._has_figure(fault, target):
            return ""
        is_stock = self._stock_limit_s(fault, target) > self.recovery_budget_s
        setting = "stock_timings" if is_stock else "recovery_budget_s"
        return f"{setting}: the profile has no budgets.{fault}.{target}"

    def _has_figure(self, fault: str, target: str) -> bool:
        return bool(self.budgets.get(fault, {}).keys() & {target, "*"})

    def _stock_limit_s(self, fault: str, step: str) -> float:
        return stock.LIMITS_S.get(fault, {}).get(step, 0.0) if self.stock_timings else 0.0

    def survives(self, loss: Scenario) -> bool:
        """Whether the cluster must survive it."""
        return self.survive is None or loss in self.survive

    def with_prometheus_url(self, url: str | None) -> Profile:
        """Return the profile with another URL for Prometheus, or unchanged if `url` is empty."""
        return replace(self, prometheus=self.prometheus.at(url))

    def for_manifests(self) -> Profile:
        """The same for manifests: whoever hands over those of kube-system wants them judged."""
        given, survive = self.scope, self.survive
        if given.exclude is None:
            given = replace(given, exclude=())
        if survive is None:
            survive = [loss for loss in Scenario if loss is not Scenario.ZONE]
        return replace(self, scope=given, survive=survive)

    def for_namespace(self, namespace: str) -> Profile:
        """Return the profile with exactly this namespace in scope, or unchanged if `namespace` is empty."""
        return replace(self, scope=replace(self.scope, include=(namespace,), exclude=())) if namespace else self

    def in_scope(self, namespace: str) -> bool:
        """Whether a namespace's objects are applications to be judged. Cluster-scoped objects (empty) are."""
        return self.scope.includes(namespace)

    def may_disrupt(self, context: str, namespace: str = "") -> bool:
        """Whether faults may touch a context and, where given, a namespace of it."""
        allowed = self.disruption
        return among(context, allowed.contexts) and (not namespace or among(namespace, allowed.namespaces))


def among(name: str, globs: Iterable[str]) -> bool:
    """Whether one of the globs means a name."""
    return any(fnmatchcase(name, glob) for glob in globs)
