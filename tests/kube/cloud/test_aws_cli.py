"""The guide's AWS commands, run by the real CLI against moto."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from evenkeel.kube.clusters.cluster import ClusterError, ProviderNode
from evenkeel.kube.clusters.nodes.switches.command import CommandSwitch
from tests.kube.cloud.ec2 import Ec2, served
from tests.lab.node_access.power_commands import examples

pytestmark = pytest.mark.integration


@pytest.fixture(scope="module")
def ec2(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Ec2]:
    with served(tmp_path_factory.mktemp("aws")) as running:
        yield running


def node(provider_id: str, name: str = "n1") -> ProviderNode:
    return ProviderNode(name=name, role="worker", address="10.0.0.7", provider_id=provider_id)


def switch(ec2: Ec2) -> CommandSwitch:
    return CommandSwitch(examples()["aws"], lambda _: "", [node(ec2.launch(), "n2")])


def test_power_on_fails_in_the_wrong_region_and_succeeds_in_the_right_one(ec2: Ec2) -> None:
    instance = ec2.launch()
    switch(ec2).off(node(instance))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("AWS_DEFAULT_REGION", "us-east-2")
        with pytest.raises(ClusterError, match="check the account and the region"):
            switch(ec2).on(node(instance))
    assert ec2.state(instance) == "stopped"
    switch(ec2).on(node(instance))
    assert ec2.state(instance) == "running"


def test_a_terminated_instance_is_not_started(ec2: Ec2) -> None:
    instance = ec2.launch()
    ec2.terminate(instance)
    switch(ec2).on(node(instance))
    assert ec2.state(instance) == "terminated"


def test_an_instance_that_ec2_no_longer_lists_is_terminated(ec2: Ec2) -> None:
    assert switch(ec2).is_terminated(node("aws:///eu-west-1a/i-0123456789abcdef0"))
