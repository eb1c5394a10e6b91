"""The thread that looks at Leases used to die of an answer that nobody had foreseen, and ten looks from before were
enough for "never two leaders"."""

from __future__ import annotations

import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from evenkeel.chaos.application import parse
from evenkeel.chaos.checks import single_leader
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.observing.observer import LEASES, Observer
from evenkeel.clusters import open_cluster
from evenkeel.kube.objects.pod import LabelSelector
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import FakeApi
from tests.lies.observers import elections

LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler"


@pytest.fixture
def api() -> Iterator[FakeApi]:
    with FakeApi() as running:
        yield running


def renew(api: FakeApi, version: Any) -> None:
    now = datetime.now(UTC).isoformat().replace("+00:00", "Z")
    spec = {"holderIdentity": "master-1_x", "leaseDurationSeconds": 1, "leaseTransitions": 1, "renewTime": now}
    api.objects[LEASE] = {"metadata": {"name": "kube-scheduler", "resourceVersion": version}, "spec": spec}


def test_an_answer_that_nobody_foresaw_is_no_proof(api: FakeApi, tmp_path: Path) -> None:
    cluster = open_cluster("kubeconfig", api.kubeconfig(tmp_path), "fake")
    context = ExperimentContext(cluster, Rest.of(cluster), parse("reference/web"))
    observer = Observer(context)
    renew(api, "1")
    observer.start(LabelSelector(match_labels={"app": "web"}))
    time.sleep(0.5)
    renew(api, "2")
    injected = time.monotonic()
    time.sleep(0.5)
    renew(api, "not-a-number")
    time.sleep(2.5)
    observer.stop()
    sight = observer.sight(LEASES)
    check = single_leader.judge(observer.elections, sight, injected=injected, until=observer.until)
    assert check.verdict == "unknown", check.message
    assert "no leader was seen renewing its Lease in the last" in check.message
    assert "ValueError" in check.message


def test_looks_that_ended_before_the_fault_are_no_proof() -> None:
    check = elections.judged(elections.steadily("a", 0.0, 4.0))
    assert check.verdict == "unknown"
    assert "in the last 26.2 s" in check.message


def test_looks_that_began_after_the_fault_are_no_proof() -> None:
    check = elections.judged(elections.steadily("a", 6.0, 30.0))
    assert check.verdict == "unknown"
    assert "before the injection" in check.message


def test_looks_to_the_end_are_a_proof() -> None:
    assert elections.judged(elections.steadily("a", 0.0, 30.0)).verdict == "pass"
