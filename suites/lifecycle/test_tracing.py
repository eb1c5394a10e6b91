"""Tracing: traces survive a restart of the collector."""

from __future__ import annotations

from typing import Any

from evenkeel.audit.lifecycle import members
from evenkeel.audit.nouns import Expect, Profile, Snapshot, Workloads, control
from evenkeel.kube.loose import at, mapping, text, whole, yaml_in
from evenkeel.kube.objects.observability import Jaeger, OpenTelemetryCollector, TempoStack
from evenkeel.snapshot.views.mounts import OUTLIVES, keeps
from evenkeel.snapshot.views.software import Software, plain, running, texts

ALL_IN_ONE = frozenset({"all-in-one", "zipkin", "zipkin-slim"})
COLLECTORS = frozenset({"jaeger-collector", "skywalking-oap-server"})
PROGRAMS = ALL_IN_ONE | COLLECTORS | {"jaeger"}
"""`jaeger` is the only program of Jaeger 2. Its configuration says whether it receives traces, keeps them, or both."""
FLEETING = frozenset({"memory", "mem", "badger", "h2"})
"""Storages in the process's memory or on the pod's own disk."""


@control(
    "LCM-15",
    "Traces are collected redundantly and kept on storage that outlives the collector",
    severity="medium",
    cluster_wide=True,
    reason="Traces that are only in the collector's memory are lost when it restarts, often in the very failure that "
    "they would explain.",
    remedy="Run two collectors; for Jaeger use strategy production (or streaming) with Elasticsearch or Cassandra.",
    source="S3-15, S0-36",
)
def test_tracing(workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Jaeger objects: strategy production or streaming (absent means allInOne), storage.type not memory (the default)
    or badger, and at least `min_replicas` collectors: collector.replicas, or minReplicas where it is autoscaled (1 by
    default). TempoStacks: at least that many distributors. OpenTelemetryCollectors of mode deployment (the default) or
    statefulset: replicas, or autoscaler.minReplicas. Plain workloads in any namespace: Jaeger's all-in-one and Zipkin
    with a storage set by environment or arguments, and that many collectors. Jaeger 2: that many pods, and no storage
    in memory; Badger's files are on a claim or a hostPath.
    """
    wanted = profile.min_replicas
    everything = workloads.everywhere()
    if "tracing" in profile.lifecycle.required:
        some = any(map(snapshot.of, (Jaeger, TempoStack, OpenTelemetryCollector))) or running(everything, PROGRAMS)
        expect("cluster", some, "the profile requires tracing, but there is none")
    for jaeger in snapshot.of(Jaeger):
        _jaeger(jaeger, wanted, expect)
    for tempo in snapshot.of(TempoStack):
        members.in_spec(tempo, "template.distributor.replicas", wanted, expect, default=1, what="distributor")
    for collector in snapshot.of(OpenTelemetryCollector):
        if text(collector.spec, "mode") in ("", "deployment", "statefulset"):
            scaled = mapping(collector.spec, "autoscaler").keys() & {"minReplicas", "maxReplicas"}
            field, fixed = "autoscaler.minReplicas" if scaled else "replicas", whole(collector.spec, "replicas", 1)
            members.in_spec(collector, field, wanted, expect, default=fixed, what="collector")
    for software in plain(everything, PROGRAMS):
        workload = software.workload
        lost = _fleeting(software)
        message = f"keeps its traces in {lost}: they are lost with the pod"
        if lost is None:
            expect.uncertain(workload, "found no configuration of Jaeger")
        else:
            field = "env" if software.name in ALL_IN_ONE else "args[--config]"
            expect(workload, not lost, message, path=f"{software.path}.{field}", value=lost)
        if software.name not in ALL_IN_ONE:
            members.pods(workload, wanted, expect, what="collector")


def _jaeger(jaeger: Jaeger, wanted: int, expect: Expect) -> None:
    strategy = text(jaeger.spec, "strategy") or "allInOne"
    kind = text(jaeger.spec, "storage.type") or "memory"
    message = f"strategy {strategy} runs collector, storage and query in one process: use strategy production"
    apart = expect(jaeger, strategy.lower() != "allinone", message, path="spec.strategy", value=strategy)
    message = f"storage {kind} is lost with its process"
    expect(
        jaeger, kind.lower() not in FLEETING, message, path="spec.storage.type", value=at(jaeger.spec, "storage.type")
    )
    if apart:
        collector = mapping(jaeger.spec, "collector")
        # a fixed number switches Jaeger's own autoscaler off; without one its minimum counts
        fixed = collector.get("replicas") is not None or collector.get("autoscale") is False
        field = "collector.replicas" if fixed else "collector.minReplicas"
        members.in_spec(jaeger, field, wanted, expect, default=1, what="collector")


def _fleeting(software: Software) -> str | None:
    """Where it keeps traces that are lost with its pod; "" if nowhere, None if its configuration was not found."""
    if software.name in COLLECTORS:
        return ""
    if software.name in ALL_IN_ONE:
        given = software.env("SPAN_STORAGE_TYPE", "STORAGE_TYPE") or software.container.flags.get("span-storage.type")
        kind = (given or "memory").lower()
        return kind if kind in FLEETING else ""
    file = software.container.flags.get("config")
    if file is None:
        return "memory"
    name = file.rpartition("/")[2]
    found = [each for _, key, content in texts(software.workload) if key == name for each in yaml_in(content)]
    backends = [each for one in found for each in mapping(one, "extensions.jaeger_storage.backends").values()]
    lost = (kind for each in backends if not _on_a_volume(software, each) for kind in FLEETING & mapping(each).keys())
    return next(lost, "") if found else None


def _on_a_volume(software: Software, backend: Any) -> bool:
    """Whether it is Badger, and its files outlive the pod."""
    directories = mapping(backend, "badger.directories").values()
    kept = [keeps(software.workload, software.container, str(each)) for each in directories]
    return at(backend, "badger.ephemeral") is False and bool(kept) and OUTLIVES.issuperset(kept)  # true by default
