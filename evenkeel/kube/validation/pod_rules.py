"""The API server's rules that relate several fields of a pod, by the type's name in schema.json.

A rule gets one decoded mapping of a manifest (a `Part`), and yields errors whose paths start there. An error is
`incomplete` if adding fields would fix it, and not `certain` if some clusters accept the field. The checks in `formats`
return an error message, so a true result means that the value is invalid.

Source: pkg/apis/core/validation of Kubernetes.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from evenkeel.kube.objects.base import FieldError
from evenkeel.kube.quantities import quantity
from evenkeel.kube.validation import formats
from evenkeel.kube.validation.rules import (
    EMPTY,
    Errors,
    Part,
    Rule,
    amounts,
    checked,
    exactly_one,
    forbidden,
    labels_and_annotations,
    missing,
    unique,
)

_restart_policy = formats.one_of("Always", "OnFailure", "Never")
_PROBES = ("livenessProbe", "readinessProbe", "startupProbe")
_DEFAULT_GRACE_PERIOD_S = 30
_RECURSION = formats.one_of("Disabled", "Enabled", "IfPossible")
_DELETION_COST_ANNOTATION = "controller.kubernetes.io/pod-deletion-cost"
_APPARMOR_PREFIX = "container.apparmor.security.beta.kubernetes.io/"


def references(spec: Part, path: str, claims: Collection[str] | None = None) -> Errors:
    """Yield the errors in the pod spec at `path` that depend on its owner, such as a mount of an unknown volume.

    `claims` has the names of a StatefulSet's volume claim templates, and is None for any other owner. A StatefulSet
    adds those volumes to its pods. It also replaces their host name and subdomain, so these are not checked.
    """
    volumes = {volume.get("name") for volume in spec.get("volumes", ())}.union(claims or ())
    for container_path, container in _containers(spec):
        for field in ("volumeMounts", "volumeDevices"):
            for index, mount in enumerate(container.get(field, ())):
                if (name := mount.get("name")) and name not in volumes:
                    name_path = f"{path}.{container_path}.{field}[{index}].name"
                    yield FieldError(name_path, "is not a volume of the pod", name, incomplete=True)
    if claims is None:
        for field in ("hostname", "subdomain"):
            yield from checked(f"{path}.{field}", spec.get(field) or None, formats.dns_label)
    if spec.get("ephemeralContainers"):
        yield FieldError(f"{path}.ephemeralContainers", "can only be added to a running pod")


def _containers(spec: Part) -> Iterator[tuple[str, Part]]:
    for field in ("initContainers", "containers"):
        for index, container in enumerate(spec.get(field, ())):
            yield f"{field}[{index}]", container


def _pod_spec(spec: Part) -> Errors:
    names = set()
    for path, container in _containers(spec):
        if (name := container.get("name")) and name in names:
            yield FieldError(f"{path}.name", "is used by another container too", name)
        names.add(name)
        if "lifecycle" in container:
            yield from _sleeps(container["lifecycle"], path, spec)
        is_init, policy = path.startswith("init"), container.get("restartPolicy")
        if policy is not None and (problem := _restart_policy(policy)):
            # The error is certain only for an init container: Kubernetes 1.34 drops the field from the others.
            yield FieldError(f"{path}.restartPolicy", problem, policy, certain=is_init)
        if is_init and policy != "Always":
            for field in container.keys() & {*_PROBES, "lifecycle"}:
                yield FieldError(f"{path}.{field}", "needs restartPolicy: Always in an init container", incomplete=True)
    yield from _host_ports(spec)
    yield from _pod_resources(spec)
    yield from _isolation(spec)
    yield from unique(spec, "volumes", "name")
    yield from unique(spec, "schedulingGates", "name")
    yield from unique(
        spec, "topologySpreadConstraints", "topologyKey", lambda c: (c["topologyKey"], c.get("whenUnsatisfiable"))
    )
    if spec.get("dnsPolicy") == "None" and not spec.get("dnsConfig", EMPTY).get("nameservers"):
        yield missing("dnsConfig.nameservers", "the dnsPolicy None needs one")
    if spec.get("shareProcessNamespace") and spec.get("hostPID"):
        yield FieldError("shareProcessNamespace", "may not be set together with hostPID")
    if not spec.get("serviceAccountName"):
        yield from checked("serviceAccount", spec.get("serviceAccount") or None, formats.dns_subdomain)


def _pod_resources(spec: Part) -> Errors:
    """Yield an error for each pod-level request or limit that is too low for the pod's containers."""
    resources = spec.get("resources", EMPTY)
    containers = [container.get("resources", EMPTY) for container in spec.get("containers", ())] if resources else []
    for name, request in amounts(resources, "requests").items():
        if request < sum(amounts(container, "requests").get(name, 0) for container in containers):
            yield FieldError(f"resources.requests.{name}", "is less than the requests of the containers together")
    for name, limit in amounts(resources, "limits").items():
        if any(amounts(container, "limits").get(name, 0) > limit for container in containers):
            yield FieldError(f"resources.limits.{name}", "is less than the limit of a container")


def _isolation(spec: Part) -> Errors:
    """Yield the errors in the security contexts of the pod and its containers that depend on `os` or `hostUsers`."""
    is_windows = spec.get("os", EMPTY).get("name") == "windows"
    for path, owner in (("", spec), *((f"{path}.", container) for path, container in _containers(spec))):
        context = owner.get("securityContext", EMPTY)
        for field in sorted(context.keys() - {"windowsOptions", "runAsNonRoot"}) if is_windows else ():
            if context[field] != []:
                yield FieldError(f"{path}securityContext.{field}", "may not be set for Windows")
        if context.get("procMount") == "Unmasked" and spec.get("hostUsers") is not False:
            yield FieldError(f"{path}securityContext.procMount", "needs hostUsers: false", incomplete=True)


def _template(template: Part) -> Errors:
    yield from labels_and_annotations(template)
    names = {container.get("name") for _, container in _containers(template.get("spec", EMPTY))}
    for key, value in template.get("metadata", EMPTY).get("annotations", EMPTY).items():
        if key == _DELETION_COST_ANNOTATION:
            yield from checked(f"metadata.annotations[{key}]", value, _integer)
        elif key.startswith(_APPARMOR_PREFIX) and key.removeprefix(_APPARMOR_PREFIX) not in names:
            yield FieldError(f"metadata.annotations[{key}]", "names no container of the pod", key, incomplete=True)


def _sleeps(lifecycle: Part, path: str, spec: Part) -> Errors:
    grace_period_s = spec.get("terminationGracePeriodSeconds", _DEFAULT_GRACE_PERIOD_S)
    for hook in ("postStart", "preStop"):
        seconds = lifecycle.get(hook, EMPTY).get("sleep", EMPTY).get("seconds")
        if seconds is not None and seconds > grace_period_s:
            message = f"is more than terminationGracePeriodSeconds, {grace_period_s}"
            yield FieldError(f"{path}.lifecycle.{hook}.sleep.seconds", message, seconds)


def _host_ports(spec: Part) -> Errors:
    taken = set()
    for number, container in enumerate(spec.get("containers", ())):
        for index, port in enumerate(container.get("ports", ())):
            if host_port := port.get("hostPort"):
                path = f"containers[{number}].ports[{index}].hostPort"
                address = port.get("hostIP", ""), host_port, port.get("protocol") or "TCP"
                if address in taken:
                    yield FieldError(path, "is used twice", host_port)
                elif spec.get("hostNetwork") and host_port != port.get("containerPort"):
                    yield FieldError(path, "must equal containerPort in the host's network", host_port)
                taken.add(address)


def _container(container: Part) -> Errors:
    yield from unique(container, "ports", "name")
    yield from unique(container, "volumeMounts", "mountPath")
    for field in ("livenessProbe", "startupProbe"):
        if (threshold := container.get(field, EMPTY).get("successThreshold", 1)) > 1:
            yield FieldError(f"{field}.successThreshold", "must be 1", threshold)
    if "terminationGracePeriodSeconds" in container.get("readinessProbe", EMPTY):
        yield FieldError("readinessProbe.terminationGracePeriodSeconds", "may not be set in a readiness probe")
    for index, mount in enumerate(container.get("volumeMounts", ())):
        if mount.get("subPath") and mount.get("subPathExpr"):
            yield FieldError(f"volumeMounts[{index}].subPathExpr", "may not be set together with subPath")
        yield from checked(f"volumeMounts[{index}].recursiveReadOnly", mount.get("recursiveReadOnly"), _RECURSION)
        if mount.get("recursiveReadOnly") in ("Enabled", "IfPossible") and not mount.get("readOnly"):
            yield FieldError(f"volumeMounts[{index}].recursiveReadOnly", "needs readOnly: true", incomplete=True)
        if mount.get("mountPropagation") == "Bidirectional" and not container.get("securityContext", EMPTY).get(
            "privileged"
        ):
            yield FieldError(f"volumeMounts[{index}].mountPropagation", "needs a privileged container", incomplete=True)


def _resources(resources: Part) -> Errors:
    """Yield the errors in the `requests` and `limits` of a container or pod.

    A request may not exceed its limit. Huge pages and extended resources, such as `nvidia.com/gpu`, cannot be
    overcommitted or divided, so their request must equal the limit, which must be a whole number of pages or units.
    """
    limits = resources.get("limits", EMPTY)
    for name, request in resources.get("requests", EMPTY).items():
        limit = limits.get(name)
        if _is_extended(name) or name.startswith("hugepages-"):
            if limit is None or quantity(request) != quantity(limit):
                yield FieldError(f"requests.{name}", "needs an equal limit", request, incomplete=limit is None)
        elif limit is not None and request != limit and quantity(request) > quantity(limit):
            yield FieldError(f"requests.{name}", f"is more than its limit, {limit}", request)
    for name, limit in limits.items():
        if _is_extended(name) and quantity(limit).denominator != 1:
            yield FieldError(f"limits.{name}", "must be a whole number", limit)
        page_size = name.removeprefix("hugepages-")
        # The checks in `formats` return an error message, which is empty for a valid value.
        has_valid_page_size = name.startswith("hugepages-") and not (
            formats.quantity(page_size) or formats.positive_amount(page_size)
        )
        if has_valid_page_size and quantity(limit) % quantity(page_size) != 0:
            yield FieldError(f"limits.{name}", "must be a multiple of the page size", limit)


def _is_extended(resource: str) -> bool:
    return "/" in resource and "kubernetes.io/" not in resource


def _variable(variable: Part) -> Errors:
    if "valueFrom" in variable and variable.get("value"):
        yield FieldError("valueFrom", "may not be set together with value")


def _variable_source(source: Part) -> Errors:
    # fileKeyRef alone is valid. Beside another source it is no conflict, because the API server drops it unless its
    # feature gate is on.
    if source.keys() != {"fileKeyRef"}:
        yield from exactly_one(source, "fieldRef", "resourceFieldRef", "configMapKeyRef", "secretKeyRef")
    if (path := source.get("fieldRef", EMPTY).get("fieldPath")) in ("metadata.labels", "metadata.annotations"):
        yield FieldError("fieldRef.fieldPath", f"must name one entry, as in {path}['key']", path)


def _resource_field(selector: Part) -> Errors:
    """Yield an error if the downward API's divisor is above 1 for CPU, or a fraction for another resource."""
    divisor = quantity(selector.get("divisor", 0))
    if divisor > 1 if selector.get("resource", "").endswith(".cpu") else 0 < divisor < 1:
        yield FieldError("divisor", "is not a unit of this resource", selector["divisor"])


def _at_most_one_source(volume: Part) -> Errors:
    # The last three are dropped unless their feature gates are on.
    if len(sources := sorted(volume.keys() - {"name", "clusterTrustBundle", "podCertificate", "image"})) > 1:
        yield FieldError(sources[1], f"may not be set together with {sources[0]}")


def _security_context(context: Part) -> Errors:
    is_privileged = context.get("privileged") or "CAP_SYS_ADMIN" in context.get("capabilities", EMPTY).get("add", ())
    if is_privileged and context.get("allowPrivilegeEscalation") is False:
        yield FieldError("allowPrivilegeEscalation", "may not be false in a privileged container")


def _security_profile(profile: Part) -> Errors:
    if (profile.get("type") == "Localhost") != ("localhostProfile" in profile):
        yield FieldError("localhostProfile", "must be set for the type Localhost, and only for it")


def _toleration(toleration: Part) -> Errors:
    operator = toleration.get("operator") or "Equal"
    if operator == "Exists":
        yield from forbidden(toleration, "for the operator Exists", "value")
    elif not toleration.get("key"):
        yield FieldError("operator", "must be Exists if there is no key", operator)
    else:
        yield from checked(
            "value", toleration.get("value", ""), formats.label_value if operator == "Equal" else _integer
        )
    if "tolerationSeconds" in toleration and toleration.get("effect") != "NoExecute":
        yield FieldError("effect", "must be NoExecute if tolerationSeconds is set", toleration.get("effect"))


_integer = formats.matching(r"-?\d+", "must be an integer")


def _requirement(requirement: Part) -> Errors:
    operator = requirement.get("operator")
    values = requirement.get("values", ())
    if operator in ("In", "NotIn") and not values:
        yield missing("values", f"the operator {operator} needs one")
    elif operator in ("Exists", "DoesNotExist"):
        yield from forbidden(requirement, f"for the operator {operator}", "values")
    elif operator in ("Gt", "Lt") and len(values) != 1:
        yield FieldError("values", f"must have exactly one entry for the operator {operator}")


def _node_selector_term(term: Part) -> Errors:
    for index, field in enumerate(term.get("matchFields", ())):
        values = field.get("values", ())
        if field.get("key") != "metadata.name" or field.get("operator") not in ("In", "NotIn") or len(values) != 1:
            yield FieldError(f"matchFields[{index}]", "must compare metadata.name to one value, with In or NotIn")
        else:
            yield from checked(f"matchFields[{index}].values[0]", values[0], formats.dns_subdomain)


def _node_selector(selector: Part) -> Errors:
    """Yield an error for each value in a required node selector that is not a valid label value.

    The API server accepts such values in preferred terms, so the rule for a single term can't check them.
    """
    for number, term in enumerate(selector.get("nodeSelectorTerms", ())):
        for position, expression in enumerate(term.get("matchExpressions", ())):
            for index, value in enumerate(expression.get("values", ())):
                path = f"nodeSelectorTerms[{number}].matchExpressions[{position}].values[{index}]"
                yield from checked(path, value, formats.label_value)


def _label_keys(term: Part) -> Errors:
    if "labelSelector" not in term:
        yield from forbidden(term, "without labelSelector", "matchLabelKeys", "mismatchLabelKeys")
    if set(term.get("matchLabelKeys", ())).intersection(term.get("mismatchLabelKeys", ())):
        yield FieldError("mismatchLabelKeys", "may not repeat a key of matchLabelKeys")


def _spread_constraint(constraint: Part) -> Errors:
    yield from _label_keys(constraint)
    if constraint.get("whenUnsatisfiable") == "ScheduleAnyway":
        yield from forbidden(constraint, "with ScheduleAnyway", "minDomains")


def _dns_config(config: Part) -> Errors:
    for field, limit in (("nameservers", 3), ("searches", 32)):
        if len(config.get(field, ())) > limit:
            yield FieldError(field, f"may have at most {limit} entries")


POD_RULES: Mapping[str, Rule] = {
    "core.AppArmorProfile": _security_profile,
    "core.Container": _container,
    "core.DownwardAPIVolumeFile": lambda file: exactly_one(file, "fieldRef", "resourceFieldRef"),
    "core.EnvFromSource": lambda source: exactly_one(source, "configMapRef", "secretRef"),
    "core.EnvVar": _variable,
    "core.EnvVarSource": _variable_source,
    "core.LifecycleHandler": lambda hook: exactly_one(hook, "exec", "httpGet", "tcpSocket", "sleep"),
    "core.NodeSelector": _node_selector,
    "core.NodeSelectorRequirement": _requirement,
    "core.NodeSelectorTerm": _node_selector_term,
    "core.Pod": lambda pod: references(pod.get("spec", EMPTY), "spec"),
    "core.PodAffinityTerm": _label_keys,
    "core.PodDNSConfig": _dns_config,
    "core.PodSecurityContext": lambda context: unique(context, "sysctls", "name"),
    "core.PodSpec": _pod_spec,
    "core.PodTemplateSpec": _template,
    "core.Probe": lambda probe: exactly_one(probe, "exec", "httpGet", "tcpSocket", "grpc"),
    "core.ResourceFieldSelector": _resource_field,
    "core.ResourceRequirements": _resources,
    "core.ScopedResourceSelectorRequirement": _requirement,
    "core.SeccompProfile": _security_profile,
    "core.SecurityContext": _security_context,
    "core.Toleration": _toleration,
    "core.TopologySpreadConstraint": _spread_constraint,
    "core.Volume": _at_most_one_source,
    "core.VolumeProjection": _at_most_one_source,
    "meta.LabelSelectorRequirement": _requirement,
}
