"""Helpers for measuring time and for waiting.

`waiting` polls a condition until a timeout, and calls a function for several items in threads. `clock` provides a clock
that keeps running while the machine is suspended. Read `waiting.py` first.
"""
