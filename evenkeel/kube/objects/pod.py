"""Pods, and the template every workload makes them from."""

from __future__ import annotations

import msgspec

from evenkeel.kube.objects.base import ImageReference, Kind, Metadata, Model, Object, Status, Text, empty, numbered


class HTTPGet(Model):
    path: Text = "/"
    port: int | str = 0
    scheme: str = "HTTP"
    host: Text = ""  # the pod's own address unless said otherwise


class TCPSocket(Model):
    port: int | str = 0


class GRPC(Model):
    port: int = 0
    service: Text | None = None


class Exec(Model):
    command: list[Text] | None = None


class Action(Model):
    """What a kubelet does to a container."""

    exec: Exec | None = None
    http_get: HTTPGet | None = None
    tcp_socket: TCPSocket | None = None


class Probe(Action):
    """Times in seconds."""

    grpc: GRPC | None = None
    initial_delay_seconds: int = 0
    period_seconds: int = 10
    timeout_seconds: int = 1
    success_threshold: int = 1
    failure_threshold: int = 3


class ContainerPort(Model):
    container_port: int = 0
    name: str = ""
    protocol: str = "TCP"
    host_port: int = 0


class NamedReference(Model):
    """A reference to a ConfigMap or Secret, or to one key of it."""

    name: str = ""
    key: str = ""
    optional: bool | None = False


class EnvSource(Model):
    config_map_key_ref: NamedReference | None = None
    secret_key_ref: NamedReference | None = None


class EnvVar(Model):
    name: str = ""
    value: Text = ""
    value_from: EnvSource | None = None


class EnvFrom(Model):
    prefix: str = ""
    config_map_ref: NamedReference | None = None
    secret_ref: NamedReference | None = None


class Resources(Model):
    requests: dict[str, str | int | float] | None = None
    limits: dict[str, str | int | float] | None = None


class Sleep(Model):
    seconds: int = 0


class Handler(Action):
    sleep: Sleep | None = None


class Lifecycle(Model):
    post_start: Handler | None = None
    pre_stop: Handler | None = None


class VolumeMount(Model):
    name: str = ""
    mount_path: str = ""
    sub_path: str = ""
    read_only: bool = False


class SecurityContext(Model):
    privileged: bool | None = None


class Container(Model):
    name: str = ""
    image: ImageReference = ""
    command: list[Text] | None = None
    args: list[Text] | None = None
    ports: list[ContainerPort] | None = None
    env: list[EnvVar] | None = None
    env_from: list[EnvFrom] | None = None
    resources: Resources = empty(Resources)
    readiness_probe: Probe | None = None
    liveness_probe: Probe | None = None
    startup_probe: Probe | None = None
    lifecycle: Lifecycle | None = None
    volume_mounts: list[VolumeMount] | None = None
    security_context: SecurityContext | None = None
    restart_policy: str | None = None  # "Always" makes an init container a sidecar

    @property
    def words(self) -> list[str]:
        """Its command line, a shell's script split at blanks."""
        given = [*(self.command or ()), *(self.args or ())]
        return [word.strip("\"'") for text in given for word in text.split()]

    @property
    def flags(self) -> dict[str, str]:
        """What its command line sets: `--name=value`, `--name value`, and bare `--name` ("true")."""
        found: dict[str, str] = {}
        last = ""
        for word in self.words:
            if word.startswith("-"):
                last, equals, value = word.lstrip("-").partition("=")
                found[last] = value if equals else "true"
                last = "" if equals else last
            elif last:
                found[last], last = word, ""
        return found


class SecretVolume(Model):
    secret_name: str = ""
    optional: bool | None = False


class ClaimVolume(Model):
    claim_name: str = ""
    read_only: bool = False


class HostPath(Model):
    path: str = ""
    type: str = ""


class EmptyDir(Model):
    medium: str = ""


class ProjectedSource(Model):
    config_map: NamedReference | None = None
    secret: NamedReference | None = None


class Projected(Model):
    sources: list[ProjectedSource] | None = None


class Volume(Model):
    name: str = ""
    config_map: NamedReference | None = None
    secret: SecretVolume | None = None
    persistent_volume_claim: ClaimVolume | None = None
    host_path: HostPath | None = None
    empty_dir: EmptyDir | None = None
    projected: Projected | None = None


class Requirement(Model):
    """One expression of a label selector."""

    key: str = ""
    operator: str = ""
    values: list[str] | None = None


class LabelSelector(Model):
    match_labels: dict[str, str] | None = None
    match_expressions: list[Requirement] | None = None


class Toleration(Model):
    key: str = ""
    operator: str = "Equal"
    value: str = ""
    effect: str = ""
    toleration_seconds: int | None = None


class SpreadConstraint(Model):
    max_skew: int = 1
    topology_key: str = ""
    when_unsatisfiable: str = "DoNotSchedule"
    label_selector: LabelSelector | None = None
    min_domains: int | None = None
    node_affinity_policy: str = "Honor"
    node_taints_policy: str = "Ignore"
    match_label_keys: list[str] | None = None


class PodAffinityTerm(Model):
    label_selector: LabelSelector | None = None
    topology_key: str = ""
    namespaces: list[str] | None = None
    namespace_selector: LabelSelector | None = None
    match_label_keys: list[str] | None = None


class WeightedPodAffinityTerm(Model):
    weight: int = 0
    pod_affinity_term: PodAffinityTerm = empty(PodAffinityTerm)


class PodAntiAffinity(Model):
    required: list[PodAffinityTerm] | None = msgspec.field(
        default=None, name="requiredDuringSchedulingIgnoredDuringExecution"
    )
    preferred: list[WeightedPodAffinityTerm] | None = msgspec.field(
        default=None, name="preferredDuringSchedulingIgnoredDuringExecution"
    )


class NodeSelectorTerm(Model):
    match_expressions: list[Requirement] | None = None
    match_fields: list[Requirement] | None = None


class NodeSelector(Model):
    node_selector_terms: list[NodeSelectorTerm] | None = None


class NodeAffinity(Model):
    required: NodeSelector | None = msgspec.field(default=None, name="requiredDuringSchedulingIgnoredDuringExecution")


class Affinity(Model):
    node_affinity: NodeAffinity | None = None
    pod_anti_affinity: PodAntiAffinity = empty(PodAntiAffinity)


class PodSpec(Model):
    containers: list[Container] | None = None
    init_containers: list[Container] | None = None
    volumes: list[Volume] | None = None
    restart_policy: str = "Always"
    termination_grace_period_seconds: int | None = None
    node_name: str = ""
    node_selector: dict[str, str] | None = None
    affinity: Affinity = empty(Affinity)
    tolerations: list[Toleration] | None = None
    topology_spread_constraints: list[SpreadConstraint] | None = None
    priority_class_name: str = ""
    priority: int | None = None
    service_account_name: str = ""
    service_account: str = ""  # its older name, which is still served
    host_network: bool = False
    dns_policy: str = "ClusterFirst"
    automount_service_account_token: bool | None = None
    resources: Resources = empty(Resources)  # of the pod as a whole

    @property
    def account(self) -> str:
        """The service account that it runs as."""
        return self.service_account_name or self.service_account or "default"

    @property
    def grace_seconds(self) -> int:
        """Seconds between SIGTERM and SIGKILL; 30 unless said otherwise."""
        return 30 if self.termination_grace_period_seconds is None else self.termination_grace_period_seconds

    @property
    def all_containers(self) -> list[tuple[str, Container]]:
        """Every container, also those that only run at the start, with its field."""
        return numbered("initContainers", self.init_containers) + numbered("containers", self.containers)

    @property
    def sidecars(self) -> list[Container]:
        """Init containers that keep running beside the others (restartPolicy Always)."""
        return [c for c in self.init_containers if c.restart_policy == "Always"] if self.init_containers else []

    @property
    def running_containers(self) -> list[Container]:
        """Containers that run for the pod's whole life: the ordinary ones, then the sidecars."""
        return [*(self.containers or ()), *self.sidecars] if self.init_containers else self.containers or []


class PodTemplate(Model):
    metadata: Metadata = empty(Metadata)
    spec: PodSpec = empty(PodSpec)


class Terminated(Model):
    reason: str = ""
    exit_code: int = 0
    finished_at: str | None = None


class Waiting(Model):
    reason: str = ""
    message: Text = ""


class ContainerState(Model):
    waiting: Waiting | None = None
    terminated: Terminated | None = None


class ContainerStatus(Model):
    name: str = ""
    restart_count: int = 0
    container_id: str = msgspec.field(default="", name="containerID")
    state: ContainerState = empty(ContainerState)
    last_state: ContainerState = empty(ContainerState)


class PodStatus(Status):
    phase: str = "Pending"
    reason: str = ""  # why it failed as a whole: "Evicted"
    message: Text = ""
    container_statuses: list[ContainerStatus] | None = None
    init_container_statuses: list[ContainerStatus] | None = None
    pod_ip: str = msgspec.field(default="", name="podIP")
    host_ip: str = msgspec.field(default="", name="hostIP")
    start_time: str | None = None


@Kind("pods")
class Pod(Object):
    spec: PodSpec = empty(PodSpec)
    status: PodStatus = empty(PodStatus)

    @property
    def ready(self) -> bool:
        """In the sense of endpoints: the Ready condition holds and the pod is not being deleted."""
        return not self.metadata.deletion_timestamp and self.status.holds("Ready")

    @property
    def finished(self) -> bool:
        return self.status.phase in ("Succeeded", "Failed")

    @property
    def restarts(self) -> int:
        """Of all its containers."""
        return sum(c.restart_count for c in self.status.container_statuses or ())

    @property
    def static(self) -> bool:
        """Made by a kubelet from a file on its node; the API only shows a mirror of it."""
        owner = self.controller
        return "kubernetes.io/config.mirror" in self.annotations or (owner is not None and owner.kind == "Node")
