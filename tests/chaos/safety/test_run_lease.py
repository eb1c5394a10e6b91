"""Only the holder of the run Lease may disrupt a cluster, until its run ends or it stops renewing the Lease."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from evenkeel.chaos.safety import lease, safety_session
from evenkeel.chaos.safety.lease import LeaseBusyError, RunLease
from evenkeel.kube.client import Client
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import RUN_LEASE, FakeApi
from tests.clocks import later

pytestmark = pytest.mark.integration(simulated=True)

LEASE = f"{RUN_LEASE}/{lease.LEASE_NAME}"


@pytest.fixture
def api() -> Iterator[FakeApi]:
    with FakeApi() as running:
        yield running


@pytest.fixture
def rest(api: FakeApi) -> Rest:
    return Rest(Client({"server": api.url}, {}))


def create_lease(api: FakeApi, renewed: datetime, by: str = "last night") -> None:
    """Create a Lease that another run holds and no longer renews."""
    spec = {"holderIdentity": by, "leaseDurationSeconds": 60}
    times = {"acquireTime": "2026-01-31T02:17:00.000000Z", "renewTime": renewed.isoformat()}
    api.objects[LEASE] = {"metadata": {"name": lease.LEASE_NAME, "uid": "u"}, "spec": spec | times}


def holder(api: FakeApi) -> str:
    return str(api.objects[LEASE]["spec"]["holderIdentity"])


def test_second_run_is_refused_with_the_holder_and_acquire_time_of_the_lease(api: FakeApi, rest: Rest) -> None:
    create_lease(api, datetime.now(UTC))
    with pytest.raises(LeaseBusyError, match="last night, since 2026-01-31T02:17:00 UTC"):
        RunLease(rest, "tonight").take()
    with pytest.raises(LeaseBusyError):
        lease.refuse_if_busy(rest)
    assert holder(api) == "last night"


@pytest.mark.parametrize("clock_skew", [timedelta(days=-365), timedelta(days=365)], ids=["behind", "ahead"])
def test_lease_of_a_dead_run_is_taken_over_despite_clock_skew(clock_skew: timedelta, api: FakeApi, rest: Rest) -> None:
    create_lease(api, datetime.now(UTC) + clock_skew)
    lease.refuse_if_busy(rest)
    tonight = RunLease(rest, "tonight")
    tonight.take()
    tonight.stop_renewing()
    assert holder(api) == "tonight"


def test_lease_held_for_cleanup_is_waited_for_and_not_refused(api: FakeApi, rest: Rest) -> None:
    create_lease(api, datetime.now(UTC), by=f"{lease.CLEANUP_HOLDER_PREFIX}1")
    lease.refuse_if_busy(rest)
    later(1.0, api.objects.pop, LEASE)
    lease.wait_for_cleanup(rest)
    assert LEASE not in api.objects


def test_run_holds_the_lease_from_its_first_experiment_to_its_last(
    api: FakeApi, rest: Rest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path))
    cluster = KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake")
    run = safety_session.for_cluster(cluster)
    try:
        run.acquire_lease(rest)
        own_holder = holder(api)
        assert not run.clean_up().failed  # between two experiments
        with pytest.raises(LeaseBusyError, match=own_holder):
            RunLease(rest, "tonight").take()
        run.acquire_lease(rest)
        assert holder(api) == own_holder
    finally:
        safety_session.end(cluster)
    assert LEASE not in api.objects


def test_a_run_keeps_its_lease_if_its_own_renewal_comes_between_two_requests(api: FakeApi, rest: Rest) -> None:
    def renew() -> None:
        tonight.renew()

    tonight = RunLease(rest, "tonight")
    tonight.take()
    tonight.stop_renewing()
    api.before_request[f"PUT {LEASE}"] = renew
    tonight.take()
    assert api.changed.count(f"PUT {LEASE}") == 3  # the renewal, the conflict, and the second attempt
