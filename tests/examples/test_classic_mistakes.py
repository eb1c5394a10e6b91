"""Every mistake in examples/classic-mistakes is found by the control that is meant to find it."""

from __future__ import annotations

from typing import NamedTuple

import pytest

from evenkeel.audit import catalogue
from tests.examples.evaluation import findings


class Mistake(NamedTuple):
    """A deliberate mistake. `expected_text` must occur in the object, path, value or message of its finding."""

    source: str
    control: str
    object: str
    expected_text: str = ""


MISTAKES = (
    Mistake("S3: a pod without a controller", "APP-03", "Pod cinema/poster"),
    Mistake("S3: the image tag latest", "APP-28", "Pod cinema/poster", "nginx:latest"),
    Mistake("S3-2: subsets that no rule defines", "ACC-22", "VirtualService cinema/ratings", "v1"),
    Mistake("S3-4: one istiod", "ACC-20", "IstioOperator istio-system/mesh"),
    Mistake("S3-4: one gateway", "ACC-21", "IstioOperator istio-system/mesh", "istio-ingressgateway"),
    Mistake("S3-5: scale to zero by default", "ACC-41", "Service cinema/trailer"),
    Mistake("S3-5: an image without a version", "APP-28", "Service cinema/trailer", "ghcr.io/cinema/trailer"),
    Mistake("S3-6: a function without probes", "APP-04", "Deployment cinema/recommend"),
    Mistake("S3-6: a function without a PDB", "APP-12", "Deployment cinema/recommend"),
    Mistake("S3-9: two rules for one host", "ACC-25", "DestinationRule cinema/recommend"),
    Mistake("S3-9: ejection slower than the recovery objective", "ACC-26", "DestinationRule cinema/recommend"),
    Mistake("S3-11: configured above the limit", "APP-22", "Deployment cinema/recommend", "512Mi"),
    Mistake("S3-12: mesh settings as an object", "ACC-32", "MeshConfig istio-system/mesh-settings"),
    Mistake("S3-13: an unpinned git revision", "LCM-01", "Application argocd/cinema", "HEAD"),
    Mistake("S3-14: development beside production", "LCM-06", "cinema"),
    Mistake("S3-15: traces in memory", "LCM-15", "Jaeger monitoring/cinema"),
    Mistake("S3-16: a ServiceMonitor that is not selected", "LCM-13", "ServiceMonitor cinema/recommend"),
    Mistake("S3-17: logs without an output", "LCM-10", "fluentd"),
    Mistake("S3-18: strict in one namespace", "ACC-29", "PeerAuthentication cinema/default"),
    Mistake("S3-19: a missing service account", "ACC-30", "AuthorizationPolicy cinema/recommend", "ns/cinema"),
    Mistake("S3-21: a Deployment without a selector", "APP-33", "Deployment cinema/popcorn", "selector"),
    Mistake("S3-22: two unreplicated cache pods", "LCM-17", "Deployment cinema/cache"),
    Mistake("S3-23: slow failure detection", "APP-07", "Deployment cinema/projector", "16"),
    Mistake("S3-24: replicas without probes", "APP-04", "Deployment cinema/box-office"),
    Mistake("S3-25: routes to no service", "ACC-22", "VirtualService cinema/seats"),
    Mistake("S3-26: a method that was removed", "ACC-32", "DestinationRule cinema/seats", "LEAST_CONN"),
    Mistake("S3-27: one Prometheus", "LCM-12", "Prometheus monitoring/main"),
    Mistake("S3-28: an error rate used as a ratio", "LCM-14", "PrometheusRule monitoring/cinema", "HighErrorRate"),
)


@pytest.mark.parametrize("mistake", MISTAKES, ids=lambda mistake: f"{mistake.source} ({mistake.control})")
def test_every_mistake_is_found_by_its_control(mistake: Mistake) -> None:
    control_findings = findings("classic-mistakes", catalogue.all_controls()[mistake.control])
    texts = [f"{f.object} {f.path} {f.value} {f.message}" for f in control_findings]
    assert any(
        mistake.object in f.object and mistake.expected_text in text
        for f, text in zip(control_findings, texts, strict=True)
    ), texts


def test_a_rolebinding_without_api_groups_is_not_a_finding() -> None:
    """The API server fills in the group of a RoleBinding's role and subjects."""
    for control in catalogue.all_controls().values():
        if not control.live:
            assert not [f for f in findings("classic-mistakes", control) if "RoleBinding" in f.object]
