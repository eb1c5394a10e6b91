"""The single-leader check passes only if Leases were polled from before the fault until the end."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.checks import single_leader
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.observer import LEASES, Observer
from evenkeel.kube.clusters import open_cluster
from evenkeel.kube.objects.pod import LabelSelector
from evenkeel.kube.rest import Rest
from tests.adversarial.observers import elections
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)


LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler"


@pytest.fixture
def api() -> Iterator[FakeApi]:
    with FakeApi() as running:
        yield running


def renew(api: FakeApi, version: Any) -> None:
    now = datetime.fromtimestamp(clock.unix_time(), UTC).isoformat().replace("+00:00", "Z")
    spec = {"holderIdentity": "master-1_x", "leaseDurationSeconds": 1, "leaseTransitions": 1, "renewTime": now}
    api.objects[LEASE] = {"metadata": {"name": "kube-scheduler", "resourceVersion": version}, "spec": spec}


def test_unknown_when_a_malformed_lease_breaks_polling(api: FakeApi, tmp_path: Path) -> None:
    cluster = open_cluster("kubeconfig", api.kubeconfig(tmp_path), "fake")
    context = ExperimentContext(cluster, Rest.for_cluster(cluster), parse("reference/web"))
    observer = Observer(context)
    renew(api, "1")
    observer.start(LabelSelector(match_labels={"app": "web"}))
    clock.sleep(0.5)
    renew(api, "2")
    injected = clock.now()
    clock.sleep(0.5)
    renew(api, "not-a-number")
    clock.sleep(2.5)
    observer.stop()
    poll_history = observer.poll_history(LEASES)
    check = single_leader.evaluate(observer.elections, poll_history, injected=injected, until=observer.until)
    assert check.verdict == "unknown", check.message
    assert "no leader was seen renewing its Lease in the last" in check.message
    assert "ValueError" in check.message


def test_unknown_when_polls_end_before_the_fault() -> None:
    check = elections.check_single_leader(elections.steady_polls("a", 0.0, 4.0))
    assert check.verdict == "unknown"
    assert "in the last 26.2 s" in check.message


def test_unknown_when_polls_start_after_the_fault() -> None:
    check = elections.check_single_leader(elections.steady_polls("a", 6.0, 30.0))
    assert check.verdict == "unknown"
    assert "before the injection" in check.message


def test_passes_when_polls_cover_the_whole_run() -> None:
    assert elections.check_single_leader(elections.steady_polls("a", 0.0, 30.0)).verdict == "pass"
