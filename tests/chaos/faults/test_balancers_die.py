"""What proves that a balancer died, who took its address over, and when. Synthetic changes, no cluster."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import NoVictimError, Victim
from evenkeel.chaos.faults.network.balancer_kill import BalancerKill
from evenkeel.chaos.observing.observer import Change
from evenkeel.clusters.cluster import Balancer, Cluster
from evenkeel.safety.undo import resolve
from tests.chaos.faults.victims import MASTER, due, seen

MACHINE = Victim(kind="Balancer", name="lb-1", node="lb-1")
PROCESS = Victim(kind="Proxy", name="lb-1", node="lb-1")


class Pair:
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

    def balanced_by(self) -> list[str]:
        return self.holders

    def stop_balancer(self, balancer: str, *, whole: bool) -> None:
        self.dead[balancer] = whole
        self.holders = ["lb-2"]

    def start_balancer(self, balancer: str) -> None:
        self.dead.pop(balancer, None)


@pytest.fixture
def pair() -> Pair:
    return Pair()


@pytest.fixture
def context(pair: Pair) -> ExperimentContext:
    return cast(ExperimentContext, SimpleNamespace(cluster=pair))


def moved(at: float, old: tuple[str, ...], new: tuple[str, ...]) -> Change:
    return Change(at=at, subject="balanced-address", old=old, new=new)


@pytest.mark.parametrize("target", ["machine", "process"])
def test_it_is_proven_by_the_victims_death_and_undone_by_a_start(
    pair: Pair, context: ExperimentContext, target: str
) -> None:
    fault = BalancerKill()
    victim = fault.choose(context, target)
    before = fault.evidence(context, victim)
    assert not fault.proven(MASTER, before, fault.evidence(context, victim))
    fault.inject(context, victim)
    assert fault.proven(MASTER, before, fault.evidence(context, victim))
    back = fault.rollback(context, victim)
    assert back is not None
    resolve(back.function)(cast(Cluster, pair), **back.args)
    assert pair.dead == {}


@pytest.mark.parametrize("target", ["machine", "process"])
def test_it_is_proven_where_nobody_takes_the_address_over(pair: Pair, context: ExperimentContext, target: str) -> None:
    fault = BalancerKill()
    victim = fault.choose(context, target)
    before = fault.evidence(context, victim)
    fault.inject(context, victim)
    pair.holders = [victim.name]
    assert fault.proven(MASTER, before, fault.evidence(context, victim))


def test_an_address_that_moved_by_itself_proves_nothing(pair: Pair, context: ExperimentContext) -> None:
    before = BalancerKill().evidence(context, MACHINE)
    pair.holders = ["lb-2"]
    assert not BalancerKill().proven(MASTER, before, BalancerKill().evidence(context, MACHINE))


@pytest.mark.parametrize("holders", [[], ["lb-1", "lb-2"]])
def test_without_exactly_one_holder_there_is_no_active_balancer(
    pair: Pair, context: ExperimentContext, holders: list[str]
) -> None:
    pair.holders = holders
    with pytest.raises(NoVictimError, match="not by one"):
        BalancerKill().choose(context, "machine")


def test_the_last_serving_balancer_is_spared(pair: Pair, context: ExperimentContext) -> None:
    assert BalancerKill().blast(context, MACHINE) == []
    pair.dead["lb-2"] = False
    [refusal] = BalancerKill().blast(context, MACHINE)
    assert "no other balancer serves" in str(refusal)


def test_the_address_is_taken_over_when_only_another_has_it() -> None:
    changes: list[Any] = [
        moved(0.5, ("lb-2",), ("lb-1",)),  # before the fault
        moved(1.2, ("lb-1",), ()),
        moved(2.9, (), ("lb-2",)),
    ]
    found = seen(changes, 1.0, MACHINE)
    assert due(BalancerKill(), found) == {"takeover balancer": 1.9}
    assert [s.what for s in BalancerKill().steps(found)] == ["lb-2 has the balanced address"]
    assert not BalancerKill().over(seen(changes[:2], 1.0, PROCESS))
