"""Probes URLs on a fixed schedule, records the outcome of each probe, and computes outages from the samples."""
