"""Finds liveness probes that would restart a healthy container.

That can happen when a dependency of the container fails, when the container is under load, or while it recovers.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from evenkeel.audit.application import probes
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Container, Probe
from evenkeel.kube.snapshot.views.mounts import has_persistent_mount
from evenkeel.kube.snapshot.views.software import config_map_entries, image_name
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software import probe_checks
from evenkeel.model.software.replication import program_state_sign
from evenkeel.model.software.traits import Trait, has_trait

MIN_STALL_S = 5
"""A garbage collection, a throttled CPU or a burst of requests can delay a response by this many seconds."""
MIN_RECOVERY_S = 120
WANTED_RECOVERY_S = 300
"""A log's replay may take as long as the interval between checkpoints, which is 5 min by default in PostgreSQL."""

_LOCAL_HOST = re.compile(r"localhost(\.localdomain)?\.?|127\..*|0(\.0\.0\.0)?|\[?::1?\]?|ip6-localhost|")
_URL_HOST = re.compile(r"\b(?!file|unix)[a-z+]{2,12}://(?:[^\s/@]{0,200}@)?([\w.${}()-]+)")
_CLIENT_HOST = re.compile(
    r"\b(?:pg_isready|psql|mysql|mysqladmin|mariadb|mariadb-admin|redis-cli|valkey-cli|mongo|mongosh)\b"
    r"[^;|&\n]{0,300}?\s(?:-h\s*|--host[=\s]+)[\"']?([\w.${}()-]+)"
    r"|(?:\b(?:nc|ncat|nslookup|curl|wget)(?:\s+-[a-zA-Z]+(?:\s?\d+)?){0,9}\s+|/dev/tcp/)[\"']?([a-z$][\w.${}()-]*)"
)
_VARIABLE = re.compile(r"\$[({]?(\w+)[)}]?")
_NEVER_FAILS = re.compile(r"(\|\||;)\s*(true|exit 0)\s*$")
_STORE_SETTING = re.compile(
    r"(?i)(^|_)(DATABASE|DB|DATASOURCE|JDBC|PG|POSTGRES(QL)?|MYSQL|MARIADB|MONGO(DB)?|REDIS|AMQP|RABBITMQ|BROKER|KAFKA|"
    r"ELASTICSEARCH)_?(\w+_)?(URL|URI|HOST|HOSTNAME|DSN|ADDR|ADDRESS|SERVERS)$"
)
_STORE_URL = re.compile(r"\b(postgres(ql)?|mysql|mariadb|mongodb(\+srv)?|rediss?|amqps?|sqlserver)://")
_LOCAL_STORE = re.compile(r"localhost|127\.0\.0\.1|sqlite|jdbc:h2")
_AGGREGATE_PATH = re.compile(
    r"/(actuator|management|q)/health/?$|[/_-](db|database|deep|full|deps|dependencies)/?$|[?&](deep|full|all)\b"
)
"""Endpoints that report on dependencies. Source: the references of Spring Boot Actuator and of Quarkus, "Health"."""
_CLIENT_COMMAND = re.compile(r"celery\b.{0,200}inspect|manage\.py|airflow (db|jobs) check|artisan|rails runner")


class Risk(NamedTuple):
    """Why a probe restarts a healthy container, as a clause. Unless it is `proven`, the manifest only suggests it."""

    description: str
    proven: bool


def restart_risk(workload: Workload, container: Container, probe: Probe) -> Risk | None:
    """Return the most certain reason for which the liveness probe fails although a restart does not help, or None."""
    risks = (*_dependency_risks(workload, container, probe), *_load_risks(container, probe))
    return max(risks, key=lambda risk: risk.proven, default=None)


def _dependency_risks(workload: Workload, container: Container, probe: Probe) -> Iterator[Risk]:
    """Yield each way in which the liveness probe may fail only because something outside its container has failed.

    The probe may contact another host, need a quorum, or run a client of a database. An HTTP probe may also reach a
    data store through the application. That is suspected if the container has the address of a store, and the probe
    asks an endpoint that reports on dependencies, repeats the readiness probe, or gives the home page only a second.
    """
    text = probe_checks.probe_text(probe, container)
    if _NEVER_FAILS.search(text):
        return
    yield from _other_hosts(workload, container, probe, text)
    if probe_checks.needs_quorum(workload, container, probe):
        yield Risk("fails without a quorum, so it restarts the members that survive", True)
    if probe.exec is not None and _CLIENT_COMMAND.search(text):
        yield Risk("runs a command that usually needs the database or the broker", False)
    if probe.http_get is None or probe_checks.server_product(container) is not None:
        return
    readiness, startup = container.readiness_probe, container.startup_probe
    signature = probes.probe_signature(probe, container)
    reports_dependencies = _AGGREGATE_PATH.search(probe.http_get.path) or probes.checks_readiness(probe)
    repeats_readiness = readiness is not None and probes.probe_signature(readiness, container) == signature
    setting = _store_setting(workload, container) if reports_dependencies or repeats_readiness else ""
    if setting and reports_dependencies:
        yield Risk(f"asks an endpoint that includes dependencies, such as the one in {setting}", True)
    elif setting:
        # The liveness probe repeats the readiness probe. If the startup probe asks a different endpoint, the container
        # has a separate check for "is running", which liveness should have used. That makes the risk certain.
        has_other = (
            startup is not None and startup.http_get is not None and startup.http_get.path != probe.http_get.path
        )
        unused = ", although the startup probe shows that there is another endpoint" if has_other else ""
        yield Risk(f"makes the readiness check, which may include the dependency in {setting}{unused}", has_other)
    elif (
        probe.http_get.path in ("", "/")
        and probe.timeout_seconds <= 1
        and (setting := _store_setting(workload, container))
    ):
        yield Risk(f"gives the home page only 1 s, although it may need the dependency in {setting}", False)


def _other_hosts(workload: Workload, container: Container, probe: Probe, text: str) -> Iterator[Risk]:
    """Yield a risk for each host that the probe contacts instead of its own container.

    The host is that of an HTTP or TCP probe, or is found in the command `text` of an exec probe. A variable that names
    a data store counts too, unless the workload runs a stateful program itself.

    The messages quote only the names of Services and variables, because the probe's command may contain a credential.
    """
    action = probe.http_get or probe.tcp_socket
    hosts = [action.host] if action is not None and action.host else []
    if probe.exec is not None:
        values = {variable.name: variable.value for variable in container.env or () if 0 < len(variable.value) < 300}
        command = _VARIABLE.sub(lambda match: values.get(match[1], match[0]), text[:4_000])
        hosts = [*_URL_HOST.findall(command), *map("".join, _CLIENT_HOST.findall(command))]
        if re.search(r"--resolve|--connect-to|--unix-socket", command):
            return
        for name in filter(_STORE_SETTING.search, _VARIABLE.findall(command)):
            if program_state_sign(workload) is None:
                yield Risk(f"connects to the server in {name}", proven=any(name in host for host in hosts))
    for host in (candidate for candidate in hosts if not _LOCAL_HOST.fullmatch(candidate) and "$" not in candidate):
        name, namespace = [*host.split("."), workload.namespace][:2]
        is_read = workload.snapshot.has_namespace(namespace)
        service = workload.snapshot.get_object(Service, namespace, name) if is_read else None
        if service is not None:
            may_be_own_pod = service in workload.services and service.headless
            yield Risk(f"asks {service.reference} instead of its own container", proven=not may_be_own_pod)
        elif not host.startswith(f"{workload.name}-") and (action is not None or "." in host):
            yield Risk("asks another host", proven=True)


def _store_setting(workload: Workload, container: Container) -> str:
    """Return the name of a variable or ConfigMap key with the address of a data store outside the pod, or ""."""
    settings = [(variable.name, variable.value) for variable in container.env or ()]
    settings += [(key, text) for _, key, text in config_map_entries(workload)]
    for name, value in settings:
        if (_STORE_SETTING.search(name) or _STORE_URL.search(value)) and not _LOCAL_STORE.search(value):
            return name
    return ""


def _load_risks(container: Container, probe: Probe) -> Iterator[Risk]:
    """Yield each way in which the liveness probe may restart a container that is only slow because it is busy."""
    threshold, timeout_s = probes.failure_threshold(probe), probe.timeout_seconds or 1
    stall_s = probes.period_s(probe) * (threshold - 1) + timeout_s
    if stall_s < MIN_STALL_S and probe.tcp_socket is None:  # the kernel accepts connections for a busy process
        yield Risk(f"restarts a busy container that does not respond for {stall_s} s", threshold == 1)
    readiness = container.readiness_probe
    if readiness is not None and probe.tcp_socket is None and timeout_s < readiness.timeout_seconds:
        slower = f"the {readiness.timeout_seconds} s that the readiness probe accepts"
        yield Risk(f"times out after {timeout_s} s, sooner than {slower}: a busy container is restarted", False)


def recovery_risk(workload: Workload, container: Container, earliest_kill_s: float) -> Risk | None:
    """Return why the probes may kill a data store each time that it replays its log after a crash, or None."""
    if earliest_kill_s >= WANTED_RECOVERY_S or not container.volume_mounts:
        return None
    probe = container.startup_probe or container.liveness_probe
    if probe is None or not has_persistent_mount(workload, container):
        return None
    replays_log = has_trait(image_name(container.image), Trait.REPLAYS_LOG) and probes.checks_readiness(probe)
    if not replays_log and not probe_checks.needs_recovery(container, probe):
        return None
    problem = f"is killed if it has not recovered its data within {earliest_kill_s:g} s, and then starts over"
    return Risk(f"{problem}; wanted at least {WANTED_RECOVERY_S} s", earliest_kill_s < MIN_RECOVERY_S)
