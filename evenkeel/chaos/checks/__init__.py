"""Evaluates what was recorded, and decides the verdict."""
