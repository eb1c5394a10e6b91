"""Finds out whether the replacement of a healthy pod would do the same work. `evidence` has the rule."""
