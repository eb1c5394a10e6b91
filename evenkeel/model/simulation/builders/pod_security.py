"""Checks whether Pod Security admission would reject the replacement of a running pod.

That can happen if the pod was created before its namespace got a Pod Security label.

SELinux options, AppArmor profiles, sysctls, `procMount` and rare volume types are not checked.

Source: Kubernetes documentation, "Pod Security Standards" and "Pod Security Admission".
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from math import inf

from evenkeel.kube.objects.pod import Capabilities, PodSpec, SecurityContext

ENFORCE_LABEL = "pod-security.kubernetes.io/enforce"
BASELINE_CAPABILITIES = frozenset(
    {
        *("AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE"),
        *("SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"),
    }
)
SECCOMP_SINCE_MINOR = 19
DROP_ALL_SINCE_MINOR = 22
ROOT_USER_SINCE_MINOR = 23
_UNSET = SecurityContext()


def rejection(spec: PodSpec, namespace_labels: Mapping[str, str]) -> str:
    """Return why a namespace with these labels rejects such a pod, or an empty string."""
    level = namespace_labels.get(ENFORCE_LABEL, "privileged")
    if level == "privileged":
        return ""
    violation = next(_baseline_violations(spec), "")
    if not violation and level != "baseline":
        version = re.fullmatch(r"v1\.(\d{1,3})", namespace_labels.get(f"{ENFORCE_LABEL}-version", ""))
        violation = next(_restricted_violations(spec, int(version[1]) if version else inf), "")
    return violation and f"its namespace enforces the Pod Security level {level}, but {violation}"


def _baseline_violations(spec: PodSpec) -> Iterator[str]:
    if spec.host_network or spec.host_pid or spec.host_ipc:
        yield "the pod shares a namespace of the host"
    yield from (f"volume {volume.name} is a hostPath" for volume in spec.volumes or () if volume.host_path)
    for _, container in spec.all_containers:
        context = container.security_context or _UNSET
        if context.privileged:
            yield f"container {container.name} is privileged"
        if any(port.host_port for port in container.ports or ()):
            yield f"container {container.name} has a hostPort"
        for capability in sorted(_added_capabilities(context) - BASELINE_CAPABILITIES):
            yield f"container {container.name} adds the capability {capability}"
        if _seccomp_type(context, spec) == "Unconfined":
            yield f"container {container.name} has the seccompProfile Unconfined"


def _restricted_violations(spec: PodSpec, minor_version: float) -> Iterator[str]:
    pod_context = spec.security_context or _UNSET
    yield from (f"volume {volume.name} is an NFS export" for volume in spec.volumes or () if volume.nfs)
    for _, container in spec.all_containers:
        context = container.security_context or _UNSET
        non_root = pod_context.run_as_non_root if context.run_as_non_root is None else context.run_as_non_root
        root_user = 0 in (context.run_as_user, pod_context.run_as_user) and minor_version >= ROOT_USER_SINCE_MINOR
        if (root_user or not non_root) and spec.host_users is not False:
            yield f"container {container.name} may run as root"
        if spec.os is not None and spec.os.name == "windows":
            continue
        if context.allow_privilege_escalation is not False:
            yield f"container {container.name} does not set allowPrivilegeEscalation to false"
        dropped = (context.capabilities or Capabilities()).drop or ()
        keeps_capabilities = "ALL" not in dropped or _added_capabilities(context) - {"NET_BIND_SERVICE"}
        if keeps_capabilities and minor_version >= DROP_ALL_SINCE_MINOR:
            yield f"container {container.name} does not drop all capabilities"
        if not _seccomp_type(context, spec) and minor_version >= SECCOMP_SINCE_MINOR:
            yield f"container {container.name} has no seccompProfile"


def _added_capabilities(context: SecurityContext) -> set[str]:
    return set((context.capabilities or Capabilities()).add or ())


def _seccomp_type(context: SecurityContext, spec: PodSpec) -> str:
    profile = context.seccomp_profile or (spec.security_context or _UNSET).seccomp_profile
    return profile.type if profile is not None else ""
