"""etcd as a registry for services, apart from the cluster's own one. It speaks JSON over HTTP."""

from __future__ import annotations

import json
from base64 import b64encode
from collections.abc import Mapping
from typing import Any

from evenkeel.lab.artifacts import products, versions
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import Led, Place, probed
from evenkeel.prober.config import Target

_FIRST = "traefik/http/services/none/loadBalancer/passHostHeader"


def _asked(place: Place, method: str, question: Mapping[str, str] = {}) -> dict[str, Any]:
    """What the member says that the Service leads to."""
    return dict(json.loads(place.http(SYSTEM.node_port, f"v3/{method}", "POST", json.dumps(question).encode())))


def _pair(key: str, value: str) -> dict[str, str]:
    return {"key": b64encode(key.encode()).decode(), "value": b64encode(value.encode()).decode()}


def _begin(place: Place) -> None:
    """Traefik can't watch an empty registry, and would look less and less often whether it still is."""
    _asked(place, "kv/put", _pair(_FIRST, "true"))


def leader(place: Place) -> str:
    """A member that hears of no leader says so."""
    leads = _asked(place, "maintenance/status").get("leader", "0")
    return next((one["name"] for one in _asked(place, "cluster/member/list")["members"] if one["ID"] == leads), "")


def probe(place: Place) -> Target:
    """A write is answered when a majority has it."""
    url, body = f"http://{place.address(SYSTEM.node_port)}/v3/kv/put", json.dumps(_pair("evenkeel/probe", "1"))
    return probed("etcd", url, method="POST", body=body, expect='"revision"')


SYSTEM = Led(
    name="etcd",
    title="etcd ×3 for services",
    purpose="registry",
    images=(program.of_go(f"quay.io/coreos/etcd:{versions.ETCD}", products.ETCD, "etcd"),),
    node_port=30117,
    url="etcd://{address}",
    keeps="",
    leader=leader,
    probe=probe,
    once_ready=_begin,
)
