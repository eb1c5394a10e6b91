"""Load tests. A load scenario changes a service while Locust sends it requests, and then evaluates the recording.

To add one, put a subclass of `LoadScenario` in a new file in `scenarios/`, and a test in suites/elasticity/. It is
discovered automatically.
"""
