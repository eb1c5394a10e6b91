"""How the nodes of each pool are replaced in an upgrade. The entry point is `pools.strategies`."""
