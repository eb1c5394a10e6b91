"""What stands in front of the lab's API servers, before there is a lab: the door, the balancers, the address."""

from __future__ import annotations

import re
import shutil
from pathlib import Path
from types import SimpleNamespace
from typing import cast

import pytest

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab import templates
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import (
    BALANCED_ADDRESS,
    DOOR_NODE_PORTS,
    FRONT_DOOR_PORTS,
    LabHome,
    Topology,
)
from evenkeel.lab.machines.processes import serving
from evenkeel.lab.network import balancers, front
from evenkeel.lab.timings import DEFAULT, FAST
from tests.clusters.test_lab_plans import THREE_AND_THREE, site


def binds(text: str) -> list[str]:
    return [line.split()[1] for line in text.splitlines() if line.strip().startswith("bind ")]


def configuration(home: Path, file: str, topology: Topology = THREE_AND_THREE, number: int = 0) -> str:
    """One of the files of a balancer."""
    here = site(home, topology)
    templates.write("balancer", home, site=here, balancer=here.balancers[number])
    return (home / file).read_text()


def test_the_front_door_listens_on_loopback_only_and_leads_to_the_balanced_address(tmp_path: Path) -> None:
    templates.write("front", tmp_path)
    text = (tmp_path / "haproxy.cfg").read_text()
    assert binds(text)
    assert all(b.startswith("127.0.0.1:") for b in binds(text))
    assert f"server balanced {BALANCED_ADDRESS}:6443 namespace" in text
    assert " check" not in text


def test_a_front_door_that_is_late_is_not_left_running(tmp_path: Path) -> None:
    """Once HAProxy started after `lab up` had given up. It kept its ports, so that the next lab could not start."""
    late = tmp_path / "haproxy"
    late.write_text("#!/bin/sh\nexec sleep 60\n")
    late.chmod(0o755)
    supply = cast(Artifacts, SimpleNamespace(programs={"haproxy": late}, environment=dict))
    lab = LabHome(tmp_path)
    with pytest.raises(ClusterError, match="timed out after 5 s"):
        front.start(lab, supply)
    assert serving(lab.front) is None


def test_a_balancer_knows_every_api_server_and_every_worker(tmp_path: Path) -> None:
    text = configuration(tmp_path, "haproxy.cfg")
    assert text.count("server master-") == 6  # for the API, and to ask how they are
    assert text.count("server worker-") == 6  # for the application, and for the doors
    assert "server worker-1 198.18.0.21:+12000" in text
    assert "namespace" not in text  # it is inside


def test_an_api_server_is_used_only_while_its_certificate_can_be_verified(tmp_path: Path) -> None:
    text = configuration(tmp_path, "haproxy.cfg")
    assert f"check-ssl verify required ca-file {tmp_path / 'ca.crt'} no-ssl-reuse" in text
    assert "verify none" not in text


def test_each_balancer_has_an_authority_of_its_own_to_verify_with(tmp_path: Path) -> None:
    here = site(tmp_path)
    made = here.masters[0].kubernetes / "pki" / "ca.crt"
    made.parent.mkdir(parents=True)
    made.write_text("the authority")
    for balancer in here.balancers:
        balancers.write(here, balancer)
    shutil.rmtree(here.home.nodes)
    for balancer in here.balancers:
        home = balancer.root
        assert (home / "ca.crt").read_text() == "the authority"
        assert f"ca-file {home / 'ca.crt'}" in (home / "haproxy.cfg").read_text()


def test_without_workers_the_control_planes_serve_the_application(tmp_path: Path) -> None:
    text = configuration(tmp_path, "haproxy.cfg", Topology(control_planes=1, workers=0))
    assert "server master-1 198.18.0.11:30080" in text


def test_a_door_leads_to_the_node_port_that_is_as_far_behind_it() -> None:
    assert len(DOOR_NODE_PORTS) == len(FRONT_DOOR_PORTS)
    assert {n - f for n, f in zip(DOOR_NODE_PORTS, FRONT_DOOR_PORTS, strict=True)} == {12000}


def test_two_balancers_know_each_other_and_differ_in_rank(tmp_path: Path) -> None:
    addresses = [balancer.address for balancer in site(tmp_path).balancers]
    first, second = (configuration(tmp_path, "keepalived.conf", number=number) for number in (0, 1))
    assert f"unicast_src_ip {addresses[0]}" in first
    assert re.search(rf"unicast_peer \{{\s+{re.escape(addresses[1])}\s+\}}", first)
    assert re.search(rf"unicast_peer \{{\s+{re.escape(addresses[0])}\s+\}}", second)
    ranks = [int(re.findall(r"^\s+priority (\d+)", text, re.M)[0]) for text in (first, second)]
    assert ranks[0] > ranks[1]
    assert all("nopreempt" in text for text in (first, second))


def test_keepalived_is_told_whole_seconds_between_two_looks(tmp_path: Path) -> None:
    text = configuration(tmp_path, "keepalived.conf")
    assert re.findall(r"^\s+interval (\S+)", text, re.M) == ["1"]


def test_a_dead_balancer_is_missed_within_the_budget_only_with_fast_timings() -> None:
    """keepalived's master-down interval: three adverts and the skew of the lower rank."""

    def missed(advert_s: float) -> float:
        return 3 * advert_s + advert_s * (256 - 198) / 256

    assert missed(FAST.balancer_advert_s) < 2.0
    assert 3.0 < missed(DEFAULT.balancer_advert_s) < 3.6


def test_an_unknown_balancer_is_named_with_those_there_are(tmp_path: Path) -> None:
    with pytest.raises(ClusterError, match=r"no balancer 'lb-9' in the lab; choose from lb-1, lb-2"):
        site(tmp_path).balancer("lb-9")
