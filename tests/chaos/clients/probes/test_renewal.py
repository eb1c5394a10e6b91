"""Probes that outlast many faults are restarted before they end by themselves."""

from evenkeel.chaos.clients.probes.probe_pods import RENEW_AFTER_S
from evenkeel.chaos.clients.probes.probes import Probes


def test_probes_get_old_although_their_calls_are_forgotten_before_each_fault(manual_clock):
    probes = Probes(None, [], [], [])
    probes.start()
    manual_clock.time += RENEW_AFTER_S - 1
    probes.forget(manual_clock.time)
    assert not probes.needs_restart(())
    manual_clock.time += 1
    assert probes.needs_restart(())
