"""Describes what a fault acts on: the run's settings, the cluster, and the applications under test."""
