"""Reads untrusted input within limits on size and time."""
