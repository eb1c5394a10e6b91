"""Logs: collected on every node, and not lost when an agent restarts."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Nodes, Profile, Snapshot, Workloads, control
from evenkeel.audit.lifecycle import logging_agents, members
from evenkeel.kube.snapshot.unread import POD_SOURCES
from evenkeel.kube.snapshot.views.mounts import PERSISTENT_TYPES, storage_type_at
from evenkeel.kube.snapshot.views.software import Software, find_by_image, find_without_operator


@control(
    "LCM-09",
    "A log agent is Ready on every node",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="Without an agent, a node's logs are lost when its pods are deleted.",
    remedy="Let the agent's DaemonSet tolerate all taints, also those of control-plane nodes; check its pods that are "
    "not Ready.",
)
def test_log_agent_on_every_node(workloads: Workloads, nodes: Nodes, profile: Profile, expect: Expect) -> None:
    """Each Ready node has a Ready pod of a log agent: a DaemonSet in any namespace with known agent software that
    mounts the host's /var/log, or with any software that mounts the containers' logs. SYS-19 reports nodes that are not
    Ready; virtual nodes have no logs of their own. A cluster without any agent is skipped, unless the policy requires
    logging.
    """
    agents = logging_agents.log_agents(workloads.in_all_namespaces())
    if not agents:
        if "logging" not in profile.lifecycle.required:
            expect.not_applicable("no DaemonSet collects logs")
        expect.present(
            "cluster", False, "the policy requires logging, but no DaemonSet collects logs", kinds=POD_SOURCES
        )
    covered = {pod.spec.node_name for agent in agents for pod in agent.ready_pods}
    message = f"has no Ready pod of {', '.join(agent.reference for agent in agents)}"
    for node in nodes.all():
        if agents and node.ready and node.labels.get("type") != "virtual-kubelet":
            expect(node, node.name in covered, message, path="pods.spec.nodeName", value=node.name)


@control(
    "LCM-10",
    "The log pipeline loses nothing in a restart: it has position files, buffers on disk and an output",
    severity="medium",
    cluster_wide=True,
    reason="Agents often restart during a failure, when much is logged. Records that were only in memory are then "
    "missing for the analysis.",
    remedy="Set pos_file (DB) and a file buffer on a hostPath, add an output, run two aggregators.",
)
def test_log_pipeline_survives_a_restart(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """The configuration of Fluentd and Fluent Bit is read from their ConfigMaps, mounted or not. Every tail input must
    have a position file, an output must forward records (not null or stdout), and unsent records must be buffered in
    files. If the workload is known, those files must be on a hostPath or a claim, which outlive the pod. Filebeat,
    Promtail, Vector and vlagent always keep positions, so only their volume is checked. Aggregators (the same software,
    and Logstash, as a Deployment or StatefulSet) must have the policy's `min_replicas`. An agent whose configuration
    is not found is unknown.
    """
    all_workloads = workloads.in_all_namespaces()
    checked_workloads = set()
    for pipeline, config, software in logging_agents.log_pipelines(snapshot, all_workloads):
        pipeline.check_durability(config, expect)
        if software is not None:
            checked_workloads.add(software.workload)
            for path in pipeline.persistent_paths:
                _check_persistent(software, path, expect)
    # For the agents without such a pipeline, only the file with their read positions can be checked.
    for software in find_by_image(logging_agents.log_agents(all_workloads), logging_agents.COLLECTOR_IMAGES):
        path = logging_agents.position_path(software)
        if path and software.workload not in checked_workloads:
            _check_persistent(software, path, expect)
        elif not path and software.workload not in checked_workloads:
            expect.uncertain(software.workload, f"found no configuration of {software.name}")
    for software in find_without_operator(all_workloads, logging_agents.COLLECTOR_IMAGES):
        members.check_replicas(software.workload, profile.min_replicas, expect, role="aggregator")


def _check_persistent(software: Software, path: str, expect: Expect) -> None:
    """Check that `path` in the log collector's container is on a volume that outlives the pod."""
    storage_type = storage_type_at(software.workload, software.container, path)
    message = (
        f"the log collector's state in {path} is lost with the pod: "
        f"it is not on a hostPath or a PersistentVolumeClaim (volume: {storage_type})"
    )
    expect(
        software.workload, storage_type in PERSISTENT_TYPES, message, path=f"{software.path}.volumeMounts", value=path
    )
