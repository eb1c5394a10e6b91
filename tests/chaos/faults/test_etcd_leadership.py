"""During an election some etcd members know no leader. That must not count as a takeover."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.etcd import etcd


def etcd_context(monkeypatch: pytest.MonkeyPatch, **leaders: int) -> ExperimentContext:
    """Return a context with these etcd members, each with the number of the member that it reports as leader, or 0."""
    ids = {name: number for number, name in enumerate(leaders, 1)}

    def etcdctl(_: ExperimentContext, pod: Any, *command: str) -> Any:
        if command[0] == "member":
            return {"members": [{"ID": number, "name": name} for name, number in ids.items()]}
        header = {"cluster_id": 1, "member_id": ids[pod.name]}
        return [{"Status": {"header": header, "leader": leaders[pod.name], "raftTerm": 3}}]

    monkeypatch.setattr(etcd, "_etcdctl_in_pod", etcdctl)
    pods = [SimpleNamespace(name=name, ready=True, spec=SimpleNamespace(node_name=name)) for name in leaders]
    return cast(ExperimentContext, SimpleNamespace(cluster_state=lambda: SimpleNamespace(component=lambda _: pods)))


def test_leader_comes_from_the_first_member_that_knows_one(monkeypatch: pytest.MonkeyPatch) -> None:
    assert etcd.leadership(etcd_context(monkeypatch, a=0, b=3, c=3)) == etcd.Leadership("c", 3)


def test_etcd_is_unavailable_when_no_member_knows_a_leader(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(etcd.EtcdUnavailableError, match="a reports no leader at the moment"):
        etcd.leadership(etcd_context(monkeypatch, a=0, b=0))
