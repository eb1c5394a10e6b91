"""What makes a situation, and unmakes it: each deed is a context manager over the lab."""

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
Deed = Callable[[Lab, Rest], AbstractContextManager[None]]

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
MANIFESTS, AWAY = "/etc/kubernetes/manifests", "/etc/kubernetes/evenkeel-away"
GONE_S = 90.0  # a namespace goes only when everything in it has
IMAGE = "${agnhost}"
"""Stands for the one image with programs that every node of the lab has."""
AT_ONCE = "?gracePeriodSeconds=0&propagationPolicy=Background"


def collection(each: Object) -> str:
    return PLURALS[each["kind"]].format(each["metadata"].get("namespace", ""))


@lru_cache(maxsize=1)
def image(rest: Rest) -> str:
    web = rest.get("/apis/apps/v1/namespaces/reference/deployments/web", dict)
    return str(web["spec"]["template"]["spec"]["containers"][0]["image"])


def filled(rest: Rest, each: Object) -> Object:
    """With the lab's image in place of `IMAGE`."""
    return dict(json.loads(json.dumps(each).replace(IMAGE, image(rest))))


def create(rest: Rest, each: Object) -> None:
    """Make an object; one of an earlier test that is still going is waited for."""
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
        rest.request("DELETE", path + AT_ONCE)
        while wait and time.monotonic() < deadline:
            rest.get(path, dict)
            time.sleep(0.1)
    except RestError as error:
        if error.status != 404:
            raise


def made(*objects: Object) -> Deed:
    """Objects that are there for a while."""

    @contextmanager
    def deed(_: Lab, rest: Rest) -> Iterator[None]:
        try:
            for each in objects:
                create(rest, each)
            yield
        finally:
            for each in reversed(objects):
                delete(rest, each)

    return deed


def patched(path: str, patch: Object) -> Deed:
    """An object changed for a while (JSON merge patch); afterwards every field is what it was."""

    @contextmanager
    def deed(_: Lab, rest: Rest) -> Iterator[None]:
        back = _back(rest.get(path, dict), patch)
        try:
            rest.merge(path, filled(rest, patch))
            yield
        finally:
            rest.merge(path, back)

    return deed


def _back(found: Any, patch: Object) -> Object:
    """The merge patch that undoes another: null for what was not there."""
    found = found if isinstance(found, dict) else {}
    return {
        key: _back(found.get(key), value)
        if isinstance(value, dict) and isinstance(found.get(key), dict)
        else found.get(key)
        for key, value in patch.items()
    }


def rewritten(path: str, *words: tuple[str, str]) -> Deed:
    """An object for a while with other words in its JSON: lists can't be patched in part."""

    @contextmanager
    def deed(_: Lab, rest: Rest) -> Iterator[None]:
        found = rest.get(path, dict)
        kept = {key: found[key] for key in ("spec", "data", "rules") if key in found}
        text = json.dumps(kept)
        for old, new in words:
            assert old in text, f"{path} has no {old}"
            text = text.replace(old, new)
        try:
            rest.merge(path, json.loads(text))
            yield
        finally:
            rest.merge(path, kept)

    return deed


def removed(path: str) -> Deed:
    """An object that is not there for a while."""

    @contextmanager
    def deed(_: Lab, rest: Rest) -> Iterator[None]:
        found = rest.get(path, dict)
        for key in ("uid", "resourceVersion", "creationTimestamp"):
            found["metadata"].pop(key)
        rest.request("DELETE", path)
        try:
            yield
        finally:
            rest.post(path.rpartition("/")[0], found)

    return deed


def deleted(each: Object) -> Deed:
    """An object whose deletion is asked for and held up by a finalizer, until we take that away."""

    @contextmanager
    def deed(_: Lab, rest: Rest) -> Iterator[None]:
        try:
            create(rest, each)
            delete(rest, each, wait=False)
            yield
        finally:
            path = f"{collection(each)}/{each['metadata']['name']}"
            rest.merge(path, {"metadata": {"finalizers": None}})

    return deed


def without(component: str, *nodes: str) -> Deed:
    """A static pod's manifest taken away from nodes: their kubelets stop the component, and start it again after."""

    @contextmanager
    def deed(lab: Lab, _: Rest) -> Iterator[None]:
        try:
            for node in nodes:
                _done(lab, node, "mkdir", "-p", AWAY)
                _done(lab, node, "mv", f"{MANIFESTS}/{component}.yaml", f"{AWAY}/{component}.yaml")
            yield
        finally:
            for node in nodes:
                lab.exec(node, ["mv", "-n", f"{AWAY}/{component}.yaml", f"{MANIFESTS}/{component}.yaml"])

    return deed


def _done(lab: Lab, node: str, *argv: str) -> None:
    done = lab.exec(node, argv)
    assert done.returncode == 0, f"{node}: {' '.join(argv)}: {done.stderr}"


def stopped(service: str, node: str) -> Deed:
    """A service of a node (kubelet, containerd) stopped for a while."""

    @contextmanager
    def deed(lab: Lab, _: Rest) -> Iterator[None]:
        try:
            lab.stop_service(node, service)
            yield
        finally:
            lab.start_service(node, service)

    return deed


def both(*deeds: Deed) -> Deed:
    """One deed after the other, undone in the other direction."""

    @contextmanager
    def deed(lab: Lab, rest: Rest) -> Iterator[None]:
        with ExitStack() as stack:
            for each in deeds:
                stack.enter_context(each(lab, rest))
            yield

    return deed
