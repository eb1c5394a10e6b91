"""Signed, self-describing archives of runs and their measurements, for auditors."""
