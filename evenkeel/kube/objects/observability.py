"""Custom resources of the Prometheus, Jaeger, Tempo and OpenTelemetry operators."""

from __future__ import annotations

from evenkeel.kube.objects.base import CustomResource, Kind

MONITORING = "monitoring.coreos.com"


@Kind("prometheuses", MONITORING, creates_pods=True)
class Prometheus(CustomResource):
    """A Prometheus resource of the Prometheus Operator."""


@Kind("alertmanagers", MONITORING, creates_pods=True)
class Alertmanager(CustomResource):
    """An Alertmanager resource of the Prometheus Operator."""


@Kind("servicemonitors", MONITORING)
class ServiceMonitor(CustomResource):
    """A ServiceMonitor resource of the Prometheus Operator."""


@Kind("podmonitors", MONITORING)
class PodMonitor(CustomResource):
    """A PodMonitor resource of the Prometheus Operator."""


@Kind("prometheusrules", MONITORING)
class PrometheusRule(CustomResource):
    """A PrometheusRule resource of the Prometheus Operator."""


@Kind("jaegers", "jaegertracing.io", creates_pods=True)
class Jaeger(CustomResource):
    """A Jaeger resource of the Jaeger operator."""


@Kind("tempostacks", "tempo.grafana.com", "v1alpha1", creates_pods=True)
class TempoStack(CustomResource):
    """A TempoStack resource of the Tempo operator."""


@Kind("opentelemetrycollectors", "opentelemetry.io", "v1beta1", other_versions=("v1alpha1",), creates_pods=True)
class OpenTelemetryCollector(CustomResource):
    """An OpenTelemetryCollector resource of the OpenTelemetry operator."""
