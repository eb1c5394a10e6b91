"""Logs: collected on every node, and not lost when an agent restarts."""

from __future__ import annotations

from evenkeel.audit.lifecycle import logging_agents, members
from evenkeel.audit.nouns import Expect, Nodes, Profile, Snapshot, Workloads, control
from evenkeel.snapshot.views.mounts import OUTLIVES, keeps
from evenkeel.snapshot.views.software import Software, plain, running


@control(
    "LCM-09",
    "A log agent is Ready on every node",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="Without an agent, a node's logs are lost when its pods are deleted.",
    remedy="Let the agent's DaemonSet tolerate all taints, also those of control-plane nodes; check its pods that are "
    "not Ready.",
    source="S4-34, S3-17, S0-35",
)
def test_log_agent_on_every_node(workloads: Workloads, nodes: Nodes, profile: Profile, expect: Expect) -> None:
    """Each Ready node has a Ready pod of a log agent: a DaemonSet in any namespace with known agent software that
    mounts the host's /var/log, or with any software that mounts the containers' logs. SYS-19 reports nodes that are not
    Ready; virtual nodes have no logs of their own. A cluster without any agent is left out, unless the profile requires
    logging.
    """
    agents = logging_agents.agents(workloads.everywhere())
    if not agents:
        if "logging" not in profile.lifecycle.required:
            expect.not_applicable("no DaemonSet collects logs")
        expect("cluster", False, "the profile requires logging, but no DaemonSet collects logs")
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
    source="S3-17, S4-20",
)
def test_log_pipeline(workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """For Fluentd and Fluent Bit, from their ConfigMaps, mounted or not: every tail input has a position file; some
    output sends records elsewhere (not null or stdout); unsent records are buffered in files. Where the workload is
    known, those files are on a volume that outlives the pod: hostPath or a claim. Filebeat, Promtail, Vector and
    vlagent always keep positions, so only the volume is checked. Aggregators (the same software, and Logstash, as a
    Deployment or StatefulSet) have the profile's `min_replicas`. An agent whose configuration isn't found is unknown.
    """
    everything = workloads.everywhere()
    seen = set()
    for pipeline, config, software in logging_agents.pipelines(snapshot, everything):
        pipeline.judge(config, expect)
        if software is not None:
            seen.add(software.workload)
            for path in pipeline.kept:
                _outlives(software, path, expect)
    for software in running(logging_agents.agents(everything), logging_agents.COLLECTORS):
        path = logging_agents.position_path(software)
        if path and software.workload not in seen:
            _outlives(software, path, expect)
        elif not path and software.workload not in seen:
            expect.uncertain(software.workload, f"found no configuration of {software.name}")
    for software in plain(everything, logging_agents.COLLECTORS):
        members.pods(software.workload, profile.min_replicas, expect, what="aggregator")


def _outlives(software: Software, path: str, expect: Expect) -> None:
    kept = keeps(software.workload, software.container, path)
    message = f"{path} is lost with the pod: it is not on a hostPath or a claim (volume: {kept})"
    expect(software.workload, kept in OUTLIVES, message, path=f"{software.path}.volumeMounts", value=path)
