"""Lets the Prometheus beside a kind cluster scrape the environment that is installed there."""
