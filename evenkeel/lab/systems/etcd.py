"""An etcd cluster that serves as a service registry.

It is separate from the etcd of Kubernetes, and is queried with JSON over HTTP.
"""

from __future__ import annotations

import json
from base64 import b64encode
from collections.abc import Mapping
from typing import Any

from evenkeel.artifacts import products
from evenkeel.kube.clusters import versions
from evenkeel.kube.clusters.systems import LeaderProbe, SystemAccess
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import LeaderElectedSystem

_INITIAL_KEY = "traefik/http/services/none/loadBalancer/passHostHeader"


def _request(access: SystemAccess, method: str, request: Mapping[str, str] = {}) -> dict[str, Any]:
    """Send a request to the etcd JSON API through the Service, and return the response."""
    return dict(json.loads(access.http(SYSTEM.node_port, f"v3/{method}", "POST", json.dumps(request).encode())))


def _key_value(key: str, value: str) -> dict[str, str]:
    return {"key": b64encode(key.encode()).decode(), "value": b64encode(value.encode()).decode()}


def _write_initial_key(access: SystemAccess) -> None:
    """Write a first key: Traefik cannot watch an empty registry, and would back off between retries."""
    _request(access, "kv/put", _key_value(_INITIAL_KEY, "true"))


def leader(access: SystemAccess) -> str:
    """Return the leader's pod name, or an empty string if the responding member knows no leader."""
    leader_id = _request(access, "maintenance/status").get("leader", "0")
    return next(
        (member["name"] for member in _request(access, "cluster/member/list")["members"] if member["ID"] == leader_id),
        "",
    )


def probe(access: SystemAccess) -> LeaderProbe:
    """Return a probe that writes a key, which etcd acknowledges only once a majority has it."""
    url = f"http://{access.address(SYSTEM.node_port)}/v3/kv/put"
    body = json.dumps(_key_value("evenkeel/probe", "1"))
    return LeaderProbe(url, method="POST", body=body, expect='"revision"')


SYSTEM = LeaderElectedSystem(
    name="etcd",
    title="etcd ×3 for services",
    purpose="registry",
    images=(program.from_go(f"quay.io/coreos/etcd:{versions.ETCD}", products.ETCD, "etcd"),),
    node_port=30117,
    url="etcd://{address}",
    write_check_suffix="",
    leader=leader,
    probe=probe,
    post_deploy=_write_initial_key,
)
