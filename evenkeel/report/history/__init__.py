"""Tracks a cluster across runs: trends, regressions, and which problems are new, fixed or still open."""
