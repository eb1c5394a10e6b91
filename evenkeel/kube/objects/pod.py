"""Pods and pod templates."""

from __future__ import annotations

import msgspec

from evenkeel.kube.objects.base import (
    FreeText,
    ImageReference,
    Kind,
    Metadata,
    Model,
    Object,
    Status,
    default_instance,
    with_field_paths,
)


class HTTPHeader(Model):
    """A header of an `httpGet` action."""

    name: str = ""
    value: FreeText = ""


class HTTPGet(Model):
    """The `httpGet` action of a probe or lifecycle hook."""

    path: FreeText = "/"
    port: int | str = 0
    scheme: str = "HTTP"
    host: FreeText = ""  # defaults to the pod's IP address
    http_headers: list[HTTPHeader] | None = None


class TCPSocket(Model):
    """The `tcpSocket` action of a probe or lifecycle hook."""

    port: int | str = 0
    host: FreeText = ""  # defaults to the pod's IP address


class GRPC(Model):
    """The `grpc` action of a probe."""

    port: int = 0
    service: FreeText | None = None


class Exec(Model):
    """The `exec` action of a probe or lifecycle hook."""

    command: list[FreeText] | None = None


class Action(Model):
    """The actions that probes and lifecycle hooks have in common."""

    exec: Exec | None = None
    http_get: HTTPGet | None = None
    tcp_socket: TCPSocket | None = None


class Probe(Action):
    """A liveness, readiness or startup probe, with the API's defaults.

    Source: Kubernetes documentation, "Configure Liveness, Readiness and Startup Probes".
    """

    grpc: GRPC | None = None
    initial_delay_seconds: int = 0
    period_seconds: int = 10
    timeout_seconds: int = 1
    success_threshold: int = 1
    failure_threshold: int = 3


class ContainerPort(Model):
    """A port that a container declares."""

    container_port: int = 0
    name: str = ""
    protocol: str = "TCP"
    host_port: int = 0
    host_ip: str = msgspec.field(default="", name="hostIP")


class KeyToPath(Model):
    """A key of a ConfigMap or Secret, and the path of its file in a volume."""

    key: str = ""
    path: str = ""


class NamedReference(Model):
    """A reference to a ConfigMap or Secret, or to one key of it. A volume may select keys with `items`."""

    name: str = ""
    key: str = ""
    optional: bool | None = False
    items: list[KeyToPath] | None = None


class FieldReference(Model):
    """A field of the pod that the downward API puts into a variable."""

    field_path: str = ""


class EnvSource(Model):
    """The `valueFrom` of an environment variable."""

    config_map_key_ref: NamedReference | None = None
    secret_key_ref: NamedReference | None = None
    field_ref: FieldReference | None = None


class EnvVar(Model):
    """An environment variable of a container."""

    name: str = ""
    value: FreeText = ""
    value_from: EnvSource | None = None


class EnvFrom(Model):
    """An entry of a container's `envFrom`."""

    prefix: str = ""
    config_map_ref: NamedReference | None = None
    secret_ref: NamedReference | None = None


class Resources(Model):
    """Resource requests and limits, as quantities by resource name."""

    requests: dict[str, str | int | float] | None = None
    limits: dict[str, str | int | float] | None = None


class Sleep(Model):
    """The `sleep` action of a lifecycle hook."""

    seconds: int = 0


class Handler(Action):
    """The action of a `postStart` or `preStop` hook."""

    sleep: Sleep | None = None


class Lifecycle(Model):
    """The lifecycle hooks of a container."""

    post_start: Handler | None = None
    pre_stop: Handler | None = None


class VolumeMount(Model):
    """The mount of a volume in a container."""

    name: str = ""
    mount_path: str = ""
    sub_path: str = ""
    read_only: bool = False


class Capabilities(Model):
    """The Linux capabilities that a container adds and drops."""

    add: list[str] | None = None
    drop: list[str] | None = None


class SeccompProfile(Model):
    """The seccomp profile of a pod or container."""

    type: str = ""


class SecurityContext(Model):
    """The fields of a pod's or container's security context that Evenkeel reads."""

    privileged: bool | None = None
    allow_privilege_escalation: bool | None = None
    read_only_root_filesystem: bool | None = None
    run_as_non_root: bool | None = None
    run_as_user: int | None = None
    capabilities: Capabilities | None = None
    seccomp_profile: SeccompProfile | None = None
    fs_group: int | None = None
    fs_group_change_policy: str | None = None


class Container(Model):
    """A container or init container of a pod."""

    name: str = ""
    image: ImageReference = ""
    command: list[FreeText] | None = None
    args: list[FreeText] | None = None
    ports: list[ContainerPort] | None = None
    env: list[EnvVar] | None = None
    env_from: list[EnvFrom] | None = None
    resources: Resources = default_instance(Resources)
    readiness_probe: Probe | None = None
    liveness_probe: Probe | None = None
    startup_probe: Probe | None = None
    lifecycle: Lifecycle | None = None
    volume_mounts: list[VolumeMount] | None = None
    security_context: SecurityContext | None = None
    restart_policy: str | None = None  # "Always" makes an init container a sidecar
    image_pull_policy: str = ""

    @property
    def command_words(self) -> list[str]:
        """The words of `command` and `args`. An inline shell script is split at whitespace."""
        arguments = [*(self.command or ()), *(self.args or ())]
        return [word.strip("\"'") for text in arguments for word in text.split()]

    @property
    def flags(self) -> dict[str, str]:
        """The command-line flags by name: `--name=value`, `--name value`, and a bare `--name` as "true"."""
        flags: dict[str, str] = {}
        pending_flag = ""
        for word in self.command_words:
            if word.startswith("-"):
                pending_flag, equals, value = word.lstrip("-").partition("=")
                flags[pending_flag] = value if equals else "true"
                pending_flag = "" if equals else pending_flag
            elif pending_flag:
                flags[pending_flag] = word
                pending_flag = ""
        return flags


class SecretVolume(Model):
    """A volume with the content of a Secret."""

    secret_name: str = ""
    optional: bool | None = False


class ClaimVolume(Model):
    """A volume that refers to a PersistentVolumeClaim."""

    claim_name: str = ""
    read_only: bool = False


class HostPath(Model):
    """A volume with a path of the node's file system."""

    path: str = ""
    type: str = ""


class EmptyDir(Model):
    """A volume that lasts as long as its pod."""

    medium: str = ""


class ProjectedSource(Model):
    """One source of a projected volume."""

    config_map: NamedReference | None = None
    secret: NamedReference | None = None


class Projected(Model):
    """A volume that combines several sources."""

    sources: list[ProjectedSource] | None = None


class NFSExport(Model):
    """The server of an NFS volume."""

    server: FreeText = ""


class EphemeralVolume(Model):
    """A volume whose claim is created and deleted with the pod."""


class DownwardAPIVolume(Model):
    """A volume with fields of its pod."""


class Volume(Model):
    """An entry of a pod's `volumes`."""

    name: str = ""
    config_map: NamedReference | None = None
    secret: SecretVolume | None = None
    persistent_volume_claim: ClaimVolume | None = None
    host_path: HostPath | None = None
    empty_dir: EmptyDir | None = None
    projected: Projected | None = None
    nfs: NFSExport | None = None
    ephemeral: EphemeralVolume | None = None
    downward_api: DownwardAPIVolume | None = msgspec.field(default=None, name="downwardAPI")


class Requirement(Model):
    """One match expression of a label selector or node selector term."""

    key: str = ""
    operator: str = ""
    values: list[str] | None = None


class LabelSelector(Model):
    """A label selector, whose labels and expressions must all match."""

    match_labels: dict[str, str] | None = None
    match_expressions: list[Requirement] | None = None


class Toleration(Model):
    """An entry of a pod's `tolerations`.

    Source: Kubernetes documentation, "Taints and Tolerations".
    """

    key: str = ""
    operator: str = "Equal"
    value: str = ""
    effect: str = ""
    toleration_seconds: int | None = None


class SpreadConstraint(Model):
    """An entry of a pod's `topologySpreadConstraints`.

    Source: Kubernetes documentation, "Pod Topology Spread Constraints".
    """

    max_skew: int = 1
    topology_key: str = ""
    when_unsatisfiable: str = "DoNotSchedule"
    label_selector: LabelSelector | None = None
    min_domains: int | None = None
    node_affinity_policy: str = "Honor"
    node_taints_policy: str = "Ignore"
    match_label_keys: list[str] | None = None


class PodAffinityTerm(Model):
    """A term of pod affinity or anti-affinity."""

    label_selector: LabelSelector | None = None
    topology_key: str = ""
    namespaces: list[str] | None = None
    namespace_selector: LabelSelector | None = None
    match_label_keys: list[str] | None = None
    mismatch_label_keys: list[str] | None = None


class WeightedPodAffinityTerm(Model):
    """A preferred term of pod affinity or anti-affinity."""

    weight: int = 0
    pod_affinity_term: PodAffinityTerm = default_instance(PodAffinityTerm)


class PodAffinity(Model):
    """The required and preferred terms of a pod's inter-pod affinity or anti-affinity."""

    required: list[PodAffinityTerm] | None = msgspec.field(
        default=None, name="requiredDuringSchedulingIgnoredDuringExecution"
    )
    preferred: list[WeightedPodAffinityTerm] | None = msgspec.field(
        default=None, name="preferredDuringSchedulingIgnoredDuringExecution"
    )


class NodeSelectorTerm(Model):
    """A term of a node selector, whose requirements must all hold."""

    match_expressions: list[Requirement] | None = None
    match_fields: list[Requirement] | None = None


class NodeSelector(Model):
    """A node selector, of whose terms at least one must hold."""

    node_selector_terms: list[NodeSelectorTerm] | None = None


class PreferredSchedulingTerm(Model):
    """A preferred term of node affinity."""

    weight: int = 0
    preference: NodeSelectorTerm = default_instance(NodeSelectorTerm)


class NodeAffinity(Model):
    """The required and preferred node affinity of a pod."""

    required: NodeSelector | None = msgspec.field(default=None, name="requiredDuringSchedulingIgnoredDuringExecution")
    preferred: list[PreferredSchedulingTerm] | None = msgspec.field(
        default=None, name="preferredDuringSchedulingIgnoredDuringExecution"
    )


class Affinity(Model):
    """The scheduling affinities of a pod."""

    node_affinity: NodeAffinity | None = None
    pod_affinity: PodAffinity | None = None
    pod_anti_affinity: PodAffinity = default_instance(PodAffinity)

    @property
    def required_node_terms(self) -> list[NodeSelectorTerm]:
        """The terms of the required node affinity, of which one must hold; none if there is no such affinity."""
        required = self.node_affinity.required if self.node_affinity else None
        return (required.node_selector_terms or []) if required else []


class NamedEntry(Model):
    """A pod's `os`, or an entry of its `schedulingGates` or `resourceClaims`, of which only the name is read."""

    name: str = ""


class ReadinessGate(Model):
    """A condition that must be true, in addition to the readiness probes, before a pod is Ready."""

    condition_type: str = ""


class DNSConfig(Model):
    """The additions to a pod's resolver configuration."""

    nameservers: list[FreeText] | None = None
    searches: list[FreeText] | None = None


class HostAlias(Model):
    """An entry that the kubelet adds to a pod's hosts file."""

    hostnames: list[FreeText] | None = None


class PodSpec(Model):
    """The `spec` of a pod or pod template."""

    containers: list[Container] | None = None
    init_containers: list[Container] | None = None
    volumes: list[Volume] | None = None
    restart_policy: str = "Always"
    termination_grace_period_seconds: int | None = None
    node_name: str = ""
    node_selector: dict[str, str] | None = None
    affinity: Affinity = default_instance(Affinity)
    tolerations: list[Toleration] | None = None
    topology_spread_constraints: list[SpreadConstraint] | None = None
    priority_class_name: str = ""
    priority: int | None = None
    preemption_policy: str | None = None
    scheduler_name: str = ""
    scheduling_gates: list[NamedEntry] | None = None
    resource_claims: list[NamedEntry] | None = None
    readiness_gates: list[ReadinessGate] | None = None
    runtime_class_name: str | None = None
    overhead: dict[str, str | int | float] | None = None
    service_account_name: str = ""
    service_account: str = ""  # the deprecated alias of serviceAccountName
    host_network: bool = False
    host_pid: bool | None = msgspec.field(default=None, name="hostPID")
    host_ipc: bool | None = msgspec.field(default=None, name="hostIPC")
    host_users: bool | None = None
    security_context: SecurityContext | None = None
    os: NamedEntry | None = None
    dns_policy: str = "ClusterFirst"
    dns_config: DNSConfig | None = None
    host_aliases: list[HostAlias] | None = None
    automount_service_account_token: bool | None = None
    resources: Resources = default_instance(Resources)  # pod-level resources

    @property
    def effective_service_account(self) -> str:
        """The name of the service account that the pod runs as; "default" if none is set.

        Source: Kubernetes documentation, "Service Accounts".
        """
        return self.service_account_name or self.service_account or "default"

    @property
    def grace_seconds(self) -> int:
        """The termination grace period in seconds; 30 by default.

        Source: Kubernetes documentation, "Pod Lifecycle".
        """
        return 30 if self.termination_grace_period_seconds is None else self.termination_grace_period_seconds

    @property
    def has_claim(self) -> bool:
        return any(volume.persistent_volume_claim for volume in self.volumes or ())

    @property
    def all_containers(self) -> list[tuple[str, Container]]:
        """All init containers and regular containers, each with its field path within the spec."""
        return with_field_paths("initContainers", self.init_containers) + with_field_paths(
            "containers", self.containers
        )

    @property
    def sidecars(self) -> list[Container]:
        """The init containers with `restartPolicy: Always`, which keep running beside the others.

        Source: Kubernetes documentation, "Sidecar Containers".
        """
        return [c for c in self.init_containers if c.restart_policy == "Always"] if self.init_containers else []

    @property
    def running_containers(self) -> list[Container]:
        """The containers that run for the pod's whole life: regular containers, then sidecars."""
        return [*(self.containers or ()), *self.sidecars] if self.init_containers else self.containers or []


class PodTemplate(Model):
    """The template from which a workload creates its pods."""

    metadata: Metadata = default_instance(Metadata)
    spec: PodSpec = default_instance(PodSpec)


class Terminated(Model):
    """The state of a container that has terminated."""

    reason: str = ""
    exit_code: int = 0
    started_at: str | None = None
    finished_at: str | None = None


class Waiting(Model):
    """The state of a container that is not running yet."""

    reason: str = ""
    message: FreeText = ""


class Running(Model):
    """The state of a container that runs."""

    started_at: str | None = None


class ContainerState(Model):
    """The current or last state of a container."""

    waiting: Waiting | None = None
    running: Running | None = None
    terminated: Terminated | None = None


class ContainerStatus(Model):
    """The status of one container of a pod."""

    name: str = ""
    restart_count: int = 0
    image_id: ImageReference = msgspec.field(default="", name="imageID")
    container_id: str = msgspec.field(default="", name="containerID")
    state: ContainerState = default_instance(ContainerState)
    last_state: ContainerState = default_instance(ContainerState)


class PodStatus(Status):
    """The status of a Pod."""

    phase: str = "Pending"
    reason: str = ""  # why the pod failed, such as "Evicted"
    message: FreeText = ""
    container_statuses: list[ContainerStatus] | None = None
    init_container_statuses: list[ContainerStatus] | None = None
    pod_ip: str = msgspec.field(default="", name="podIP")
    host_ip: str = msgspec.field(default="", name="hostIP")
    start_time: str | None = None


@Kind("pods")
class Pod(Object):
    """A Pod resource."""

    spec: PodSpec = default_instance(PodSpec)
    status: PodStatus = default_instance(PodStatus)

    @property
    def ready(self) -> bool:
        """Whether the pod counts as a ready endpoint: its Ready condition is true and it is not terminating."""
        return not self.metadata.deletion_timestamp and self.status.condition_is_true("Ready")

    @property
    def finished(self) -> bool:
        """Whether the pod is in the phase Succeeded or Failed."""
        return self.status.phase in ("Succeeded", "Failed")

    @property
    def restarts(self) -> int:
        """The total restart count of the pod's regular containers."""
        return sum(c.restart_count for c in self.status.container_statuses or ())

    @property
    def static(self) -> bool:
        """Whether this is the mirror of a static pod, which a kubelet runs from a file on its node.

        Source: Kubernetes documentation, "Create static Pods".
        """
        owner = self.controller
        return "kubernetes.io/config.mirror" in self.annotations or (owner is not None and owner.kind == "Node")
