"""API requests for evidence collectors, which turn every failure into `Unreadable`."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec
from urllib3.exceptions import HTTPError

from evenkeel.kube import raw
from evenkeel.kube.client import Client
from evenkeel.kube.objects.base import ObjectList
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.control_plane import NAMESPACE, component_of


def get(client: Client, path: str, *, timeout_s: tuple[float, float] = raw.TIMEOUT_S) -> bytes | None:
    """Return the response body, or None if the object does not exist.

    Raises:
        Unreadable: The request failed.
    """
    try:
        response = raw.get(client, path, timeout_s=timeout_s)
    except HTTPError as error:
        raise Unreadable(f"{path}: {error}") from error
    if response.status not in (200, 404):
        raise Unreadable(f"{path}: {raw.error_message(response)}")
    return response.body if response.status == 200 else None


def items[T](client: Client, path: str, kind: type[T], query: Mapping[str, str | int] | None = None) -> list[T]:
    """Return the objects of all pages of a LIST request.

    Raises:
        Unreadable: A request failed.
    """
    objects: list[T] = []
    try:
        for response in raw.list_pages(client, path, query):
            if response.status != 200:
                raise Unreadable(f"{path}: {raw.error_message(response)}")
            page: ObjectList[T] = msgspec.json.decode(response.body, type=ObjectList[kind])  # type: ignore[valid-type]
            objects += page.items
    except HTTPError as error:
        raise Unreadable(f"{path}: {error}") from error
    return objects


def ready_component_pods(client: Client, component: str) -> list[Pod]:
    """Return the Ready pods of a control-plane component.

    Raises:
        Unreadable: The pods can't be listed, or none is Ready.
    """
    system_pods = items(client, f"/api/v1/namespaces/{NAMESPACE}/pods", Pod)
    pods = [pod for pod in system_pods if component_of(pod) == component]
    ready_pods = [pod for pod in pods if pod.ready]
    if not pods:
        reason = "it runs elsewhere or is managed by the provider, and can't be queried"
        raise Unreadable(f"no {component} pod in {NAMESPACE}: {reason}")
    if not ready_pods:
        raise Unreadable(
            f"none of {len(pods)} {component} pods is Ready, so it can't be queried; check them in {NAMESPACE}"
        )
    for pod in ready_pods:
        pod.metadata.namespace = pod.metadata.namespace or NAMESPACE
    return ready_pods
