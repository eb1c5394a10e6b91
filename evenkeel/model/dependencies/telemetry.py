"""Recognizes the settings for telemetry, whose loss does not fail requests: traces, metrics and logs.

Only the key of a setting shows what an address is used for. The name of a Service or of an image does not.
"""

from __future__ import annotations

from evenkeel.model.dependencies.addresses import key_words

PRODUCTS = frozenset(
    {"otel", "otlp", "otelcol", "opentelemetry", "jaeger", "zipkin", "tempo", "prometheus", "pushgateway", "statsd"}
    | {"dogstatsd", "datadog", "graphite", "alertmanager", "grafana", "loki", "fluentd", "fluent", "logstash", "sentry"}
    | {"pyroscope", "skywalking", "instana", "newrelic", "telegraf", "alloy", "apm", "syslog", "opencensus"}
)
KEY_WORDS = PRODUCTS | frozenset(
    {"telemetry", "trace", "traces", "tracing", "tracer", "metric", "metrics", "scrape", "exporter", "exporters"}
    | {"log", "logs", "logging", "monitoring", "profiling", "profiler", "dd"}
)


def is_telemetry(client_name: str, context: frozenset[str]) -> bool:
    """Return whether a client only sends telemetry to a Service. `context` holds the words of the address's keys.

    The result is false if the client's own name has the telemetry word in the key. Such a client is part of the
    telemetry system and needs the Service, as `prometheus-adapter` needs `prometheus`.
    """
    words = KEY_WORDS.intersection(context)
    if words.isdisjoint(PRODUCTS) and not context.isdisjoint(("db", "database")):
        return False  # METRICS_DB_HOST is the database of an application that stores metrics
    return bool(words) and words.isdisjoint(key_words(client_name))
