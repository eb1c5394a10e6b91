"""Faults that hit several nodes: a pair of nodes, every worker in turn, a zone, or the whole cluster."""
