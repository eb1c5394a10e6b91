"""The verification of a killed load balancer, and the failover of its virtual IP. The changes are synthetic."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.network.balancer_kill import BalancerKill
from evenkeel.chaos.faults.observers import has_recovered, recovery_steps
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import Change
from evenkeel.chaos.safety.rollback import resolve
from evenkeel.kube.clusters.cluster import Balancer, Cluster
from tests.chaos.faults.observations import CONTROL_PLANE_NODE, observation_of, required_steps

MACHINE = Victim(kind="Balancer", name="lb-1", nodes=("lb-1",))
PROCESS = Victim(kind="Proxy", name="lb-1", nodes=("lb-1",))


class BalancerPair:
    """Two balancers in memory; killing the active one moves the address."""

    provider, name = "pair", "pair"

    def __init__(self) -> None:
        self.dead: dict[str, bool] = {}
        self.holders = ["lb-1"]

    def reference(self) -> dict[str, str]:
        return {"provider": "pair"}

    def balancers(self) -> list[Balancer]:
        return [
            Balancer(name=name, address="", power="off" if self.dead.get(name) else "on", serves=name not in self.dead)
            for name in ("lb-1", "lb-2")
        ]

    def active_balancers(self) -> list[str]:
        return self.holders

    def stop_balancer(self, balancer: str, *, whole: bool) -> None:
        self.dead[balancer] = whole
        self.holders = ["lb-2"]

    def start_balancer(self, balancer: str) -> None:
        self.dead.pop(balancer, None)


@pytest.fixture
def pair() -> BalancerPair:
    return BalancerPair()


@pytest.fixture
def context(pair: BalancerPair) -> ExperimentContext:
    return cast(ExperimentContext, SimpleNamespace(cluster=pair))


def vip_change(at: float, old: tuple[str, ...], new: tuple[str, ...]) -> Change:
    return Change(at=at, key="balanced-address", old=old, new=new)


@pytest.mark.parametrize("target", ["machine", "process"])
def test_kill_is_verified_and_the_rollback_starts_the_balancer(
    pair: BalancerPair, context: ExperimentContext, target: str
) -> None:
    fault = BalancerKill()
    victim = fault.select(context, target)
    before = fault.evidence(context, victim)
    assert not fault.verify(CONTROL_PLANE_NODE, before, fault.evidence(context, victim))
    fault.inject(context, victim)
    assert fault.verify(CONTROL_PLANE_NODE, before, fault.evidence(context, victim))
    rollback = fault.rollback(context, victim)
    assert rollback is not None
    resolve(rollback.action)(cast(Cluster, pair), **rollback.args)
    assert pair.dead == {}


@pytest.mark.parametrize("target", ["machine", "process"])
def test_kill_is_verified_even_without_a_failover(pair: BalancerPair, context: ExperimentContext, target: str) -> None:
    fault = BalancerKill()
    victim = fault.select(context, target)
    before = fault.evidence(context, victim)
    fault.inject(context, victim)
    pair.holders = [victim.name]
    assert fault.verify(CONTROL_PLANE_NODE, before, fault.evidence(context, victim))


def test_failover_alone_does_not_verify_the_kill(pair: BalancerPair, context: ExperimentContext) -> None:
    before = BalancerKill().evidence(context, MACHINE)
    pair.holders = ["lb-2"]
    assert not BalancerKill().verify(CONTROL_PLANE_NODE, before, BalancerKill().evidence(context, MACHINE))


@pytest.mark.parametrize("holders", [[], ["lb-1", "lb-2"]])
def test_without_exactly_one_holder_there_is_no_active_balancer(
    pair: BalancerPair, context: ExperimentContext, holders: list[str]
) -> None:
    pair.holders = holders
    with pytest.raises(NoVictimError, match="exactly one load balancer holds it"):
        BalancerKill().select(context, "machine")


def test_killing_the_last_serving_balancer_is_refused(pair: BalancerPair, context: ExperimentContext) -> None:
    assert BalancerKill().disruption.refusals(context, MACHINE) == []
    pair.dead["lb-2"] = False
    [refusal] = BalancerKill().disruption.refusals(context, MACHINE)
    assert "no other load balancer is serving" in str(refusal)


def test_failover_is_complete_when_only_another_balancer_holds_the_virtual_ip() -> None:
    changes: list[Any] = [
        vip_change(0.5, ("lb-2",), ("lb-1",)),  # before the fault
        vip_change(1.2, ("lb-1",), ()),
        vip_change(2.9, (), ("lb-2",)),
    ]
    observation = observation_of(changes, 1.0, MACHINE)
    assert required_steps(BalancerKill(), observation) == {"takeover balancer": 1.9}
    assert [s.description for s in recovery_steps(BalancerKill().observers, observation)] == [
        "lb-2 holds the virtual IP"
    ]
    assert not has_recovered(BalancerKill().observers, observation_of(changes[:2], 1.0, PROCESS))
