"""Readiness under load is proven only if pods were sampled throughout, whatever the metrics API returns."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.load.recording import LoadRecording, ServiceRecording, TimelineMark
from evenkeel.chaos.load.sampler import SampledDeployment, Sampler, WorkloadSample
from evenkeel.kube.clusters import open_cluster
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)


METRICS = "/apis/metrics.k8s.io/v1beta1/namespaces/reference/pods"


def recording(*sample_times: float) -> LoadRecording:
    samples = [WorkloadSample(at=at) for at in sample_times]
    failed = [WorkloadSample(at=12.0, read_error="GET pods: no answer")]
    recording = ServiceRecording(name="subject", workload="reference/web", workload_samples=[*samples, *failed])
    return LoadRecording(
        tracks=[recording],
        marks=[TimelineMark(at=0.0, kind="load", what=""), TimelineMark(at=30.0, kind="ended", what="")],
    )


def test_recording_is_inconclusive_when_pod_samples_end_early() -> None:
    assert recording(*range(11)).inconclusive_reason == (
        "subject: its pods could not be read for 20.0 s, starting 10.0 s in (last error: GET pods: no answer)"
    )


def test_recording_is_conclusive_when_pod_samples_cover_the_test() -> None:
    assert recording(*range(31)).inconclusive_reason == ""


@pytest.fixture
def api() -> Iterator[FakeApi]:
    with FakeApi() as running:
        yield running


@pytest.mark.parametrize("usage", [{"cpu": "5q"}, {"cpu": "lots"}])
def test_sampler_survives_invalid_quantities_from_the_metrics_api(
    api: FakeApi, tmp_path: Path, usage: dict[str, Any]
) -> None:
    api.objects[f"{METRICS}/web-0"] = {"metadata": {"name": "web-0"}, "containers": [{"usage": usage}]}
    workload = SampledDeployment(namespace="reference", deployment="web")
    rest = Rest.for_cluster(open_cluster("kubeconfig", api.kubeconfig(tmp_path), "fake"))
    sampler = Sampler(rest, workload, interval_s=0.1)
    clock.sleep(1)
    sampler.stop()
    assert len([sample for sample in sampler.samples if sample.total == 4]) > 3
