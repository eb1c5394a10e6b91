"""Turns the objects of a snapshot into manifests with only the fields that placement and the controllers depend on.

Only fields that are explicitly listed are copied. The copy therefore gets no environment variable, argument, image,
probe, node address or volume source, and no annotation except Karpenter's do-not-disrupt. This keeps credentials out of
the copy, as well as addresses that it could connect to.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from evenkeel.audit.rehearsal.api import Manifest
from evenkeel.audit.rehearsal.kubelets import MODE_ANNOTATION, POWERED_OFF_LABEL, Mode
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Container, Pod, PodSpec, PodTemplate
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim
from evenkeel.model.simulation.upgrades.providers.karpenter import DO_NOT_DISRUPT, opts_out

_POD_FIELDS = (
    *("nodeName", "nodeSelector", "affinity", "tolerations", "priorityClassName", "overhead", "resources"),
    *("hostNetwork", "restartPolicy", "terminationGracePeriodSeconds"),
)
_SPREAD_DEFAULTS = {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}  # required, but omitted by the model
_MIRROR_ANNOTATION = "kubernetes.io/config.mirror"
_DEFAULT_STORAGE = {"storage": "1Gi"}
_DEFAULT_ACCESS_MODES = ["ReadWriteOnce"]


def fields(model: msgspec.Struct, *names: str) -> Manifest:
    """Return the fields of a model that have these API names and are not at their default."""
    data = msgspec.to_builtins(model)
    return {name: data[name] for name in names if name in data}


def base(obj: Object, **content: Any) -> Manifest:
    """Return a manifest with the object's kind, name, namespace and labels, and with `content`."""
    metadata: Manifest = {"name": obj.name, "namespace": obj.namespace, "labels": dict(obj.labels)}
    metadata["annotations"] = _annotations(obj.annotations)
    return {"kind": type(obj).__name__, "metadata": metadata, **content}


def _annotations(source: Mapping[str, str] | None) -> dict[str, str]:
    return {DO_NOT_DISRUPT: "true"} if opts_out(source) else {}


def node(source: Node) -> Manifest:
    """Return the manifest of a node, without its addresses. A node that is not Ready is labelled as powered off."""
    conditions = [{"type": condition.type, "status": condition.status} for condition in source.status.conditions or ()]
    status = fields(source.status, "capacity", "allocatable") | {"conditions": conditions}
    manifest = base(source, spec=fields(source.spec, "unschedulable", "taints"), status=status)
    if not source.ready:
        manifest["metadata"]["labels"][POWERED_OFF_LABEL] = "true"
    return manifest


def service(source: Service) -> Manifest:
    """Return a headless Service with the same selector, which the scheduler's default spreading also reads."""
    return base(source, spec={"clusterIP": "None", "selector": source.spec.selector})


def claim_spec(source: PersistentVolumeClaim) -> Manifest:
    """Return the spec of a claim or a claim template."""
    return fields(source.spec, "volumeName", "storageClassName") | {
        "accessModes": source.spec.access_modes or _DEFAULT_ACCESS_MODES,
        "resources": {"requests": source.spec.resources.requests or _DEFAULT_STORAGE},
    }


def claim(source: PersistentVolumeClaim) -> Manifest:
    """Return a claim that the scheduler takes as bound if the source is."""
    manifest = base(source, spec=claim_spec(source))
    if source.spec.volume_name:
        manifest["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}
    return manifest


def volume(source: PersistentVolume, bound_claim: Manifest) -> Manifest:
    """Return a volume with the source's topology and a placeholder driver. `bound_claim` is its claim in the copy."""
    spec = fields(source.spec, "nodeAffinity", "storageClassName") | {
        "accessModes": source.spec.access_modes or bound_claim["spec"]["accessModes"],
        "capacity": bound_claim["spec"]["resources"]["requests"],
        "claimRef": {name: bound_claim["metadata"][name] for name in ("namespace", "name", "uid")},
        "csi": {"driver": "rehearsal.evenkeel.dev", "volumeHandle": source.name},
    }
    return base(source, spec=spec)


def pod(source: Pod) -> Manifest:
    """Return a pod on the same node, which KWOK makes Ready only if the source is Ready."""
    spec = _pod_spec(source.spec)
    _drop_merged_label_keys(spec)
    manifest = base(source, spec=spec)
    annotations: dict[str, str] = manifest["metadata"]["annotations"]
    if source.spec.node_name and not source.ready:
        annotations[MODE_ANNOTATION] = Mode.PENDING if source.status.phase == "Pending" else Mode.UNREADY
    if source.static:
        annotations[_MIRROR_ANNOTATION] = "true"
    if not source.spec.node_name:
        spec |= fields(source.spec, "schedulingGates")
    return manifest


def template(source: PodTemplate, sample: Pod | None) -> Manifest:
    """Return a pod template, with what admission has added to `sample`, one of its pods.

    No webhook runs in the copy. Without this, a replacement would lack its injected sidecars and fit where it does not.
    """
    spec = _pod_spec(source.spec)
    labels = dict(source.metadata.labels or {})
    if sample is not None:
        admitted = _pod_spec(sample.spec)
        for field in ("containers", "initContainers"):
            names = {container["name"] for container in (*spec["containers"], *spec["initContainers"])}
            spec[field] += [container for container in admitted[field] if container["name"] not in names]
        if sample.spec.runtime_class_name:
            spec |= fields(sample.spec, "overhead", "nodeSelector", "tolerations")
    return {"metadata": {"labels": labels, "annotations": _annotations(source.metadata.annotations)}, "spec": spec}


def _pod_spec(source: PodSpec) -> Manifest:
    spec = fields(source, *_POD_FIELDS)
    spec["containers"] = [_container(container) for container in source.containers or ()]
    spec["initContainers"] = [_container(container) for container in source.init_containers or ()]
    spec["topologySpreadConstraints"] = [
        _SPREAD_DEFAULTS | msgspec.to_builtins(constraint) for constraint in source.topology_spread_constraints or ()
    ]
    spec["volumes"] = [
        fields(pod_volume, "name", "persistentVolumeClaim")
        for pod_volume in source.volumes or ()
        if pod_volume.persistent_volume_claim is not None
    ]
    return spec


def _container(source: Container) -> Manifest:
    return fields(source, "name", "ports", "resources", "restartPolicy") | {"image": "none"}


def _drop_merged_label_keys(value: Any) -> None:
    """Remove the `matchLabelKeys` that the source's API server has merged into their selector.

    The local API server would merge them again, and then refuse the duplicates.
    """
    if isinstance(value, dict):
        expressions = (value.get("labelSelector") or {}).get("matchExpressions", ()) if "topologyKey" in value else ()
        merged = {expression["key"] for expression in expressions}
        for field in ("matchLabelKeys", "mismatchLabelKeys"):
            if merged and field in value:
                value[field] = [key for key in value[field] if key not in merged]
    for child in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        _drop_merged_label_keys(child)
