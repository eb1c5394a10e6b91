"""Recognizes the software that a workload runs, and decides what that means for the workload's availability.

Facts about known products are kept in the YAML files in `products/` and in `traits.yaml`. `catalogue` loads the
products and matches them to container images. The other modules combine these facts with a workload's settings to
answer one question each, such as whether it replicates its state (`replication`) or can safely run a second pod
(`singletons`). The controls and the simulation use the same answers.

Read `product.py` first for the format of the files, and then `catalogue.py`.
"""
