"""Adapters that let `chaos.writes` and `--data` write numbers to a database or queue, and read them back.

Each supported system is a module in `systems/`. `store.DataStore` adds what they have in common, and `workload` has the
clients of `--data`.
"""
