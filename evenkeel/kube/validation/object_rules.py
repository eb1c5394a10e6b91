"""The API server's rules that relate several fields of workloads and other objects, by the type's name in schema.json.

A rule gets one decoded mapping of a manifest (a `Part`), and yields errors whose paths start there. An error is
`incomplete` if adding fields would fix it, and not `certain` if some clusters accept the field. The checks in `formats`
return an error message, so a true result means that the value is invalid.

Source: the packages pkg/apis/*/validation of Kubernetes, and the defaults in pkg/apis/*/v*/defaults.go.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Mapping
from itertools import combinations

from evenkeel.kube import selectors
from evenkeel.kube.objects.base import FieldError
from evenkeel.kube.objects.pod import LabelSelector
from evenkeel.kube.validation import fields, formats, pod_rules
from evenkeel.kube.validation.rules import (
    EMPTY,
    Errors,
    Part,
    Rule,
    amounts,
    checked,
    distinct,
    exactly_one,
    forbidden,
    labels_and_annotations,
    missing,
    unique,
)

_DEFAULT_PROGRESS_DEADLINE_S = 600
_HIGHEST_USER_PRIORITY = 1_000_000_000
_FINALIZER = formats.matching(".*/.*|kubernetes|orphan|foregroundDeletion", "needs a domain, as in example.com/name")
_STRICT_WITH_FINALIZERS = (
    "v1",
    "apps/v1",
    "autoscaling/v1",
    "autoscaling/v2",
    "networking.k8s.io/v1",
    "scheduling.k8s.io/v1",
)
_CLASS_ANNOTATION = "kubernetes.io/ingress.class"
_POD_QUOTAS = {"pods", "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"}
_QUOTA_SCOPES = {
    **dict.fromkeys(("Terminating", "NotTerminating", "NotBestEffort", "PriorityClass"), _POD_QUOTAS),
    "BestEffort": {"pods"},
}


def metadata_errors(manifest: Part, *, namespaced: bool) -> Errors:
    """Yield the errors in the metadata of an object."""
    metadata = manifest.get("metadata", EMPTY)
    check_name = fields.NAMES.get(manifest["kind"], formats.dns_subdomain)
    if name := metadata.get("name"):
        yield from checked("metadata.name", name, check_name)
    # The API server checks the prefix of a ReplicationController only as part of the generated name.
    if (prefix := metadata.get("generateName")) and not (name and manifest["kind"] == "ReplicationController"):
        # The prefix may end in a dash, so it is checked as a name would be generated: shortened and with a suffix.
        yield from checked("metadata.generateName", prefix, lambda _: check_name(f"{prefix[:47]}x"))
    if not name and not prefix and manifest["kind"] != "LimitRange":  # which is given a random name
        yield missing("metadata.name")
    for index, owner in enumerate(metadata.get("ownerReferences", ())):
        absent = (field for field in ("apiVersion", "kind", "name", "uid") if not owner.get(field))
        yield from (missing(f"metadata.ownerReferences[{index}].{field}") for field in absent)
    for index, finalizer in enumerate(metadata.get("finalizers", ())):
        yield from checked(f"metadata.finalizers[{index}]", finalizer, formats.qualified_name)
        if manifest["apiVersion"] in _STRICT_WITH_FINALIZERS:
            yield from checked(f"metadata.finalizers[{index}]", finalizer, _FINALIZER)
    if namespaced:
        yield from checked("metadata.namespace", metadata.get("namespace") or None, formats.dns_label)
    yield from labels_and_annotations(manifest)


def selector_errors(selector: LabelSelector | None, labels: Mapping[str, str]) -> Errors:
    """Yield an error if the selector in a workload's spec is empty, or does not match the `labels` of its template."""
    if selector is None or not (selector.match_labels or selector.match_expressions):
        yield FieldError("selector", "selects nothing: it must name labels of the template", incomplete=True)
    elif not selectors.matches(selector, labels):
        message = f"does not match the template's labels {dict(labels)}"
        yield FieldError("selector", message, selector.match_labels, incomplete=True)


# Workloads


def _long_running(spec: Part, claims: Collection[str] | None = None) -> Errors:
    """Yield the errors in the spec of a workload whose pods keep running, unlike those of a Job.

    `claims` has the names of a StatefulSet's volume claim templates, and is None for other kinds.
    """
    template = spec.get("template", EMPTY)
    pod = template.get("spec", EMPTY)
    if "selector" in spec:
        labels = template.get("metadata", EMPTY).get("labels", EMPTY)
        yield from selector_errors(selectors.label_selector(spec["selector"]), labels)
    if pod.get("restartPolicy") in ("Never", "OnFailure"):
        yield FieldError("template.spec.restartPolicy", "must be Always", pod["restartPolicy"])
    if "activeDeadlineSeconds" in pod:
        yield FieldError(
            "template.spec.activeDeadlineSeconds", "may not be set for pods that are meant to keep running"
        )
    yield from pod_rules.references(pod, "template.spec", claims)


def _deployment(spec: Part) -> Errors:
    yield from _long_running(spec)
    deadline_s = spec.get("progressDeadlineSeconds", _DEFAULT_PROGRESS_DEADLINE_S)
    if deadline_s <= (ready_s := spec.get("minReadySeconds", 0)):
        yield FieldError("progressDeadlineSeconds", f"must be more than minReadySeconds, {ready_s}", deadline_s)


def _stateful_set(spec: Part) -> Errors:
    claims = [claim.get("metadata", EMPTY).get("name", "") for claim in spec.get("volumeClaimTemplates", ())]
    yield from _long_running(spec, claims)
    for index, name in enumerate(claims):
        yield from checked(f"volumeClaimTemplates[{index}].metadata.name", name, formats.dns_label)


def _replication_controller(spec: Part) -> Errors:
    labels = spec.get("selector") or spec.get("template", EMPTY).get("metadata", EMPTY).get("labels", EMPTY)
    return _long_running(spec | {"selector": {"matchLabels": labels}})


def _strategy(strategy: Part) -> Errors:
    if strategy.get("type") in ("Recreate", "OnDelete"):
        yield from forbidden(strategy, f"for the strategy {strategy['type']}", "rollingUpdate")


def _is_zero(value: int | str | None) -> bool:
    return value is not None and not str(value).removesuffix("%").strip("0")


def _rolling_deployment(update: Part) -> Errors:
    if _is_zero(update.get("maxSurge")) and _is_zero(update.get("maxUnavailable")):
        yield FieldError("maxUnavailable", "may not be 0 if maxSurge is 0", update["maxUnavailable"])


def _rolling_stateful_set(update: Part) -> Errors:
    value = update.get("maxUnavailable", 1)
    if message := formats.share(value) or ("may not be 0" if _is_zero(value) else ""):
        message += " with the feature gate MaxUnavailableStatefulSet, which is off before Kubernetes 1.37"
        yield FieldError("maxUnavailable", message, value, certain=False)


def _daemon_set_strategy(strategy: Part) -> Errors:
    if strategy.get("type") == "OnDelete":
        return  # rollingUpdate is then ignored
    update = {"maxSurge": 0, "maxUnavailable": 1} | strategy.get("rollingUpdate", EMPTY)
    for field, value in update.items():
        yield from checked(f"rollingUpdate.{field}", value, formats.share)
    if _is_zero(update["maxSurge"]) == _is_zero(update["maxUnavailable"]):
        yield FieldError("rollingUpdate", "needs exactly one of maxSurge and maxUnavailable (by default 1) to be 0")


def _job(spec: Part) -> Errors:
    pod = spec.get("template", EMPTY).get("spec", EMPTY)
    policy = pod.get("restartPolicy") or "Always"
    if policy == "Always":
        message = "must be Never or OnFailure for a Job"
        yield FieldError("template.spec.restartPolicy", message, policy, incomplete="restartPolicy" not in pod)
    elif policy == "OnFailure":
        yield from forbidden(spec, "with the restartPolicy OnFailure", "podFailurePolicy")
    if spec.get("completionMode") != "Indexed":
        indexed_only = ("backoffLimitPerIndex", "maxFailedIndexes", "successPolicy")
        yield from forbidden(spec, "unless completionMode is Indexed", *indexed_only)
    elif "completions" not in spec and "parallelism" in spec:
        yield missing("completions", "an indexed Job needs it")
    if spec.get("manualSelector") and "selector" not in spec:
        yield missing("selector", "manualSelector needs it")
    yield from pod_rules.references(pod, "template.spec")


def _cron_job(spec: Part) -> Errors:
    if "selector" in spec.get("jobTemplate", EMPTY).get("spec", EMPTY):
        yield FieldError("jobTemplate.spec.selector", "may not be set: it is generated for each Job")


# Autoscaling and disruptions


def _autoscaler(spec: Part) -> Errors:
    """Yield the errors in the replica bounds and the scale target of a HorizontalPodAutoscaler's spec."""
    minimum = spec.get("minReplicas", 1)
    if (maximum := spec.get("maxReplicas")) is not None and maximum < max(minimum, 1):
        yield FieldError("maxReplicas", f"must be at least 1 and minReplicas, {minimum}", maximum)
    if minimum == 0 and any(metric.get("type") in ("Object", "External") for metric in spec.get("metrics", ())):
        message = "may only be 0 with the feature gate HPAScaleToZero, which is off before Kubernetes 1.37"
        yield FieldError("minReplicas", message, minimum, certain=False)
    elif minimum == 0:
        yield FieldError("minReplicas", "must be 1 or more without an Object or External metric", minimum)
    target = spec.get("scaleTargetRef", EMPTY)
    version = target.get("apiVersion", "")
    has_group = version.count("/") == 1 and not version.startswith("/")
    if target and target.get("kind") != "ReplicationController" and not has_group:  # that kind is in the core group
        message = "must have the form group/version, such as apps/v1"
        yield FieldError("scaleTargetRef.apiVersion", message, version, incomplete=not version)


_METRIC_TARGETS = {
    "resource": ("averageUtilization", "averageValue"),
    "containerResource": ("averageUtilization", "averageValue"),
    "external": ("value", "averageValue"),
    "object": ("value", "averageValue"),
    "pods": ("averageValue",),
}
"""The fields that can state the target of each source of metrics."""


def _metric(metric: Part) -> Errors:
    yield from exactly_one(metric, *_METRIC_TARGETS)
    for source in metric.keys() & _METRIC_TARGETS:
        expected_type = source[0].upper() + source[1:]
        if metric.get("type", expected_type) != expected_type:
            yield FieldError("type", f"must be {expected_type}, because {source} is set", metric["type"])
        targets = _METRIC_TARGETS[source]
        count = len(metric[source].get("target", EMPTY).keys() & targets)
        if count == 0 or (count > 1 and source != "object"):
            yield FieldError(f"{source}.target", f"needs exactly one of {', '.join(targets)}")


def _scaling_rules(rules: Part) -> Errors:
    if rules.get("policies") == []:  # only an absent list gets the default
        yield FieldError("policies", "may not be empty")


def _budget(spec: Part) -> Errors:
    if "minAvailable" in spec and "maxUnavailable" in spec:
        yield FieldError("maxUnavailable", "can't be set together with minAvailable", spec["maxUnavailable"])


def _priority_class(priority: Part) -> Errors:
    name = priority.get("metadata", EMPTY).get("name", "")
    if name in ("system-node-critical", "system-cluster-critical"):
        return
    if name.startswith("system-"):
        yield FieldError("metadata.name", "may not start with system-", name)
    if priority.get("value", 0) > _HIGHEST_USER_PRIORITY:
        yield FieldError("value", f"may be at most {_HIGHEST_USER_PRIORITY}", priority["value"])


def _quota(spec: Part) -> Errors:
    """Yield an error for each resource in a ResourceQuota's `hard` that one of its scopes does not allow."""
    selected = (
        expression.get("scopeName") for expression in spec.get("scopeSelector", EMPTY).get("matchExpressions", ())
    )
    for scope in sorted(_QUOTA_SCOPES.keys() & {*spec.get("scopes", ()), *selected}):
        for name in spec.get("hard", EMPTY):
            if "/" not in name and "hugepages" not in name and name not in _QUOTA_SCOPES[scope]:
                yield FieldError(f"hard[{name}]", f"can't be limited in the scope {scope}")


def _limit_range(item: Part) -> Errors:
    """Yield the errors in one item of a LimitRange, which needs min <= defaultRequest <= default <= max."""
    if "/" not in item.get("type", "/"):  # skip a custom type, such as example.com/name, and an absent one
        yield from checked("type", item["type"], formats.one_of("Container", "Pod", "PersistentVolumeClaim"))
    if item.get("type") == "Pod" and (item.get("default") or item.get("defaultRequest")):
        yield FieldError("type", "may not be Pod if there are defaults")
    limits = {field: amounts(item, field) for field in ("min", "defaultRequest", "default", "max")}
    if item.get("type") == "PersistentVolumeClaim" and "storage" not in limits["min"] | limits["max"]:
        yield missing("max.storage", "give a minimum or a maximum")
    for lower, upper in combinations(limits, 2):
        for name in sorted(limits[lower].keys() & limits[upper]):
            if limits[lower][name] > limits[upper][name]:
                yield FieldError(f"{lower}.{name}", f"is more than {upper}.{name}", item[lower][name])
    for name, ratio in amounts(item, "maxLimitRequestRatio").items():
        if ratio < 1:
            yield FieldError(f"maxLimitRequestRatio.{name}", "must be 1 or more")


# Networking


def _service(spec: Part) -> Errors:
    """Yield the errors in a Service's spec: fields that its type requires or forbids, and ports that conflict."""
    service_type = spec.get("type") or "ClusterIP"
    is_headless = spec.get("clusterIP") == "None"
    ports = spec.get("ports", ())
    if service_type == "ExternalName":
        yield from checked("externalName", spec.get("externalName", "").removesuffix("."), formats.dns_subdomain)
        yield from forbidden(spec, "for the type ExternalName", "clusterIP", "ipFamilies", "ipFamilyPolicy")
    elif not ports and not is_headless:
        yield missing("ports")
    yield from distinct(spec, "ipFamilies")
    for index, address in enumerate(spec.get("externalIPs", ())):
        yield from checked(f"externalIPs[{index}]", address, _routable)
    if service_type != "LoadBalancer":
        only_balanced = ("loadBalancerSourceRanges", "loadBalancerClass", "allocateLoadBalancerNodePorts")
        yield from forbidden(spec, "unless the type is LoadBalancer", *only_balanced)
    if service_type in ("NodePort", "LoadBalancer"):
        if is_headless:
            yield FieldError("clusterIP", f"may not be None for the type {service_type}")
    elif service_type == "ExternalName" or not spec.get("externalIPs"):
        yield from forbidden(spec, "for a Service that has no external address", "externalTrafficPolicy")
    is_local_balancer = service_type == "LoadBalancer" and spec.get("externalTrafficPolicy") == "Local"
    if spec.get("healthCheckNodePort") and not is_local_balancer:
        yield FieldError("healthCheckNodePort", "needs the type LoadBalancer and the externalTrafficPolicy Local")
    if spec.get("sessionAffinity") == "ClientIP":
        timeout_s = spec.get("sessionAffinityConfig", EMPTY).get("clientIP", EMPTY).get("timeoutSeconds")
        yield from checked("sessionAffinityConfig.clientIP.timeoutSeconds", timeout_s, formats.between(1, 86400))
    for index, port in enumerate(ports):
        if len(ports) > 1 and not port.get("name"):
            yield missing(f"ports[{index}].name", "each of several ports needs a name")
        if service_type == "ClusterIP" and port.get("nodePort"):
            yield FieldError(f"ports[{index}].nodePort", "may not be set for the type ClusterIP", incomplete=True)
    if len(ports) > 1:
        yield from unique(spec, "ports", "name")
        yield from unique(spec, "ports", "port", lambda port: (port["port"], port.get("protocol") or "TCP"))
        yield from unique(spec, "ports", "nodePort", lambda port: (port["nodePort"], port.get("protocol") or "TCP"))


def _routable(address: str) -> str:
    parsed = None if formats.ip_address(address) else ipaddress.ip_address(address)
    is_special = parsed is not None and (parsed.is_loopback or parsed.is_link_local or parsed.is_unspecified)
    return "may not be a loopback, link-local or unspecified address" if is_special else ""


def _ingress_class(ingress: Part) -> Errors:
    name = ingress.get("spec", EMPTY).get("ingressClassName")
    if name and ingress.get("metadata", EMPTY).get("annotations", EMPTY).get(_CLASS_ANNOTATION, name) != name:
        yield FieldError("spec.ingressClassName", f"must equal the annotation {_CLASS_ANNOTATION}", name)


def _ingress(spec: Part) -> Errors:
    if "defaultBackend" not in spec and not spec.get("rules"):
        yield missing("rules", "give rules or a defaultBackend")


_STRICT_PATH = formats.matching(
    r"(?!.*(//|/\.\.?(/|$)|%2[fF]))/.*", "must start with /, and may not contain //, /./, /../ or %2f"
)
_ANY_PATH = formats.matching("(/.*)?", "must start with /")


def _ingress_path(path: Part) -> Errors:
    is_strict = path.get("pathType") in ("Exact", "Prefix")
    return checked("path", path.get("path", ""), _STRICT_PATH if is_strict else _ANY_PATH)


def _ingress_backend(backend: Part) -> Errors:
    if ("service" in backend) == ("resource" in backend):
        yield FieldError("", "needs either service (with name and port) or resource")


def _backend_port(port: Part) -> Errors:
    return exactly_one({field: value for field, value in port.items() if value}, "name", "number")


def _policy_port(port: Part) -> Errors:
    if "endPort" in port and not (isinstance(port.get("port"), int) and port["port"] <= port["endPort"]):
        yield FieldError("endPort", "needs a numeric port that is not higher", port["endPort"])


def _policy_peer(peer: Part) -> Errors:
    if ("ipBlock" in peer) == ("podSelector" in peer or "namespaceSelector" in peer):
        yield FieldError("", "needs either ipBlock or selectors")


def _ip_block(block: Part) -> Errors:
    """If `cidr` is valid, yield an error for each valid `except` range that is not strictly within it."""
    if not formats.cidr(block.get("cidr", "")):
        network = ipaddress.ip_network(block["cidr"].strip(), strict=False)
        for index, text in enumerate(block.get("except", ())):
            excepted = None if formats.cidr(text) else ipaddress.ip_network(text.strip(), strict=False)
            if excepted and (excepted.network_address not in network or excepted.prefixlen <= network.prefixlen):
                yield FieldError(f"except[{index}]", "must be a smaller range within cidr", text)


def _network_policy(spec: Part) -> Errors:
    if len(spec.get("policyTypes", ())) > 2:
        yield FieldError("policyTypes", "may have at most 2 entries")


# Storage, configuration and access


def _access_modes(spec: Part) -> Errors:
    modes = set(spec.get("accessModes", ()))
    if "ReadWriteOncePod" in modes and len(modes) > 1:
        yield FieldError("accessModes", "may not combine ReadWriteOncePod with other modes")


def _claim(spec: Part) -> Errors:
    yield from _access_modes(spec)
    size = spec.get("resources", EMPTY).get("requests", EMPTY).get("storage")
    if size is None and "resources" in spec:
        yield missing("resources.requests.storage")
    yield from checked("resources.requests.storage", size, formats.positive_amount)


_VOLUME_SETTINGS = {
    *("accessModes", "capacity", "claimRef", "mountOptions", "nodeAffinity", "persistentVolumeReclaimPolicy"),
    *("storageClassName", "volumeAttributesClassName", "volumeMode"),
}


def _persistent_volume(spec: Part) -> Errors:
    yield from _access_modes(spec)
    if (sources := len(spec.keys() - _VOLUME_SETTINGS)) != 1:
        yield FieldError("", "needs exactly one source, such as csi or nfs", incomplete=not sources)
    if spec.get("capacity") == {}:
        yield missing("capacity.storage")
    if "local" in spec and "nodeAffinity" not in spec:
        yield missing("nodeAffinity", "a local volume needs it")


_SECRET_KEYS = {
    "kubernetes.io/tls": ("tls.crt", "tls.key"),
    "kubernetes.io/dockercfg": (".dockercfg",),
    "kubernetes.io/dockerconfigjson": (".dockerconfigjson",),
    "kubernetes.io/ssh-auth": ("ssh-privatekey",),
}


def _secret(secret: Part) -> Errors:
    for key in _SECRET_KEYS.get(secret.get("type", ""), ()):
        if key not in secret.get("data", EMPTY) and key not in secret.get("stringData", EMPTY):
            yield missing(f"data[{key}]", "a Secret of this type needs it")


def _policy_rule(rule: Part) -> Errors:
    if rule.get("nonResourceURLs"):
        yield from forbidden(rule, "together with nonResourceURLs", "apiGroups", "resources", "resourceNames")
    else:
        yield from (missing(field) for field in ("apiGroups", "resources") if not rule.get(field))


def _subject(subject: Part) -> Errors:
    if subject.get("kind") == "ServiceAccount":
        yield from checked("name", subject.get("name") or None, formats.dns_subdomain)
        yield from forbidden(subject, "for a ServiceAccount", "apiGroup")
    else:
        yield from checked("apiGroup", subject.get("apiGroup"), formats.one_of("rbac.authorization.k8s.io", ""))


def _cluster_role_binding(binding: Part) -> Errors:
    if binding.get("roleRef", EMPTY).get("kind") == "Role":
        yield FieldError("roleRef.kind", "must be ClusterRole", "Role")
    for index, subject in enumerate(binding.get("subjects", ())):
        if subject.get("kind") == "ServiceAccount" and not subject.get("namespace"):
            yield missing(f"subjects[{index}].namespace")


def _webhook(webhook: Part) -> Errors:
    yield from distinct(webhook, "admissionReviewVersions")
    if (versions := webhook.get("admissionReviewVersions")) and {"v1", "v1beta1"}.isdisjoint(versions):
        yield FieldError("admissionReviewVersions", "must include v1 or v1beta1")


def _webhook_rule(rule: Part) -> Errors:
    for field in ("operations", "apiGroups", "apiVersions"):
        if "*" in rule.get(field, ()) and len(rule[field]) > 1:
            yield FieldError(field, "may have no other entry beside *")


def _api_service(api_service: Part) -> Errors:
    spec = api_service.get("spec", EMPTY)
    name = api_service.get("metadata", EMPTY).get("name")
    if name != f"{spec.get('version')}.{spec.get('group', '')}":
        yield FieldError("metadata.name", "must be the version, a dot and the group", name, incomplete=True)
    if "service" not in spec and (spec.get("insecureSkipTLSVerify") or spec.get("caBundle")):
        yield missing("spec.service", "the TLS settings need it")


OBJECT_RULES: Mapping[str, Rule] = {
    "admissionregistration.MutatingWebhook": _webhook,
    "admissionregistration.MutatingWebhookConfiguration": lambda config: unique(config, "webhooks", "name"),
    "admissionregistration.RuleWithOperations": _webhook_rule,
    "admissionregistration.ValidatingWebhook": _webhook,
    "admissionregistration.ValidatingWebhookConfiguration": lambda config: unique(config, "webhooks", "name"),
    "admissionregistration.WebhookClientConfig": lambda config: exactly_one(config, "url", "service"),
    "apiregistration.APIService": _api_service,
    "apps.DaemonSetSpec": _long_running,
    "apps.DaemonSetUpdateStrategy": _daemon_set_strategy,
    "apps.DeploymentSpec": _deployment,
    "apps.DeploymentStrategy": _strategy,
    "apps.ReplicaSetSpec": _long_running,
    "apps.RollingUpdateDeployment": _rolling_deployment,
    "apps.RollingUpdateStatefulSetStrategy": _rolling_stateful_set,
    "apps.StatefulSetSpec": _stateful_set,
    "apps.StatefulSetUpdateStrategy": _strategy,
    "autoscaling.HorizontalPodAutoscalerSpec": _autoscaler,
    "autoscaling.v2.HPAScalingRules": _scaling_rules,
    "autoscaling.v2.HorizontalPodAutoscalerSpec": _autoscaler,
    "autoscaling.v2.MetricSpec": _metric,
    "batch.CronJobSpec": _cron_job,
    "batch.JobSpec": _job,
    "core.LimitRangeItem": _limit_range,
    "core.LimitRangeSpec": lambda spec: unique(spec, "limits", "type"),
    "core.PersistentVolumeClaimSpec": _claim,
    "core.PersistentVolumeSpec": _persistent_volume,
    "core.ReplicationControllerSpec": _replication_controller,
    "core.ResourceQuotaSpec": _quota,
    "core.Secret": _secret,
    "core.ServiceSpec": _service,
    "core.TopologySelectorLabelRequirement": lambda requirement: distinct(requirement, "values"),
    "core.TopologySelectorTerm": lambda term: unique(term, "matchLabelExpressions", "key"),
    "networking.HTTPIngressPath": _ingress_path,
    "networking.IPBlock": _ip_block,
    "networking.Ingress": _ingress_class,
    "networking.IngressBackend": _ingress_backend,
    "networking.IngressSpec": _ingress,
    "networking.NetworkPolicyPeer": _policy_peer,
    "networking.NetworkPolicyPort": _policy_port,
    "networking.NetworkPolicySpec": _network_policy,
    "networking.ServiceBackendPort": _backend_port,
    "policy.PodDisruptionBudgetSpec": _budget,
    "rbac.ClusterRoleBinding": _cluster_role_binding,
    "rbac.PolicyRule": _policy_rule,
    "rbac.Subject": _subject,
    "scheduling.PriorityClass": _priority_class,
}
