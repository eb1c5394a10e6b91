"""Elastic Cloud on Kubernetes: the operator restarts the pods of its StatefulSets, and masters need a majority.

In manifests, the row NAME-es-http stands for the data nodes, and indices are assumed to have their default of one
replica. Masters that are not the same pods get the row NAME-es-masters, although the operator creates no such Service.

Source: Elastic documentation, "Nodes orchestration", "Pod disruption budget" and "Quorum-based decision making".
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.kube import unstructured
from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.stateful import Elasticsearch
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.simulation import operands
from evenkeel.model.simulation.adapters import Operator, ResourceKind
from evenkeel.model.simulation.controllers.deployment import DeploymentController
from evenkeel.model.simulation.controllers.statefulset import StatefulSetController
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.operands import Manifest, Operands
from evenkeel.model.software.catalogue import ELECTIONS

GROUP = "elasticsearch.k8s.elastic.co"
MASTER_LABEL = f"{GROUP}/node-master"
DATA_LABEL = f"{GROUP}/node-data"
DATA_VOLUME = "elasticsearch-data"
ROLES = ("master", "data", "ingest")
ELASTICSEARCH = ELECTIONS["elasticsearch"]


class ElasticCloud(StatefulSetController):
    """Manages one node set of an Elasticsearch cluster."""

    def election(self, owner: Owner) -> LeaderElection | None:
        if len(owner.pods) < 2 or owner.pods[0].info.labels.get(MASTER_LABEL) == "false":
            return None
        return LeaderElection(ELASTICSEARCH, ELASTICSEARCH.default_timeout_s, len(owner.pods))


def _setting(node_set: Manifest, name: str) -> Any:
    """Return a setting of elasticsearch.yml, which may be written with dots or nested."""
    config = unstructured.mapping(node_set, "config")
    return config.get(name, unstructured.get_nested(config, name))


def _roles(node_set: Manifest) -> set[str]:
    """Return those of `ROLES` that the nodes have. A data tier, such as data_hot, counts as data."""
    listed = _setting(node_set, "node.roles")
    if listed is None:
        return {role for role in ROLES if unstructured.text(_setting(node_set, f"node.{role}")) != "false"}
    names = listed.split(",") if isinstance(listed, str) else unstructured.texts(listed)
    return {name.strip().partition("_")[0] for name in names} & set(ROLES)


def _cluster_labels(cluster: CustomResource) -> dict[str, str]:
    return {"common.k8s.elastic.co/type": "elasticsearch", f"{GROUP}/cluster-name": cluster.name}


def _template(section: Manifest, labels: dict[str, str], port: int, defaults: Manifest) -> Manifest:
    settings = defaults | unstructured.mapping(section, "podTemplate.spec")
    main = next(iter(unstructured.mappings(settings, "containers")), {})
    container = {"name": "elastic", "resources": main.get("resources") or {}}
    labels = unstructured.mapping(section, "podTemplate.metadata.labels") | labels
    return operands.pod_template(labels, settings, container, port)


def _node_set_pods(cluster: CustomResource, node_set: Manifest, suffix: str) -> Manifest:
    """Return the StatefulSet of a node set, which by default prefers separate nodes and has a data volume per pod."""
    labels = _cluster_labels(cluster)
    term = {"labelSelector": {"matchLabels": dict(labels)}, "topologyKey": HOSTNAME_LABEL}
    preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": term}]}
    labels |= {f"{GROUP}/node-{role}": str(role in _roles(node_set)).lower() for role in ROLES}
    labels[f"{GROUP}/statefulset-name"] = f"{cluster.name}-es-{unstructured.text(node_set, 'name')}"
    template = _template(node_set, labels, 9200, {"affinity": {"podAntiAffinity": preferred}})
    claim = unstructured.mapping(next(iter(unstructured.mappings(node_set, "volumeClaimTemplates")), {}), "spec")
    volumes = unstructured.mappings(node_set, "podTemplate.spec.volumes")
    # A data volume in the pod template replaces the claim.
    has_claim = all(volume.get("name") != DATA_VOLUME for volume in volumes)
    return operands.members(cluster, operands.count(node_set, "count"), template, claim if has_claim else None, suffix)


def _describe_elasticsearch(cluster: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    """Yield the workloads, Services and PodDisruptionBudget that stand for an Elasticsearch resource.

    Each node set becomes a workload, and each Service is marked with the number of pods that it needs. The masters need
    a majority. The data nodes can lose one pod, or half of their pods if shards are allocated with awareness of zones.
    If the same pods have both roles, the stricter number applies.
    """
    node_sets = [
        node_set for node_set in unstructured.mappings(cluster.spec, "nodeSets") if operands.count(node_set, "count")
    ]
    nodes = {
        role: sum(operands.count(node_set, "count") for node_set in node_sets if role in _roles(node_set))
        for role in ROLES
    }
    if not nodes["master"] or not nodes["data"]:
        raise Unreadable(f"{cluster.reference} has no master or no data nodes")
    has_separate_roles = any(("master" in _roles(node_set)) != ("data" in _roles(node_set)) for node_set in node_sets)
    for node_set in node_sets:
        suffix = f"-es-{unstructured.text(node_set, 'name')}" if len(node_sets) > 1 else ""
        needs = f"{cluster.name}-es-masters" if has_separate_roles and "data" in _roles(node_set) else ""
        yield operands.depending_on(_node_set_pods(cluster, node_set, suffix), needs)

    labels = _cluster_labels(cluster)
    majority = nodes["master"] // 2 + 1
    zone_aware = any(_setting(node_set, "cluster.routing.allocation.awareness.attributes") for node_set in node_sets)
    required = (nodes["data"] + 1) // 2 if zone_aware else max(1, nodes["data"] - 1)
    if has_separate_roles:
        masters = operands.service(cluster, "-es-masters", labels | {MASTER_LABEL: "true"}, 9300)
        yield operands.with_quorum(masters, ELASTICSEARCH.name, majority)
    else:
        required = max(required, majority)
    for suffix in ("-es-http", "-es-internal-http"):
        http = operands.service(cluster, suffix, labels | {DATA_LABEL: "true"}, 9200)
        yield operands.with_quorum(http, ELASTICSEARCH.name, required)

    total = sum(operands.count(node_set, "count") for node_set in node_sets)
    if own_budget := unstructured.mapping(cluster.spec, "podDisruptionBudget.spec"):
        yield operands.manifest(cluster, "policy/v1", "PodDisruptionBudget", own_budget, "-es-default")
    elif cluster.spec.get("podDisruptionBudget") != {}:  # which switches it off
        protects_only_node_of_role = total > 1 and 1 in nodes.values()
        yield operands.budget(cluster, "-es-default", labels, total if protects_only_node_of_role else total - 1)


def _describe_kibana(kibana: CustomResource, snapshot: Snapshot) -> Iterator[Manifest]:
    labels = {"common.k8s.elastic.co/type": "kibana", "kibana.k8s.elastic.co/name": kibana.name}
    spec = {"replicas": operands.count(kibana.spec, "count"), "template": _template(kibana.spec, labels, 5601, {})}
    namespace = unstructured.text(kibana.spec, "elasticsearchRef.namespace") or kibana.namespace
    cluster = snapshot.get_object(Elasticsearch, namespace, unstructured.text(kibana.spec, "elasticsearchRef.name"))
    needs = f"{namespace}/{cluster.name}-es-http" if cluster is not None else ""
    yield operands.depending_on(operands.manifest(kibana, "apps/v1", "Deployment", spec), needs)
    yield operands.service(kibana, "-kb-http", labels, 5601)


OPERATOR = Operator(
    "Elastic Cloud on Kubernetes",
    [
        ResourceKind(
            GROUP,
            "Elasticsearch",
            ElasticCloud(),
            Operands(_describe_elasticsearch),
            ("{}-es-http", "{}-es-internal-http"),
        ),
        ResourceKind(
            "kibana.k8s.elastic.co", "Kibana", DeploymentController(), Operands(_describe_kibana), ("{}-kb-http",)
        ),
    ],
)
