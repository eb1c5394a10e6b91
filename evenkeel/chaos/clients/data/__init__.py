"""Adapters that let `chaos.writes` and `--data` write numbers to a database or queue, and read them back.

Read `system.py` first: it defines the interface that each module in `systems/` implements for one product.
`catalogue.py` selects the adapter for a URL, and `store.DataStore` uses it to create temporary storage, write numbers
and read them back. `workload.py` runs the clients of `--data`, and returns their history as
`evenkeel.chaos.history.writes.DataWrites`.
"""
