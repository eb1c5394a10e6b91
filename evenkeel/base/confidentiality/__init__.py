"""Keeps credentials out of messages, and keeps cluster data away from other users of the machine.

Callers pass URLs and the output of other programs through `redact` before they show or store them. They write
confidential files with `private_files`, so that only the owner can read them. Read `redact.py` first.
"""
