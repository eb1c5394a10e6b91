"""Configures the Prometheus beside a kind cluster to scrape the application that is installed in the cluster.

Read `monitors.py` first. It finds the ServiceMonitors, PodMonitors and prometheus.io annotations in the cluster,
converts them into scrape jobs with `jobs.py`, loads the jobs into Prometheus, and reports which targets are scraped.
"""
