"""Cross-checks an experiment against the metrics that Prometheus recorded during it.

The series are read elsewhere, and arrive as `evenkeel.chaos.history.metrics.Metrics`. `reliability` decides whether
they can be trusted. `recovered`, `scraped_pods` and `errors` turn them into statements (`PrometheusObservation`), such
as "all scrape targets are up again". `corroborate` combines the statements into two checks: whether Prometheus shows a
full recovery, and whether it agrees with the probes. Read `corroborate` first.
"""
