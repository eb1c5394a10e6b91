"""Faults that hit one node: power cuts, reboots, drains, stopped services, exhausted resources and clock skew."""
