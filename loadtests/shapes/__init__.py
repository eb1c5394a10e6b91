"""Locust load shapes, which decide how the request rate changes during a test.

Each file has one subclass of `loadtests.rate.RateShape`. Its method `hold_rate` returns the requests per second at a
time in the test's main period, and the base class converts that rate to a number of users. Read `step.py` first.
"""
