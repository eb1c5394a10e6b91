"""A real rollout that fails one request fails its experiment, although the outage is within every limit."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.chaos.experiment import runner
from evenkeel.model.impact.outage_limit import LOSSLESS_ROLLOUT
from tests.chaos.clients.prober.servers import http_server, response
from tests.chaos.faults import test_rollouts_of_sets as rollouts

pytestmark = pytest.mark.integration

server, deploy = rollouts.server, rollouts.deploy


def test_one_failed_request_fails_the_rollout_of_a_replicated_service(server, deploy, tmp_path, monkeypatch):
    policy = tmp_path / "evenkeel.yaml"
    policy.write_text("inside: []")
    statuses = []
    inject = rollouts.catalogue.fault("F-26").__class__.inject

    def fail_once_and_inject(*arguments):
        statuses.append(503)
        inject(*arguments)

    monkeypatch.setattr(rollouts.catalogue.fault("F-26").__class__, "inject", fail_once_and_inject)
    with http_server(lambda _: response(statuses.pop() if statuses else 200)) as (port, *_):
        settings = replace(
            deploy("Deployment"), profile="managed", policy=str(policy), app_url=f"http://127.0.0.1:{port}/"
        )
        result = runner.run("rolling-update", settings)
    failed = [(request.failed, request.reason) for request in result.targets if request.verdict == "fail"]
    assert (result.verdict, failed) == ("fail", [(1, LOSSLESS_ROLLOUT)]), result.reason
