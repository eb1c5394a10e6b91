"""Reads a cluster dump, such as the output of kubectl, must-gather or a support bundle, as a snapshot.

`detection` decides whether the input is a dump and finds its files, and `parsing` turns the files into objects. A dump
is often incomplete, so `coverage` works out which kinds and namespaces it includes, and `consistency` compares its pods
with its workloads. The snapshot reports the missing parts as gaps.

Read `read_dump` in `reading.py` first.
"""
