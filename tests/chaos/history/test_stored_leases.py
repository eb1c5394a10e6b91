"""An API server that has just started can't replay a Lease's versions in a watch, but etcd still has them."""

from __future__ import annotations

import pytest

from evenkeel.chaos.history.leases import LEASES_PATH, ElectionPoller
from evenkeel.kube.client import Client
from evenkeel.kube.rest import Rest
from tests import apiserver
from tests.chaos.history.test_leases import evaluate, lease

pytestmark = pytest.mark.integration


def test_a_takeover_is_judged_by_the_renewals_that_no_poll_saw(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Rest, "watch", lambda *_, **__: [])
    with apiserver.running("--watch-cache=false") as server:
        rest = Rest(Client({"server": server.address, "insecure-skip-tls-verify": True}, {"token": server.token}))
        rest.post(LEASES_PATH, lease(0, "a", 1))
        poller = ElectionPoller(rest)
        polls = poller.poll()

        def verdict_after(*states: tuple[str, float, int]) -> str:
            for state in states:
                rest.merge(f"{LEASES_PATH}/kube-scheduler", {"spec": lease(0, *state)["spec"]})
            polls.extend(poller.poll())
            return evaluate(polls).verdict

        assert verdict_after(("a", 2, 1), ("b", 20, 2)) == "pass"
        assert verdict_after(("b", 21, 2), ("b", 39, 2), ("c", 40, 3)) == "fail"
    assert "".join(election.holder for election in polls) == "aabbbc"
