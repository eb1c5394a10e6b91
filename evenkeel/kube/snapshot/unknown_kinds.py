"""Guesses whether a custom resource of an unregistered kind makes an operator run pods."""

from __future__ import annotations

import re
from typing import Any

from evenkeel.kube.objects.base import Object

RUNS_PODS_ANNOTATION = "evenkeel.dev/runs-pods"
"""It is "true" or "false". The reader of manifests adds its guess unless the owner of the resource has set it."""
MAX_DEPTH = 5
_CONFIGURATION_GROUPS = re.compile(
    r"(^|\.)(k8s\.io|(cluster|kueue|secrets-store\.csi|networking)\.x-k8s\.io|fluxcd\.io|istio\.io|cert-manager\.io|"
    r"kyverno\.io|gatekeeper\.sh|keda\.sh|external-secrets\.io|cilium\.io|projectcalico\.org|metallb\.io|velero\.io|"
    r"longhorn\.io|tekton\.dev|karpenter\.sh|k8s\.aws|upbound\.io|crossplane\.io|cnrm\.cloud\.google\.com|azure\.com|"
    r"backube|flagger\.app|upgrade\.cattle\.io|chaos-mesh\.org|litmuschaos\.io|talos\.dev|skaffold\.dev|"
    r"(config|build|image|machine|machineconfiguration)\.openshift\.io)$"
)
"""API groups of configuration, delivery, batch work, machines and cloud resources."""
_CONFIGURATION_KINDS = re.compile(
    r"(Polic(y|ies)|Rules?|RuleGroup|Monitor|Scrape|Probe|Topic|User|Role|Grant|Config|Configuration|Settings?|Class|"
    r"Template|Definition|Profile|Backup|Restore|Snapshot|Schedule|Job|Workflow|Run|Binding|Secret|Issuer|Route|"
    r"Dashboard|Datasource|Folder|Autoscaler|Quota|Project|Defaults?|Parameters|Instrumentation|Connector|Rebalance|"
    r"BlockPool|Runtime|Queue|Exchange|Vhost|Permission|Bucket|Stream|Consumer|Import|Migration|"
    r"Updater|Automation|Repository|StorageContainer|ObjectStore)$"
)
_KINDS_WITH_PODS = re.compile(
    r"^(Grafana|Keycloak|ArgoCD|EventBus|EventSource|Sensor|HelmChart|Tenant|VirtualMachine(Instance)?|"
    r"Dragonfly|Redis|Valkey|Memcached|Vault|Kibana|Logstash|ApmServer|Beat|Loki(Stack)?|Tempo\w*|ThanosRuler|"
    r"PrometheusAgent|V[LMT](Single|Agent|Alert|Alertmanager|Auth)|InferenceService|Notebook|Function|AWX|"
    r"Ceph(Filesystem|ObjectStore)|Kafka(Bridge|MirrorMaker2?)|\w*(Cluster|Deployment|Installation|Datacenter))$"
)
"""Kinds that run pods even if their spec leaves everything to defaults."""
_POD_FIELDS = re.compile(
    r"(min|max)?[rR]eplica(s|Count)|instances|numberOfInstances|members|clusterSize|nodeSets|image|imageName|"
    r"containers|podTemplate|podSpec|podTemplateSpec|statefulSet|deployment|volumeClaimTemplates?|affinity|tolerations|"
    r"topologySpreadConstraints"
)
_TOP_LEVEL_POD_FIELDS = frozenset({"size", "count", "storage", "persistence"})


def mark_if_it_runs_pods(obj: Object, spec: Any) -> None:
    """Annotate a custom resource whose kind or `spec` suggests long-running pods."""
    group = obj.api_version.rpartition("/")[0]
    if "." not in group or _CONFIGURATION_GROUPS.search(group) or RUNS_PODS_ANNOTATION in obj.annotations:
        return
    if not obj.name and spec is None:  # a tool's configuration file, such as the `Cluster` file of the tool kind
        return
    has_size = isinstance(spec, dict) and not _TOP_LEVEL_POD_FIELDS.isdisjoint(spec)
    if _KINDS_WITH_PODS.fullmatch(obj.kind) or (
        not _CONFIGURATION_KINDS.search(obj.kind) and (has_size or _has_pod_field(spec, MAX_DEPTH))
    ):
        obj.metadata.annotations = obj.annotations | {RUNS_PODS_ANNOTATION: "true"}


def runs_pods(obj: Object) -> bool:
    """Return whether an object of an unregistered kind is known or guessed to run pods."""
    return obj.annotations.get(RUNS_PODS_ANNOTATION) == "true"


def _has_pod_field(value: Any, depth: int) -> bool:
    """Return whether a field within `depth` levels suggests pods, such as `replicas` or `resources.requests`."""
    if isinstance(value, list):
        return depth > 0 and any(_has_pod_field(item, depth - 1) for item in value)
    if not isinstance(value, dict) or not depth:
        return False
    resources = value.get("resources")
    if isinstance(resources, dict) and ("requests" in resources or "limits" in resources):
        return True
    return any(_POD_FIELDS.fullmatch(str(key)) or _has_pod_field(item, depth - 1) for key, item in value.items())
