"""Runs a Chaos Toolkit experiment file as a fault, with Evenkeel's safety checks, evidence and rollback."""
