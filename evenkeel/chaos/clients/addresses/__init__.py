"""Gives any Service an address on loopback, for the user's own clients. Read relay.py first.

    client → 127.0.0.1:PORT → forwarder.py → one exec stream → relay.c in a pod → the Service → its pods

This package calls the chain from the forwarder to the relay "the path". The forwarder is a separate process, so that a
busy test does not delay it. process.py starts the forwarder, and learns from its heartbeats when the path was slow or
broken. `evenkeel.chaos.history.path_gaps` excludes the calls of those periods from the measurement, because they say
nothing about the application.
"""
