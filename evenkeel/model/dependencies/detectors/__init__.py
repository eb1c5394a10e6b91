"""Infers dependencies from the objects of a snapshot, with one module for each kind of evidence.

Each module defines `detect(inventory) -> Iterator[Detection]`. `dependencies/graph.py` finds the modules automatically
and merges their results. Most results are edges, but a detector can also report an entry point or a gap, as defined in
`dependencies/detections.py`.

Read `webhooks.py` first for a short example. `configuration.py` finds the Service addresses in a workload's settings.
"""
