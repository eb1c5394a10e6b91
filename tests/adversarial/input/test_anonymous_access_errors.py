"""An error or an HTML page in response to an anonymous request is not data exposure. Only cluster data is."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.collectors import COLLECTORS
from evenkeel.kube.client import connect
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.snapshot import live
from tests.adversarial.input import hostile_server as hostile

SECRETS = "/api/v1/secrets"


def refuse(handler: BaseHTTPRequestHandler, *, status: int) -> None:
    handler.send_error(status)


@pytest.mark.parametrize(
    ("respond", "expected"),
    [
        (partial(refuse, status=403), "pass"),
        (partial(refuse, status=500), "unknown"),
        (partial(refuse, status=429), "unknown"),
        (hostile.garbage, "unknown"),
        (partial(hostile.send_json, content={"kind": "SecretList", "items": []}), "fail"),
    ],
    ids=["refused", "error", "busy", "welcome page", "secrets"],
)
def test_only_cluster_data_in_an_anonymous_response_is_exposure(
    respond: Callable[[BaseHTTPRequestHandler], None], expected: str, tmp_path: Path
) -> None:
    refused = dict.fromkeys(("namespaces", "nodes", "deployments", "metrics"), partial(refuse, status=401))
    with hostile.serving(tmp_path, {SECRETS: respond, **refused}) as kubeconfig:
        snapshot = live.read(connect(KubeconfigCluster.open(kubeconfig, None)), {}, collectors=COLLECTORS)
        assert (
            verdict.evaluate_control(catalogue.all_controls()["SYS-28"], snapshot, {"snapshot": snapshot}).verdict
            == expected
        )
