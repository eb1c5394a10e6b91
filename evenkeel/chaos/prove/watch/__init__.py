"""Measures a disruption that Evenkeel does not cause, with read access to the cluster only."""
