"""Faults that hit a stateful system with a leader, such as a database or a message broker.

`stateful` finds the system's pods and its leader, which become the victim. It also provides the observers that poll the
leader, probe the system and send test writes. Each fault adds one way to fail: it deletes pods, cuts a node's power, or
takes a node's link down. Read `leader_kill.py` first, and then `stateful.py`.
"""
