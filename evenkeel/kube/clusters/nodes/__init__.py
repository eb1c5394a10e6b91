"""Runs commands on the nodes of any cluster, controls their power, and injects node-level faults."""
