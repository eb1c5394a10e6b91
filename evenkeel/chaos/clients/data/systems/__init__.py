"""The supported databases and queues, one in each module.

Each module has a subclass of `data.system.System`, which `data.catalogue` finds by the scheme of a URL. Read
`postgres.py` first.
"""
