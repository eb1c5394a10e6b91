"""Where NetworkPolicies are enforced, the probe pods name the rule that they need, and work once it is there."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import baseline
from evenkeel.chaos.result import Result
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import FABRIC_ADDRESS
from tests.chaos.advice import advised_policies
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="dependencies")]

POLICY = "/apis/networking.k8s.io/v1/namespaces/reference/networkpolicies/web"
MERGE_PATCH = "application/merge-patch+json"
FROM_MACHINES = {"from": [{"ipBlock": {"cidr": f"{FABRIC_ADDRESS.rpartition('.')[0]}.0/24"}}]}  # the load balancers


@contextmanager
def ingress_rules(lab: Lab, *rules: object) -> Iterator[None]:
    rest = Rest.for_cluster(lab)
    original = rest.get(POLICY, dict)["spec"]["ingress"]
    rest.request("PATCH", POLICY, body={"spec": {"ingress": rules}}, content_type=MERGE_PATCH)
    try:
        yield
    finally:
        rest.request("PATCH", POLICY, body={"spec": {"ingress": original}}, content_type=MERGE_PATCH)


def kill_a_pod(lab: Lab, folder: Path) -> Result:
    policy = folder / "inside.yaml"
    policy.write_text("extends: lab\ninside: [service, dns]\n")
    settings = runner.settings_for(lab, allow_disruption=True, policy=str(policy), run_directory=str(folder))
    try:
        return runner.run("pod-kill", settings)
    finally:
        runner.clean_up(settings)


def test_blocked_probe_pods_name_an_ingress_rule_that_admits_them(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with installed_system(lab, "network-policy"), ingress_rules(lab, FROM_MACHINES):
        with monkeypatch.context() as patch:
            patch.setattr(baseline, "TIMEOUT_S", 15.0)
            blocked = kill_a_pod(lab, tmp_path)
        assert (blocked.verdict, blocked.injected) == ("unknown", None)
        [advised] = advised_policies(blocked.reason)
        with ingress_rules(lab, FROM_MACHINES, *advised["spec"]["ingress"]):
            admitted = kill_a_pod(lab, tmp_path)
    assert admitted.injected is not None, admitted.reason
    [service] = [request for request in admitted.targets if request.name == "service reference/web"]
    assert service.failed < service.requests / 2
    for worker in lab.spec.workers:
        assert "KUBE-ROUTER" not in lab.exec(worker.name, ["nft", "list", "ruleset"]).stdout
