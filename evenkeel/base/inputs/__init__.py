"""Reads untrusted input: within its work tree, without running its code, and within limits on size and time."""
