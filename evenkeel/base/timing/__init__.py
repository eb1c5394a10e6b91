"""Clocks, polling and concurrent waiting."""
