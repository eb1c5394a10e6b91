"""Load tests. A load scenario changes a service while Locust sends it requests, and then evaluates the recording.

Read `scenario.py` first, and then a short example such as `scenarios/manual_scaling.py`. `runner.py` gives the scenario
a `LoadContext`, with which it deploys a service, starts traffic and samples the pods. The context returns a
`LoadRecording`. `judge.py` lets the scenario turn it into figures, which are measured numbers with limits, and
decides the verdict.

To add a scenario, put a subclass of `LoadScenario` in a new file in `scenarios/`, and a test in suites/elasticity/. The
subclass is discovered automatically.
"""
