"""No DNS failure is held for a service that looks up no name, and every other service gets one."""

from __future__ import annotations

import subprocess
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from evenkeel.chaos.faults.network import dns_failure
from evenkeel.chaos.prove.plan.scenarios import DNS_HOLD_S
from evenkeel.chaos.prove.run.lookups import Lookups
from evenkeel.kube.clusters.nodes import pod_filter
from tests.chaos.prove.applications import application, service

WEB = "shop/web"
SHOP = application(service(WEB))


@pytest.mark.parametrize(
    ("after_s", "later", "is_spared"),
    [
        (DNS_HOLD_S + 1, {"a": 7}, True),
        (DNS_HOLD_S - 3, {"a": 7}, True),
        (10, {"a": 7}, False),
        (DNS_HOLD_S + 1, {"a": 8}, False),
        (DNS_HOLD_S + 1, {"b": 7}, False),
        (DNS_HOLD_S + 1, {}, False),
    ],
    ids=["none", "none after a short wait", "too early to tell", "one lookup", "another pod", "unknown"],
)
def test_only_a_pod_that_sent_nothing_for_the_length_of_the_fault_is_spared(
    manual_clock, monkeypatch, after_s, later, is_spared
):
    monkeypatch.setattr(dns_failure, "sent_datagrams", lambda _: later if manual_clock.time else {"a": 7})
    lookups = Lookups(MagicMock())
    lookups.read(SHOP, [WEB])
    manual_clock.time = after_s
    assert (WEB in lookups.without_any(SHOP, [WEB])) is is_spared
    assert manual_clock.time >= DNS_HOLD_S or not is_spared


@pytest.mark.skipif(not Path("/proc/self/net/snmp").exists(), reason="the counters are those of Linux")
def test_a_datagram_of_this_kernel_is_counted():
    script = "echo pod a; cat /proc/self/net/snmp; echo >/dev/udp/127.0.0.1/9; echo pod b; cat /proc/self/net/snmp"
    counts = pod_filter.parse_datagrams(subprocess.check_output(["bash", "-c", script], text=True))
    assert counts["b"] > counts["a"]


def test_a_pod_that_uses_dns_over_tcp_has_no_count():
    counters = "Udp: 1 2 3 40 5\nUdp6OutDatagrams    \t2\n"
    output = f"pod a\n{counters}pod b\n{counters}TIME-WAIT 0 0 10.0.0.5:4000 10.96.0.10:53\n"
    assert pod_filter.parse_datagrams(output) == {"a": 42}
