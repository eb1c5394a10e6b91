"""Probes: how Kubernetes learns whether a container can serve requests."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.application import liveness as liveness_risks
from evenkeel.audit.application import probes
from evenkeel.audit.fixtures import Expect, Profile, Workload, Workloads, control
from evenkeel.kube.objects.pod import Container, PodSpec
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.views.ports import serving_containers
from evenkeel.kube.snapshot.views.rollout import rollout_bounds
from evenkeel.model.software import controllers
from evenkeel.model.software.probe_checks import stray_probes


@control(
    "APP-04",
    "Every serving container has a readiness probe",
    severity="high",
    for_services=True,
    reason="Without a readiness probe a container gets traffic as soon as its process starts, and keeps getting it "
    "when it can't respond.",
    remedy="Add a readinessProbe that succeeds only when the container can serve requests. If that is a sidecar "
    "for metrics, add the probe to the application instead: a failed exporter must not take the pod out of service.",
)
def test_serving_containers_have_readiness_probe(workloads: Workloads, expect: Expect) -> None:
    """Every container or sidecar that a Service port targets must have a readinessProbe. If no container declares that
    port, at least one container of the pod must have the probe. If no Service selects the pods, the containers that
    declare a port are checked. Jobs are skipped, and DaemonSets are checked only if a Service selects their pods. A
    missing probe is only advice if there is no Service, or if the workload has a single pod that an update stops first,
    because no other pod could get the requests instead. It is also only advice on a sidecar if the first container has
    the probe. At most one container of a workload fails the control.
    """
    for workload in workloads.all():
        if workload.kind not in ("Job", "CronJob") and not workload.scaled_to_zero:
            main = next(iter(workload.spec.containers or ()), None)
            # A missing probe is only advice (`minor`) if the pod's first container has one. It is also only advice on
            # every serving container after the first, so that at most one container fails the control.
            only_advise = main is not None and main.readiness_probe is not None
            for container_path, container in serving_containers(workload):
                message = f"container {container.name} serves without a readiness probe"
                has_probe = container.readiness_probe is not None
                minor = not has_probe and (only_advise or not workload.services or _never_has_second_pod(workload))
                expect(workload, has_probe, message, path=f"{container_path}.readinessProbe", minor=minor)
                only_advise = True


def _never_has_second_pod(workload: Workload) -> bool:
    """Return whether the workload has one pod, has no autoscaler, and stops that pod first in an update."""
    try:
        bounds = rollout_bounds(workload)
    except InvalidValueError:
        return False  # APP-09 reports it
    return bounds is not None and bounds.replicas == 1 and bounds.unavailable >= 1 and workload.autoscaler is None


@control(
    "APP-05",
    "Every serving container has a liveness probe, slower than its readiness probe if both make the same check",
    severity="medium",
    for_services=True,
    reason="A process that hangs serves no requests until it is restarted. A liveness probe that fails too soon "
    "restarts containers that are only busy.",
    remedy="Add a livenessProbe that checks only the process itself, or that fails later than the readinessProbe.",
)
def test_serving_containers_have_liveness_probe(workloads: Workloads, expect: Expect) -> None:
    """Every container that APP-04 checks must have a livenessProbe. If it makes the same check as the readinessProbe
    (the same handler, with port names resolved), its period x failureThreshold + timeout must be longer, so that an
    overloaded container stops receiving traffic before it is restarted. Controllers, whose service account may watch
    objects and modify some, are exempt from this comparison, because their work does not arrive as requests. A missing
    probe is advice, because many programs exit when they fail. A shared check that fails too soon is advice too, unless
    the workload has several replicas and the probe's path names readiness. Such an endpoint usually checks
    dependencies, so all replicas would be restarted together.
    """
    for workload in workloads.long_running():
        for container_path, container in serving_containers(workload):
            path = f"{container_path}.livenessProbe"
            name = f"container {container.name}"
            liveness = container.liveness_probe
            readiness = container.readiness_probe
            if liveness is None:
                expect(workload, False, f"{name} has no liveness probe", path=path, minor=True)
            elif readiness is None or probes.probe_signature(liveness, container) != probes.probe_signature(
                readiness, container
            ):
                expect(workload, True)
            else:
                liveness_s = probes.failure_detection_s(liveness)
                readiness_s = probes.failure_detection_s(readiness)
                detail = f"liveness fails after {liveness_s} s, readiness after {readiness_s} s"
                message = (
                    f"{name} uses the same check for liveness and readiness, "
                    f"and is restarted no later than it is marked unready: {detail}"
                )
                acceptable = liveness_s > readiness_s or controllers.permissions(workload).is_controller
                restarts_all = workload.effective_replicas > 1 and probes.checks_readiness(liveness)
                expect(workload, acceptable, message, path=path, value=liveness_s, minor=not restarts_all)


@control(
    "APP-06",
    "No liveness probe kills a container that is still starting",
    severity="medium",
    for_services=True,
    reason="A container that is killed before it has started is restarted, killed again, and never serves. This "
    "happens on busy nodes after a failure, when starting takes longest.",
    remedy="Add a startupProbe that allows enough time (period x failureThreshold): the liveness probe waits until it "
    "succeeds.",
    source="Kubernetes: Configure Liveness, Readiness and Startup Probes",
)
def test_liveness_probe_allows_slow_start(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """The earliest time at which a probe can kill a container is initialDelay + period x (failureThreshold - 1), taken
    from the startup probe if there is one. For every container with a liveness probe, this time must be at least the
    policy's `application.start_allowance_s`, and at least the readiness probe's initialDelaySeconds. A shorter time is
    only advice, unless that delay or a JVM shows that the container starts slowly. A data store with a persistent
    volume must get at least 120 s if its probe fails until it has replayed its log. Between 120 s and 300 s, the
    finding is advice.
    """
    for workload in workloads.long_running():
        for container_path, container in workload.containers:
            startup = container.startup_probe
            readiness = container.readiness_probe
            first_probe = startup or container.liveness_probe
            if first_probe is not None and container.liveness_probe is not None:
                earliest_kill_s = first_probe.initial_delay_seconds + probes.period_s(first_probe) * (
                    probes.failure_threshold(first_probe) - 1
                )
                required_s = max(
                    profile.application.start_allowance_s, readiness.initial_delay_seconds if readiness else 0
                )
                detail = f"container {container.name} is killed if not started within {earliest_kill_s} s"
                message = f"{detail}; wanted at least {required_s:g} s"
                path = f"{container_path}.{'startupProbe' if startup else 'livenessProbe'}"
                minor = not probes.may_start_slower(container, earliest_kill_s)
                is_enough = earliest_kill_s >= required_s
                risk = liveness_risks.recovery_risk(workload, container, earliest_kill_s)
                # A data store may also be killed while it replays its log. Report that risk instead, unless the finding
                # above already fails the control. The risk is `proven` if the data store gets less than 120 s.
                if risk is not None and (is_enough or minor):
                    is_enough = False
                    message = f"container {container.name} {risk.description}"
                    minor = not risk.proven
                expect(workload, is_enough, message, path=path, value=earliest_kill_s, minor=minor)


@control(
    "APP-40",
    "No liveness probe fails with a dependency or under load",
    severity="high",
    for_services=True,
    reason="A restart repairs neither a dependency nor an overload. All replicas restart together, and the outage "
    "outlasts its cause.",
    remedy="Let the livenessProbe check only its own process, with a generous timeout and a failureThreshold of 3 or "
    "more. Check dependencies in the readinessProbe, if at all.",
    source="Kubernetes: Liveness, Readiness, and Startup Probes",
)
def test_liveness_probe_checks_only_its_process(workloads: Workloads, expect: Expect) -> None:
    """A liveness probe must not call another host or Service, or make a check that is known to need a quorum. If the
    container is configured with the address of a data store, the probe must not call a readiness endpoint, or an
    endpoint that includes dependencies, such as /actuator/health. In such a container, using the same check as the
    readiness probe is advice, but fails the control if the startup probe calls another endpoint. Fetching / with a
    timeout of 1 s is advice in such a container too. A single response that is less than 5 s late must not cause a
    restart. Other short tolerances, and a timeout below that of the readiness probe, are advice.
    """
    for workload in workloads.long_running():
        for container_path, container in workload.containers:
            if (probe := container.liveness_probe) is None:
                continue
            expect(workload, True)
            if risk := liveness_risks.restart_risk(workload, container, probe):
                message = f"the liveness probe of container {container.name} {risk.description}"
                expect(workload, False, message, path=f"{container_path}.livenessProbe", minor=not risk.proven)


@control(
    "APP-07",
    "A container that can't serve is detected within the recovery objective",
    severity="medium",
    advice=True,
    reason="Until the readiness probe has failed often enough, requests still go to a container that can't respond.",
    remedy="Lower the readinessProbe's periodSeconds and failureThreshold: with 1 s and 2, a failure is noticed "
    "within 3 s.",
)
def test_readiness_probe_detects_failure_in_time(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """A readiness probe takes up to period x failureThreshold + timeout to detect a failure. For every container that
    APP-04 checks, this time must be at most the policy's `recovery_budget_s`.
    """
    objective_s = profile.recovery_budget_s
    for workload in workloads.long_running():
        for container_path, container in serving_containers(workload):
            if container.readiness_probe is not None:
                seconds = probes.failure_detection_s(container.readiness_probe)
                detail = f"container {container.name}: its readiness probe detects a failure after up to {seconds} s"
                path = f"{container_path}.readinessProbe"
                expect(
                    workload,
                    seconds <= objective_s,
                    f"{detail}, the limit is {objective_s:g} s",
                    path=path,
                    value=seconds,
                    minor=True,
                )


@control(
    "APP-08",
    "Probes use a port that the container has, and probe commands are not run too often",
    severity="medium",
    reason="A probe of a wrong port always fails: the container gets no traffic, or is restarted again and again. A "
    "command starts a new process each time, which costs a node with many pods too much CPU.",
    remedy="Use the container's port in the probe, by its number or declared name; run commands every 5 s or less "
    "often, or use gRPC or HTTP.",
    source="Kubernetes: Configure Liveness, Readiness and Startup Probes",
)
def test_probe_ports_and_periods_are_valid(workloads: Workloads, expect: Expect) -> None:
    """This control checks every probe of every long-running container. A named port must be declared for TCP by the
    container itself. A port number need not be declared, but the pod must not declare it only for another protocol.
    Probes of another host are skipped. The period of an exec probe must be at least 5 s, except for startup probes,
    which stop after they succeed; a shorter one is advice. An undeclared number is unknown if the other probes use a
    declared port and nothing else mentions it.
    """
    min_period_s = thresholds.MIN_EXEC_PERIOD_S
    for workload in workloads.all():
        for _, reason in stray_probes(workload):
            expect.uncertain(workload, reason)
        for container_path, container in workload.containers:
            for field, probe in probes.probes_by_field(container):
                path = f"{container_path}.{field}"
                name = f"container {container.name}"
                if probe.exec is not None and field != "startupProbe":
                    period = probes.period_s(probe)
                    message = (
                        f"{name} runs a probe command every {period} s; wanted at least {min_period_s:g} s between runs"
                    )
                    field_path = f"{path}.periodSeconds"
                    expect(workload, period >= min_period_s, message, path=field_path, value=period, minor=True)
                port = probes.probe_port(probe)
                if port is not None:
                    message = f"{name}: {field} uses port {port}, which is not declared for TCP"
                    expect(
                        workload, _is_valid_probe_port(port, container, workload.spec), message, path=path, value=port
                    )


def _is_valid_probe_port(port: int | str, container: Container, spec: PodSpec) -> bool:
    """Return whether the declared ports allow a TCP probe of `port` to succeed.

    A name must be that of a TCP port of this container. A number need not be declared, but is invalid if it is out of
    range or if the pod declares it only for another protocol.
    """
    if isinstance(port, str) and not port.isdecimal():
        return any(declared.name == port and declared.protocol == "TCP" for declared in container.ports or ())
    number = int(port)
    pod_ports = [declared for pod_container in spec.running_containers for declared in pod_container.ports or ()]
    protocols = {declared.protocol for declared in pod_ports if declared.container_port == number}
    return 0 < number < 65536 and (not protocols or "TCP" in protocols)
