"""Log agents and aggregators, and the configuration that each of them uses."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from evenkeel.audit.lifecycle.logging_configs import Pipeline, parse_fluent_bit, parse_fluentd
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.workload import DaemonSet
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.software import Software, config_map_entries, find_by_image, image_name, setting
from evenkeel.kube.snapshot.views.workloads import Workload

FLUENTD_IMAGES = frozenset({"fluentd", "fluentd-kubernetes-daemonset", "fluentd-elasticsearch"})
FLUENT_BIT_IMAGES = frozenset({"fluent-bit", "fluentbit"})
POSITION_FILE_SETTINGS = {
    "filebeat": ("path.data", "/usr/share/filebeat/data"),
    "promtail": ("filename", ""),
    "vector": ("data_dir", "/vector-data-dir"),
    "vlagent": ("tmpDataPath", "/vlagent-remotewrite-data"),
}
"""For each agent that always stores its read positions: the setting for their path, and its default."""
COLLECTOR_IMAGES = frozenset(
    {
        *FLUENTD_IMAGES,
        *FLUENT_BIT_IMAGES,
        *POSITION_FILE_SETTINGS,
        "alloy",
        "logstash",
        "ilogtail",
        "logtail",
        "loongcollector",
        "log-pilot",
    }
)
HOST_LOG_DIR = "/var/log"
CONTAINER_LOG_DIRS = ("/var/log/containers", "/var/log/pods")


def log_agents(workloads: Sequence[Workload]) -> list[Workload]:
    """Return the DaemonSets that collect node logs.

    These mount the container log directories, or are known collectors that mount /var/log. Others, such as problem
    detectors, mount /var/log for different reasons.
    """
    agents = []
    for workload in workloads:
        if isinstance(workload.object, DaemonSet):
            is_collector = any(image_name(c.image) in COLLECTOR_IMAGES for c in workload.spec.running_containers)
            paths = [v.host_path.path.rstrip("/") for v in workload.spec.volumes or () if v.host_path]
            if any(
                p in CONTAINER_LOG_DIRS or (is_collector and (p == HOST_LOG_DIR or p.startswith(f"{HOST_LOG_DIR}/")))
                for p in paths
            ):
                agents.append(workload)
    return agents


def log_pipelines(
    snapshot: Snapshot, workloads: Sequence[Workload]
) -> Iterator[tuple[Pipeline, ConfigMap, Software | None]]:
    """Yield (pipeline, ConfigMap, software) for each Fluentd and Fluent Bit configuration.

    A workload's ConfigMaps are merged. For a Fluentd configuration that no workload uses, the software is None.
    """
    used: set[tuple[str, str]] = set()
    for software in find_by_image(workloads, FLUENTD_IMAGES | FLUENT_BIT_IMAGES):
        entries = list(config_map_entries(software.workload))
        used |= {config.key for config, _, _ in entries}
        parse = parse_fluentd if software.name in FLUENTD_IMAGES else parse_fluent_bit
        # Try each file alone too, because YAML files cannot be concatenated.
        pipeline = next(filter(None, map(parse, [software.files, *(content for _, _, content in entries)])), None)
        if pipeline:
            yield pipeline, entries[0][0], software
    for config in snapshot.list_objects(ConfigMap):
        contents = list((config.data or {}).values())
        if config.key not in used and any("<source>" in entry_text for entry_text in contents):
            unused_pipeline = parse_fluentd("\n".join(contents))
            if unused_pipeline:
                yield unused_pipeline, config, None


def position_path(software: Software) -> str:
    """Return the path at which the agent stores its read positions, or "" if it is not configured and has no
    default.
    """
    name, default = POSITION_FILE_SETTINGS.get(software.name, ("", ""))
    candidates = [
        software.container.flags.get(name),
        *(setting(content, name) for _, _, content in config_map_entries(software.workload)),
    ]
    return next((path for path in candidates if path and path.startswith("/")), default) if name else ""
