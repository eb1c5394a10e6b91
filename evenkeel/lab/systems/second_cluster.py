"""A second cluster as a target for Argo CD. It has an API server but no nodes, so it runs no pods."""

from __future__ import annotations

import json

from evenkeel.kube.clusters.systems import NAMESPACE, SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.systems import argocd, redis
from evenkeel.lab.systems.system import Component

NAME = "second-cluster"
_SERVER = f"https://{NAME}.{NAMESPACE}"


def register_cluster(access: SystemAccess) -> None:
    """Register the cluster with Argo CD, by creating or updating a Secret with its cluster label."""
    credentials = {"bearerToken": access.secret(NAME, "token"), "tlsClientConfig": {"insecure": True}}
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": NAME, "labels": {"argocd.argoproj.io/secret-type": "cluster"}},
        "stringData": {"name": NAME, "server": _SERVER, "config": json.dumps(credentials)},
    }
    path = f"/api/v1/namespaces/{argocd.NAMESPACE}/secrets"
    try:
        access.rest.post(path, secret)
    except RestError as error:
        if error.status != 409:
            raise
        access.rest.merge(f"{path}/{NAME}", secret)


SYSTEM = Component(
    name=NAME,
    title="second cluster for Argo CD, without nodes",
    purpose="delivery",
    images=(redis.IMAGE,),  # its shell writes the file of tokens
    depends_on=("etcd", "argocd"),
    secrets=("token",),
    cleanup_arguments=("secret", NAME, f"--namespace={argocd.NAMESPACE}"),
    post_deploy=register_cluster,
)
