"""Computes the verdict on one fault from what was measured."""
