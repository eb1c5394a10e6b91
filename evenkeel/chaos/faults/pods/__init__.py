"""Faults that hit pods: their processes, their containers, their rollouts, and the controllers that manage them."""
