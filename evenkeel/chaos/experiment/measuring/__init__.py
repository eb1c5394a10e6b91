"""Measures a fault with Evenkeel's own probes, and with the traffic and writes that the options ask for.

The class `Probes` in `block_clients.py` calls these modules, which share a `Measurement`. `preflight` checks that the
fault can be measured. `probing` starts the prober process on this machine and, through `clients`, the probe pods. It
then waits for a `baseline`. During the fault, `probe_status` tells the block whether the requests have recovered. At
the end, `final_checks` reads the remaining evidence. Read `probing.py` first.
"""
