"""A second cluster for Argo CD to deliver to. It has an API, but no nodes: it keeps objects, and runs no pods."""

from __future__ import annotations

import json

from evenkeel.kube.rest import RestError
from evenkeel.lab.systems import argocd, redis
from evenkeel.lab.systems.system import NAMESPACE, Addition, Place

NAME = "second-cluster"
_SERVER = f"https://{NAME}.{NAMESPACE}"


def made_known(place: Place) -> None:
    """Argo CD takes each Secret with this label for a cluster."""
    access = {"bearerToken": place.secret(NAME, "token"), "tlsClientConfig": {"insecure": True}}
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": NAME, "labels": {"argocd.argoproj.io/secret-type": "cluster"}},
        "stringData": {"name": NAME, "server": _SERVER, "config": json.dumps(access)},
    }
    path = f"/api/v1/namespaces/{argocd.NAMESPACE}/secrets"
    try:
        place.rest.post(path, secret)
    except RestError as error:
        if error.status != 409:
            raise
        place.rest.merge(f"{path}/{NAME}", secret)


SYSTEM = Addition(
    name=NAME,
    title="second cluster for Argo CD, without nodes",
    purpose="delivery",
    images=(redis.IMAGE,),  # its shell writes the file of tokens
    needs=("etcd", "argocd"),
    secrets=("token",),
    leaves=("secret", NAME, f"--namespace={argocd.NAMESPACE}"),
    once_ready=made_known,
)
