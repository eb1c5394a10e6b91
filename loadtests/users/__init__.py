"""Locust user classes, which decide what requests a load test sends.

Each file has one user class, whose tasks start at the steady rate that `loadtests.pace.PacedUser` sets. The parameters
of a class are Locust options that its file declares. Read `plain.py` first.
"""
