"""Which API version a kind is read from, and where manually written Endpoints are read from."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.kube import raw
from evenkeel.kube.client import Client, Response
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.istio import PeerAuthentication, VirtualService
from evenkeel.kube.objects.networking import Endpoints
from evenkeel.kube.snapshot import live

VERSIONS = {"security.istio.io": ["v1", "v1beta1"], "networking.istio.io": ["v1beta1", "v1alpha3"]}


@pytest.fixture
def requested_paths(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return the list of requested paths. PeerAuthentication is served only as v1beta1, although its group has v1."""
    paths: list[str] = []

    def get(client: Client, path: str, *_: Any, **__: Any) -> Response:
        paths.append(path)
        served = path.startswith(("/apis/security.istio.io/v1beta1/", "/apis/networking.istio.io/v1beta1/"))
        body = b'{"items": [{"metadata": {"name": "default", "namespace": "shop"}, "spec": {}}]}'
        return Response(200 if served else 404, body if served else b"{}")

    monkeypatch.setattr(raw, "get", get)
    return paths


def test_a_kind_missing_from_the_newest_group_version_is_read_from_an_older_one(requested_paths: list[str]) -> None:
    listing = live.list_kind(
        Client({"server": "http://localhost"}, {}), by_model(PeerAuthentication), VERSIONS, live.ReadLimiter()
    )
    assert [obj.name for obj in listing.objects] == ["default"]
    assert requested_paths == [f"/apis/security.istio.io/{v}/peerauthentications" for v in ("v1", "v1beta1")]


def test_versions_that_the_group_does_not_serve_are_not_requested(requested_paths: list[str]) -> None:
    listing = live.list_kind(
        Client({"server": "http://localhost"}, {}), by_model(VirtualService), VERSIONS, live.ReadLimiter()
    )
    assert len(listing.objects) == 1
    assert requested_paths == ["/apis/networking.istio.io/v1beta1/virtualservices"]


def test_endpoints_are_read_from_manifests_only(requested_paths: list[str]) -> None:
    live.read(Client({"server": "http://localhost"}, {}), {})
    assert by_model(Endpoints).manifests_only
    assert not any(path.endswith("/endpoints") for path in requested_paths)
