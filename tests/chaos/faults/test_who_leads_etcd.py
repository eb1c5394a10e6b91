"""During an election, some members of etcd know no leader. If that counted as a new leader, a takeover would be proven
before it is over.
"""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.etcd import etcd


def asked(monkeypatch: pytest.MonkeyPatch, **leaders: int) -> ExperimentContext:
    """A cluster with these members of etcd, each with the number of the member that it takes for the leader, or 0 if it
    knows none.
    """
    ids = {name: number for number, name in enumerate(leaders, 1)}

    def answer(_: ExperimentContext, pod: Any, *command: str) -> Any:
        if command[0] == "member":
            return {"members": [{"ID": number, "name": name} for name, number in ids.items()]}
        header = {"cluster_id": 1, "member_id": ids[pod.name]}
        return [{"Status": {"header": header, "leader": leaders[pod.name], "raftTerm": 3}}]

    monkeypatch.setattr(etcd, "_ask", answer)
    pods = [SimpleNamespace(name=name, ready=True, spec=SimpleNamespace(node_name=name)) for name in leaders]
    return cast(ExperimentContext, SimpleNamespace(cluster_state=lambda: SimpleNamespace(component=lambda _: pods)))


def test_the_first_member_that_knows_a_leader_is_believed(monkeypatch: pytest.MonkeyPatch) -> None:
    assert etcd.leadership(asked(monkeypatch, a=0, b=3, c=3)) == etcd.Leadership("c", 3)


def test_where_no_member_knows_a_leader_there_is_no_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(etcd.EtcdSilentError, match="a knows no leader at the moment"):
        etcd.leadership(asked(monkeypatch, a=0, b=0))
