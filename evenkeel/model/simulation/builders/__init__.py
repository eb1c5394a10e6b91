"""Turns a snapshot into the cluster that a simulation starts from."""
