"""Keeps credentials out of messages, and keeps cluster data away from other users of the machine.

Text from an application or from a user's code goes through `free_text`, which by default shows none of it. URLs, and
the messages of Kubernetes and of tools, go through `redact`. Confidential files are written with `private_files`, so
that only the owner can read them. Read `free_text.py` first.
"""
