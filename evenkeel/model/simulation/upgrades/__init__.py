"""Simulates how the nodes of each node pool are replaced during a cluster upgrade.

`pools.strategies` assigns every Ready node to a provider and a pool. The provider's module in `providers` turns the
pool's settings into a `strategy.Strategy`, which says how many nodes are drained at a time and when a blocked drain
ends. `scenarios/upgrade.py` runs these strategies in a simulation.

Read `strategy.py` first, and then `pools.py`.
"""
