"""Gives any Service an address on loopback, for the user's own clients. Read relay.py first.

    client → 127.0.0.1:PORT → forwarder.py → one exec stream → relay.c in a pod → the Service → its pods

The forwarder is a process of its own, so that a busy test does not delay it. process.py starts it, and learns from its
heartbeats when the path itself was slow or broken. `evenkeel.chaos.history.path_gaps` sets the calls of those times
aside.
"""
