"""The generated configuration of the lab's host proxy, load balancers and virtual IP. No lab is started."""

from __future__ import annotations

import re
import shutil
from pathlib import Path
from types import SimpleNamespace
from typing import cast

import pytest

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab import templates
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import (
    FORWARDED_NODE_PORTS,
    HOST_NODE_PORTS,
    VIRTUAL_IP,
    LabHome,
    Topology,
)
from evenkeel.lab.machines.processes import running_daemon
from evenkeel.lab.network import balancers, host_proxy
from evenkeel.lab.timings import DEFAULT, FAST
from tests.kube.clusters.test_lab_spec import DEFAULT_TOPOLOGY, lab_spec


def bind_addresses(text: str) -> list[str]:
    return [line.split()[1] for line in text.splitlines() if line.strip().startswith("bind ")]


def configuration(home: Path, file: str, topology: Topology = DEFAULT_TOPOLOGY, number: int = 0) -> str:
    """Render the configuration of a load balancer, and return the content of one file."""
    spec = lab_spec(home, topology)
    templates.write("balancer", home, spec=spec, balancer=spec.balancers[number])
    return (home / file).read_text()


def test_host_proxy_listens_on_loopback_only_and_forwards_to_the_virtual_ip(tmp_path: Path) -> None:
    templates.write("front", tmp_path)
    text = (tmp_path / "haproxy.cfg").read_text()
    assert bind_addresses(text)
    assert all(b.startswith("127.0.0.1:") for b in bind_addresses(text))
    assert f"server balanced {VIRTUAL_IP}:6443 namespace" in text
    assert " check" not in text


def test_host_proxy_that_times_out_at_start_is_stopped(tmp_path: Path) -> None:
    """An HAProxy that starts after `lab up` has timed out would keep its ports and block the next lab."""
    slow_haproxy = tmp_path / "haproxy"
    slow_haproxy.write_text("#!/bin/sh\nexec sleep 60\n")
    slow_haproxy.chmod(0o755)
    artifacts = cast(Artifacts, SimpleNamespace(programs={"haproxy": slow_haproxy}, environment=dict))
    lab = LabHome(tmp_path)
    with pytest.raises(ClusterError, match="timed out after 5 s"):
        host_proxy.start(lab, artifacts)
    assert running_daemon(lab.host_proxy) is None


def test_balancer_has_every_api_server_and_worker_as_a_backend(tmp_path: Path) -> None:
    text = configuration(tmp_path, "haproxy.cfg")
    assert text.count("server master-") == 6  # for the API, and for health checks
    assert text.count("server worker-") == 6  # for the application, and for the forwarded NodePorts
    assert "server worker-1 198.18.0.21:+12000" in text
    assert "namespace" not in text  # the balancer runs inside the lab's network namespace


def test_an_api_server_is_used_only_while_its_certificate_can_be_verified(tmp_path: Path) -> None:
    text = configuration(tmp_path, "haproxy.cfg")
    assert f"check-ssl verify required ca-file {tmp_path / 'ca.crt'} no-ssl-reuse" in text
    assert "verify none" not in text


def test_each_balancer_has_its_own_copy_of_the_ca_certificate(tmp_path: Path) -> None:
    spec = lab_spec(tmp_path)
    ca_file = spec.control_planes[0].kubernetes / "pki" / "ca.crt"
    ca_file.parent.mkdir(parents=True)
    ca_file.write_text("the authority")
    for balancer in spec.balancers:
        balancers.write_config(spec, balancer)
    shutil.rmtree(spec.home.nodes)
    for balancer in spec.balancers:
        home = balancer.root
        assert (home / "ca.crt").read_text() == "the authority"
        assert f"ca-file {home / 'ca.crt'}" in (home / "haproxy.cfg").read_text()


def test_without_workers_the_control_planes_serve_the_application(tmp_path: Path) -> None:
    text = configuration(tmp_path, "haproxy.cfg", Topology(control_planes=1, workers=0))
    assert "server master-1 198.18.0.11:30080" in text


def test_host_ports_map_to_node_ports_with_a_fixed_offset() -> None:
    assert len(FORWARDED_NODE_PORTS) == len(HOST_NODE_PORTS)
    assert {n - f for n, f in zip(FORWARDED_NODE_PORTS, HOST_NODE_PORTS, strict=True)} == {12000}


def test_balancers_are_vrrp_peers_with_different_priorities(tmp_path: Path) -> None:
    addresses = [balancer.address for balancer in lab_spec(tmp_path).balancers]
    first, second = (configuration(tmp_path, "keepalived.conf", number=number) for number in (0, 1))
    assert f"unicast_src_ip {addresses[0]}" in first
    assert re.search(rf"unicast_peer \{{\s+{re.escape(addresses[1])}\s+\}}", first)
    assert re.search(rf"unicast_peer \{{\s+{re.escape(addresses[0])}\s+\}}", second)
    priorities = [int(re.findall(r"^\s+priority (\d+)", text, re.M)[0]) for text in (first, second)]
    assert priorities[0] > priorities[1]
    assert all("nopreempt" in text for text in (first, second))


def test_keepalived_check_interval_is_in_whole_seconds(tmp_path: Path) -> None:
    text = configuration(tmp_path, "keepalived.conf")
    assert re.findall(r"^\s+interval (\S+)", text, re.M) == ["1"]


def test_balancer_fails_over_within_two_seconds_only_with_fast_timings() -> None:
    """The failover time is keepalived's master-down interval: three advertisements plus the backup's skew time."""

    def failover_s(advert_s: float) -> float:
        return 3 * advert_s + advert_s * (256 - 198) / 256

    assert failover_s(FAST.balancer_advert_s) < 2.0
    assert 3.0 < failover_s(DEFAULT.balancer_advert_s) < 3.6


def test_unknown_balancer_error_lists_the_choices(tmp_path: Path) -> None:
    with pytest.raises(ClusterError, match=r"no balancer 'lb-9' in the lab; choose from lb-1, lb-2"):
        lab_spec(tmp_path).balancer("lb-9")
