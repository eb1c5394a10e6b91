"""Models the clouds and programs that replace nodes, such as GKE and Karpenter, with one module for each.

Each module defines `PROVIDER`, a `strategy.Provider`, and `upgrades/pools.py` finds these automatically. A provider
recognizes its own nodes, names the pool of each, and builds the `Strategy` that upgrades a pool.

Read `one_at_a_time.py` first. It handles the nodes that no other provider recognizes.
"""
