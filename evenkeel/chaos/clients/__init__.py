"""The clients that use an application during a fault. All follow the protocol in `client.py`.

They are probes (`probes/`), the users of a locustfile (`traffic/`), writers to a database or queue (`data/`), and a
user's functions (`functions/`). `addresses/` lets clients on this machine reach a Service.
"""
