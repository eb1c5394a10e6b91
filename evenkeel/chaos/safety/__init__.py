"""Keeps faults within their limits: preflight, blast radius, journal, watchdog and stop conditions."""
