"""Builds the graph of which workloads and Services need which others. `graph.build_graph` is the entry point."""
