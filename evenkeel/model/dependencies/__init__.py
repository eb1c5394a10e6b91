"""Builds the dependency graph, which shows the Services that each workload needs.

`inventory` indexes the workloads and Services of a snapshot, and the modules in `detectors` infer edges from them. The
graph then gets the calls that were seen in real traffic (`observation`), the dependencies that the user declared
(`declarations`), and the results of earlier measurements (`measured`). Anything that could not be determined is
recorded in the graph as a gap.

Read `build_graph` in `graph.py` first.
"""
