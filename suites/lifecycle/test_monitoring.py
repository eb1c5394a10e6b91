"""Monitoring: redundant, with monitors that find their targets, and metrics of everything that should have some."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.audit.lifecycle import members, monitoring
from evenkeel.audit.nouns import ControlPlane, Expect, Services, Snapshot, Workloads, control
from evenkeel.kube.loose import at, mappings, text, whole
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.observability import Alertmanager, Prometheus, ServiceMonitor
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.snapshot.sight import in_sight
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.software import Software, plain

ASKS = "prometheus.io/scrape"


@control(
    "LCM-12",
    "Prometheus and Alertmanager are redundant, and every alert reaches every Alertmanager",
    severity="high",
    cluster_wide=True,
    reason="If a failure also takes down the only Prometheus or Alertmanager, nobody is alerted.",
    remedy="Run two Prometheus, and three Alertmanagers as one cluster; send alerts to all of them, not to a load "
    "balancer.",
    source="S3-27, S4-25, S0-35",
)
def test_monitoring_is_redundant(workloads: Workloads, expect: Expect) -> None:
    """Prometheus and Alertmanager objects of the operator, and workloads of their images in any namespace (those in
    agent mode only scrape): replicas are at least the profile's `lifecycle.min_prometheus` and `min_alertmanagers`;
    the operator's objects have a topologySpreadConstraint or a podAntiAffinity (APP-19 checks plain workloads); several
    plain Alertmanagers form a cluster (--cluster.peer). Alerts go to Alertmanagers found by discovery, or to a
    list of all of them: a single address in front of several reaches only one. The Service that the operator's
    Prometheus names in alerting.alertmanagers exists. Configuration that isn't found is unknown.
    """
    snapshot, bounds = workloads.snapshot, workloads.profile.lifecycle
    everything = workloads.everywhere()
    if "monitoring" in bounds.required:
        some = monitoring.present(snapshot)
        expect("cluster", some, "the profile requires monitoring, but there is no Prometheus")
    for custom in (*snapshot.of(Prometheus), *snapshot.of(Alertmanager)):
        wanted = bounds.min_prometheus if isinstance(custom, Prometheus) else bounds.min_alertmanagers
        count = members.in_spec(custom, "replicas", wanted, expect, default=1, what="replica")
        rule = at(custom.spec, "affinity.podAntiAffinity") or custom.spec.get("topologySpreadConstraints")
        message = "no rule spreads its pods over nodes: one failure can take all of them"
        expect(custom, rule or count < 2, message, path="spec.topologySpreadConstraints")
    for prometheus in snapshot.of(Prometheus):
        _tells(prometheus, snapshot, expect)
    managers = plain(everything, {"alertmanager"})
    for software in managers:
        members.pods(software.workload, bounds.min_alertmanagers, expect)
        alone = "cluster.peer" not in software.container.flags and software.workload.effective_replicas > 1
        message = (
            "the Alertmanagers form no cluster (--cluster.peer): notifications are sent several times, and a "
            "silence works on one only"
        )
        expect(software.workload, not alone, message, path=f"{software.path}.args", value="--cluster.peer")
    replicas = [m.workload.effective_replicas for m in managers]
    replicas += [whole(each.spec, "replicas", 1) for each in snapshot.of(Alertmanager)]
    for software in plain(everything, {"prometheus"}):
        flags = software.container.flags
        if "agent" not in flags and "agent" not in flags.get("enable-feature", ""):  # which only forwards its samples
            members.pods(software.workload, bounds.min_prometheus, expect)
            _plainly_tells(software, max(replicas, default=0), expect)


def _tells(prometheus: Prometheus, snapshot: Snapshot, expect: Expect) -> None:
    path = "spec.alerting.alertmanagers"
    entries = mappings(prometheus.spec, "alerting.alertmanagers")
    if not entries and "additionalAlertManagerConfigs" in prometheus.spec:
        expect.uncertain(prometheus, "its Alertmanagers are configured in a Secret, which is not read")
    elif not entries:
        expect(prometheus, False, "sends its alerts to no Alertmanager", path=path)
    for number, entry in enumerate(entries):
        name = text(entry, "name")
        namespace = text(entry, "namespace") or prometheus.namespace
        there = snapshot.named(Service, namespace, name) or (
            name == monitoring.OPERATED and snapshot.within(Alertmanager, namespace)
        )
        if there or in_sight(snapshot, namespace):
            message = f"there is no Service {namespace}/{name}"
            expect(prometheus, there, message, path=f"{path}[{number}].name", value=name)
        else:
            expect.uncertain(prometheus, f"Service {namespace}/{name} is not in these manifests")


def _plainly_tells(software: Software, managers: int, expect: Expect) -> None:
    """`managers`: how many Alertmanagers there are."""
    configurations = monitoring.configurations(software)
    if not configurations:
        expect.uncertain(software.workload, "found no prometheus.yml for it")
    for configuration in configurations:
        to = monitoring.receivers(configuration)
        path = "prometheus.yml: alerting.alertmanagers"
        if to is None:
            continue
        if expect(software.workload, to, "sends its alerts to no Alertmanager", path=path):
            message = f"sends alerts to {len(to)} address(es), but there are {managers} Alertmanagers"
            expect(software.workload, len(to) >= managers, message, path=f"{path}.static_configs", value=to)


@control(
    "LCM-13",
    "Every ServiceMonitor and PodMonitor selects a target, and a Prometheus selects the monitor",
    severity="medium",
    cluster_wide=True,
    reason="A monitor that selects nothing, or that no Prometheus selects, causes no error: its data is just missing.",
    remedy="Give the Service the labels and the port name that the monitor selects, and the monitor the labels that "
    "Prometheus selects.",
    source="S3-16",
)
def test_monitors_select(services: Services, expect: Expect) -> None:
    """For each ServiceMonitor in scope: a Service in its namespaces has the labels that it selects, and each endpoint's
    port is the name of one of those Services' ports (targetPort: a container's port, by name or number). For each
    PodMonitor, the same holds for pod templates and container ports. A Prometheus object selects the monitor, by its
    labels and those of its namespace (an absent selector selects nothing, an absent namespace selector only its own
    namespace). Without any Prometheus object this is unknown, since other software reads monitors too; so is, in
    manifests, a monitor that may select something in a namespace that they don't describe.
    """
    prometheuses = services.snapshot.of(Prometheus)
    for monitor in monitoring.monitors(services):
        _finds_targets(monitor, services, expect)
        if prometheuses:
            message = f"no Prometheus selects it; there are {', '.join(p.reference for p in prometheuses)}"
            taken = monitoring.selected(services.snapshot, monitor)
            expect(monitor, taken, message, path="metadata.labels", value=monitor.labels)
        else:
            expect.uncertain(monitor, "there is no Prometheus object that could select it")


def _finds_targets(monitor: monitoring.Monitor, services: Services, expect: Expect) -> None:
    snapshot = services.snapshot
    found: Sequence[Service | PodSpec]
    offered: set[str] = set()
    if isinstance(monitor, ServiceMonitor):
        found = monitoring.services(snapshot, monitor)
        pods = [spec for service in found for spec in services.backends(service)]
        offered = {port.name for service in found for port in service.spec.ports or ()} - {""}
        what, endpoints = "Service", "endpoints"
    else:
        found = pods = monitoring.pods(snapshot, monitor)
        what, endpoints = "pod", "podMetricsEndpoints"
    # in manifests, a namespace that they don't describe, or another than the monitor's, may have more in it
    where = monitoring.namespaces(monitor)
    if not found and not snapshot.live and (where != {monitor.namespace} or not in_sight(snapshot, monitor.namespace)):
        expect.uncertain(monitor, "selects nothing in these manifests, which don't describe all of its namespaces")
        return
    message = f"no {what} in its namespaces has these labels"
    if not expect(monitor, found, message, path="spec.selector", value=monitor.spec.get("selector")):
        return
    ports = [port for spec in pods for container in spec.running_containers for port in container.ports or ()]
    declared = ({port.name for port in ports} | {str(port.container_port) for port in ports}) - {""}
    for number, endpoint in enumerate(mappings(monitor.spec, endpoints)):
        field, name = monitoring.port(endpoint)
        names = offered if what == "Service" and field == "port" else declared
        message = f"no {what} that it selects has a port {name!r}; there are {sorted(names)}"
        expect(monitor, name in names, message, path=f"spec.{endpoints}[{number}].{field}", value=name)


@control(
    "LCM-20",
    "Everything that should be monitored is scraped, and every target is up",
    severity="medium",
    live=True,
    cluster_wide=True,
    reason="A component that Prometheus no longer scrapes raises no alert when it fails.",
    remedy="Look at Prometheus' target page for the error of each target, and for monitors without targets.",
    source="S4-25, S3-16",
)
def test_targets(workloads: Workloads, control_plane: ControlPlane, expect: Expect) -> None:
    """Prometheus is asked for its targets: at the profile's `prometheus.url`, or through the API at a Service
    labelled as its operator and charts do. Every target is up (one not scraped yet is unknown). Each component in
    `lifecycle.monitored` has as many instances up as it has pods (kubelets: nodes), found by the usual job names. Each
    ServiceMonitor and PodMonitor in scope that Prometheus selects has at least one target, and so has each Ready pod
    annotated prometheus.io/scrape: "true", by its address. Left out where there is no Prometheus, unless the profile
    requires monitoring.
    """
    snapshot, bounds = workloads.snapshot, workloads.profile.lifecycle
    if not workloads.profile.prometheus.url and not monitoring.present(snapshot):
        if "monitoring" not in bounds.required:
            expect.not_applicable("found no Prometheus in the cluster, and none is set in the profile (prometheus.url)")
        expect("cluster", False, "the profile requires monitoring, but there is no Prometheus")
        return
    targets = monitoring.scraped(workloads).targets
    for target in targets:
        name = f"target {target.job} {target.instance}"
        if target.health == "unknown":
            expect.uncertain(name, "has not been scraped yet")
        else:
            expect(name, target.health == "up", f"is down: {target.error}", path="health", value=target.health)
    for component in bounds.monitored:
        if component == "kubelet" or not control_plane.hidden:
            _covered(component, targets, control_plane, expect)
    for monitor in monitoring.monitors(workloads):
        if monitoring.selected(snapshot, monitor):
            start = f"{monitoring.kind(monitor)}/{monitor.namespace}/{monitor.name}/"
            has = any(target.pool.startswith(start) for target in targets)
            value = monitor.spec.get("selector")
            expect(monitor, has, "Prometheus has no target for it", path="spec.selector", value=value)
    hosts = {target.instance.rpartition(":")[0].strip("[]") for target in targets}
    for workload in workloads.all():
        for pod in workload.ready_pods:
            if pod.annotations.get(ASKS) == "true":
                address = pod.status.pod_ip
                message = f"is annotated to be scraped, but Prometheus has no target with its address {address}"
                expect(pod, address in hosts, message, path=f"metadata.annotations[{ASKS}]", value="true")


def _covered(component: str, targets: Sequence[monitoring.Target], control_plane: ControlPlane, expect: Expect) -> None:
    jobs = monitoring.JOBS[component]
    try:
        wanted = len(control_plane.snapshot.of(Node) if component == "kubelet" else control_plane.pods(jobs[0]))
    except Unreadable as error:
        expect.uncertain(component, str(error))
        return
    count = len({target.instance for target in targets if target.job in jobs and target.health == "up"})
    message = f"{count} of {wanted} instances are scraped and up; jobs searched: {', '.join(jobs)}"
    expect(component, count >= wanted, message, path="targets", value=count)
