"""Temporary changes to the lab. Each is a context manager that reverts its change on exit."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import lru_cache
from typing import Any

from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab.lab import Lab

Object = dict[str, Any]
Mutation = Callable[[Lab, Rest], AbstractContextManager[None]]

PLURALS = {
    "APIService": "/apis/apiregistration.k8s.io/v1/apiservices",
    "ClusterRoleBinding": "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
    "ConfigMap": "/api/v1/namespaces/{}/configmaps",
    "Deployment": "/apis/apps/v1/namespaces/{}/deployments",
    "EndpointSlice": "/apis/discovery.k8s.io/v1/namespaces/{}/endpointslices",
    "HorizontalPodAutoscaler": "/apis/autoscaling/v2/namespaces/{}/horizontalpodautoscalers",
    "Ingress": "/apis/networking.k8s.io/v1/namespaces/{}/ingresses",
    "Job": "/apis/batch/v1/namespaces/{}/jobs",
    "Lease": "/apis/coordination.k8s.io/v1/namespaces/{}/leases",
    "LimitRange": "/api/v1/namespaces/{}/limitranges",
    "Namespace": "/api/v1/namespaces",
    "NetworkPolicy": "/apis/networking.k8s.io/v1/namespaces/{}/networkpolicies",
    "PersistentVolume": "/api/v1/persistentvolumes",
    "Pod": "/api/v1/namespaces/{}/pods",
    "PodDisruptionBudget": "/apis/policy/v1/namespaces/{}/poddisruptionbudgets",
    "ResourceQuota": "/api/v1/namespaces/{}/resourcequotas",
    "Secret": "/api/v1/namespaces/{}/secrets",
    "Service": "/api/v1/namespaces/{}/services",
    "ServiceAccount": "/api/v1/namespaces/{}/serviceaccounts",
    "DestinationRule": "/apis/networking.istio.io/v1/namespaces/{}/destinationrules",
    "ValidatingWebhookConfiguration": "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
}
MERGE = "application/merge-patch+json"
MANIFESTS, BACKUP_DIR = "/etc/kubernetes/manifests", "/etc/kubernetes/evenkeel-away"
GONE_S = 90.0  # a namespace goes only when everything in it has
IMAGE = "${agnhost}"
"""A placeholder for the agnhost image, which every lab node has."""
IMMEDIATE_DELETION = "?gracePeriodSeconds=0&propagationPolicy=Background"


def collection(each: Object) -> str:
    return PLURALS[each["kind"]].format(each["metadata"].get("namespace", ""))


@lru_cache(maxsize=1)
def image(rest: Rest) -> str:
    web = rest.get("/apis/apps/v1/namespaces/reference/deployments/web", dict)
    return str(web["spec"]["template"]["spec"]["containers"][0]["image"])


def filled(rest: Rest, each: Object) -> Object:
    """Return the object with the lab's image in place of `IMAGE`."""
    return dict(json.loads(json.dumps(each).replace(IMAGE, image(rest))))


def create(rest: Rest, each: Object) -> None:
    """Create an object, waiting for an earlier one of the same name to be deleted."""
    deadline = time.monotonic() + GONE_S
    while True:
        try:
            rest.post(collection(each), filled(rest, each))
            return
        except RestError as error:
            if error.status != 409 or time.monotonic() > deadline:
                raise
            time.sleep(0.5)


def delete(rest: Rest, each: Object, *, wait: bool = True) -> None:
    """Delete an object, if it is there, and wait until it is gone."""
    path = f"{collection(each)}/{each['metadata']['name']}"
    deadline = time.monotonic() + GONE_S
    try:
        rest.request("DELETE", path + IMMEDIATE_DELETION)
        while wait and time.monotonic() < deadline:
            rest.get(path, dict)
            time.sleep(0.1)
    except RestError as error:
        if error.status != 404:
            raise


def created(*objects: Object) -> Mutation:
    """Return a mutation that creates the objects."""

    @contextmanager
    def mutation(_: Lab, rest: Rest) -> Iterator[None]:
        try:
            for obj in objects:
                create(rest, obj)
            yield
        finally:
            for obj in reversed(objects):
                delete(rest, obj)

    return mutation


def patched(path: str, patch: Object) -> Mutation:
    """Return a mutation that applies a JSON merge patch."""

    @contextmanager
    def mutation(_: Lab, rest: Rest) -> Iterator[None]:
        back = _inverse_patch(rest.get(path, dict), patch)
        try:
            rest.merge(path, filled(rest, patch))
            yield
        finally:
            rest.merge(path, back)

    return mutation


def _inverse_patch(original: Any, patch: Object) -> Object:
    """The merge patch that undoes another: null for what was not there."""
    original = original if isinstance(original, dict) else {}
    return {
        key: _inverse_patch(original.get(key), value)
        if isinstance(value, dict) and isinstance(original.get(key), dict)
        else original.get(key)
        for key, value in patch.items()
    }


def rewritten(path: str, *words: tuple[str, str]) -> Mutation:
    """Return a mutation that replaces text in an object's JSON, since a merge patch can't change part of a list."""

    @contextmanager
    def mutation(_: Lab, rest: Rest) -> Iterator[None]:
        original = rest.get(path, dict)
        kept = {key: original[key] for key in ("spec", "data", "rules") if key in original}
        text = json.dumps(kept)
        for old, new in words:
            assert old in text, f"{path} has no {old}"
            text = text.replace(old, new)
        try:
            rest.merge(path, json.loads(text))
            yield
        finally:
            rest.merge(path, kept)

    return mutation


def removed(path: str) -> Mutation:
    """Return a mutation that deletes an object and recreates it afterwards."""

    @contextmanager
    def mutation(_: Lab, rest: Rest) -> Iterator[None]:
        original = rest.get(path, dict)
        for key in ("uid", "resourceVersion", "creationTimestamp"):
            original["metadata"].pop(key)
        rest.request("DELETE", path)
        try:
            yield
        finally:
            rest.post(path.rpartition("/")[0], original)

    return mutation


def deleted(each: Object) -> Mutation:
    """Return a mutation that leaves an object stuck in deletion because of its finalizer."""

    @contextmanager
    def mutation(_: Lab, rest: Rest) -> Iterator[None]:
        try:
            create(rest, each)
            delete(rest, each, wait=False)
            yield
        finally:
            path = f"{collection(each)}/{each['metadata']['name']}"
            rest.merge(path, {"metadata": {"finalizers": None}})

    return mutation


def without(component: str, *nodes: str) -> Mutation:
    """Return a mutation that stops a static pod on the nodes by moving its manifest away."""

    @contextmanager
    def mutation(lab: Lab, _: Rest) -> Iterator[None]:
        try:
            for node in nodes:
                _exec_checked(lab, node, "mkdir", "-p", BACKUP_DIR)
                _exec_checked(lab, node, "mv", f"{MANIFESTS}/{component}.yaml", f"{BACKUP_DIR}/{component}.yaml")
            yield
        finally:
            for node in nodes:
                lab.exec(node, ["mv", "-n", f"{BACKUP_DIR}/{component}.yaml", f"{MANIFESTS}/{component}.yaml"])

    return mutation


def _exec_checked(lab: Lab, node: str, *argv: str) -> None:
    done = lab.exec(node, argv)
    assert done.returncode == 0, f"{node}: {' '.join(argv)}: {done.stderr}"


def stopped(service: str, node: str) -> Mutation:
    """Return a mutation that stops a node service, such as the kubelet or containerd."""

    @contextmanager
    def mutation(lab: Lab, _: Rest) -> Iterator[None]:
        try:
            lab.stop_service(node, service)
            yield
        finally:
            lab.start_service(node, service)

    return mutation


def combined(*mutations: Mutation) -> Mutation:
    """Return a mutation that applies the mutations in order and reverts them in reverse order."""

    @contextmanager
    def mutation(lab: Lab, rest: Rest) -> Iterator[None]:
        with ExitStack() as stack:
            for part in mutations:
                stack.enter_context(part(lab, rest))
            yield

    return mutation
