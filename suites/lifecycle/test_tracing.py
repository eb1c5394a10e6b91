"""Tracing: traces survive a restart of the collector."""

from __future__ import annotations

from typing import Any

from evenkeel.audit.fixtures import Expect, Profile, Snapshot, Workloads, control
from evenkeel.audit.lifecycle import members
from evenkeel.kube.objects.observability import Jaeger, OpenTelemetryCollector, TempoStack
from evenkeel.kube.snapshot.unread import POD_SOURCES
from evenkeel.kube.snapshot.views.mounts import PERSISTENT_TYPES, storage_type_at
from evenkeel.kube.snapshot.views.software import Software, config_map_entries, find_by_image, find_without_operator
from evenkeel.kube.unstructured import get_nested, integer, mapping, parse_embedded_yaml, text

ALL_IN_ONE_IMAGES = frozenset({"all-in-one", "zipkin", "zipkin-slim"})
COLLECTOR_IMAGES = frozenset({"jaeger-collector", "skywalking-oap-server"})
TRACING_IMAGES = ALL_IN_ONE_IMAGES | COLLECTOR_IMAGES | {"jaeger"}
"""All tracing images. Jaeger 2 has the single image `jaeger`, whose configuration decides its role."""
EPHEMERAL_STORAGE_TYPES = frozenset({"memory", "mem", "badger", "h2"})
"""Storage types that keep data in memory or on the pod's own disk."""


@control(
    "LCM-15",
    "Traces are collected redundantly and kept on storage that outlives the collector",
    severity="medium",
    cluster_wide=True,
    reason="Traces that are only in the collector's memory are lost when it restarts, often in the very failure that "
    "they would explain.",
    remedy="Run two collectors; for Jaeger use strategy production (or streaming) with Elasticsearch or Cassandra.",
)
def test_tracing_is_redundant_and_persistent(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """A Jaeger object must use strategy production or streaming (the default is allInOne), and a storage.type other
    than memory (the default) or badger. It needs at least `min_replicas` collectors, read from collector.replicas, or
    from minReplicas if it is autoscaled (1 by default). A TempoStack needs that many distributors. An
    OpenTelemetryCollector in mode deployment (the default) or statefulset needs that many replicas or
    autoscaler.minReplicas. Among plain workloads in any namespace, Jaeger all-in-one and Zipkin must set a persistent
    storage in their environment or arguments, and collectors need that many replicas. Jaeger 2 needs that many pods and
    no in-memory storage, and Badger's files must be on a claim or a hostPath. No request fails without traces, so
    the findings are advice unless `lifecycle.required` has `tracing`.
    """
    required = profile.min_replicas
    all_workloads = workloads.in_all_namespaces()
    if "tracing" in profile.lifecycle.required:
        installed = any(map(snapshot.list_objects, (Jaeger, TempoStack, OpenTelemetryCollector))) or find_by_image(
            all_workloads, TRACING_IMAGES
        )
        expect.present(
            "cluster",
            installed,
            "the policy requires tracing, but no tracing system was found",
            kinds=[Jaeger, TempoStack, OpenTelemetryCollector, *POD_SOURCES],
        )
    for jaeger in snapshot.list_objects(Jaeger):
        _check_jaeger(jaeger, required, expect)
    for tempo in snapshot.list_objects(TempoStack):
        members.check_spec_field(
            tempo, "template.distributor.replicas", required, expect, default=1, role="distributor"
        )
    for collector in snapshot.list_objects(OpenTelemetryCollector):
        if text(collector.spec, "mode") in ("", "deployment", "statefulset"):
            autoscaled = mapping(collector.spec, "autoscaler").keys() & {"minReplicas", "maxReplicas"}
            field = "autoscaler.minReplicas" if autoscaled else "replicas"
            fixed = integer(collector.spec, "replicas", 1)
            members.check_spec_field(collector, field, required, expect, default=fixed, role="collector")
    for software in find_without_operator(all_workloads, TRACING_IMAGES):
        workload = software.workload
        ephemeral = _ephemeral_storage(software)
        message = f"keeps its traces in {ephemeral}: they are lost with the pod"
        if ephemeral is None:
            expect.uncertain(workload, "found no configuration of Jaeger")
        else:
            field = "env" if software.name in ALL_IN_ONE_IMAGES else "args[--config]"
            expect(workload, not ephemeral, message, path=f"{software.path}.{field}", value=ephemeral)
        if software.name not in ALL_IN_ONE_IMAGES:
            members.check_replicas(workload, required, expect, role="collector")
    for finding in expect.findings:
        finding.minor = "tracing" not in profile.lifecycle.required


def _check_jaeger(jaeger: Jaeger, required: int, expect: Expect) -> None:
    """Check that the Jaeger object has persistent storage, and at least `required` separate collectors."""
    strategy = text(jaeger.spec, "strategy") or "allInOne"
    kind = text(jaeger.spec, "storage.type") or "memory"
    message = f"strategy {strategy} runs collector, storage and query in one process: use strategy production"
    is_distributed = expect(jaeger, strategy.lower() != "allinone", message, path="spec.strategy", value=strategy)
    message = f"traces in storage type {kind} are lost when Jaeger restarts"
    expect(
        jaeger,
        kind.lower() not in EPHEMERAL_STORAGE_TYPES,
        message,
        path="spec.storage.type",
        value=get_nested(jaeger.spec, "storage.type"),
    )
    if is_distributed:
        collector = mapping(jaeger.spec, "collector")
        # A fixed number of replicas switches Jaeger's own autoscaler off. Otherwise the autoscaler's minimum counts.
        fixed = collector.get("replicas") is not None or collector.get("autoscale") is False
        field = "collector.replicas" if fixed else "collector.minReplicas"
        members.check_spec_field(jaeger, field, required, expect, default=1, role="collector")


def _ephemeral_storage(software: Software) -> str | None:
    """Return the configured storage type if it loses its traces with the pod, and otherwise an empty string.

    A collector stores nothing. Jaeger all-in-one and Zipkin set the type in a variable or a flag. Jaeger 2 sets it in
    the file that `--config` names, and the result is None if no ConfigMap of the workload has that file. Without any
    setting, traces are kept in memory.
    """
    if software.name in COLLECTOR_IMAGES:
        return ""
    if software.name in ALL_IN_ONE_IMAGES:
        configured = software.env("SPAN_STORAGE_TYPE", "STORAGE_TYPE") or software.container.flags.get(
            "span-storage.type"
        )
        kind = (configured or "memory").lower()
        return kind if kind in EPHEMERAL_STORAGE_TYPES else ""
    file = software.container.flags.get("config")
    if file is None:
        return "memory"
    name = file.rpartition("/")[2]
    configs = [
        entry
        for _, key, content in config_map_entries(software.workload)
        if key == name
        for entry in parse_embedded_yaml(content)
    ]
    backends = [entry for config in configs for entry in mapping(config, "extensions.jaeger_storage.backends").values()]
    ephemeral = (
        kind
        for entry in backends
        if not _is_persistent_badger(software, entry)
        for kind in EPHEMERAL_STORAGE_TYPES & mapping(entry).keys()
    )
    return next(ephemeral, "") if configs else None


def _is_persistent_badger(software: Software, backend: Any) -> bool:
    """Return whether the backend is Badger with files that outlive the pod."""
    directories = mapping(backend, "badger.directories").values()
    storage_types = [
        storage_type_at(software.workload, software.container, str(directory)) for directory in directories
    ]
    return (
        get_nested(backend, "badger.ephemeral") is False  # it is true by default
        and bool(storage_types)
        and PERSISTENT_TYPES.issuperset(storage_types)
    )
