"""The load scenarios, one in each module.

`catalogue.py` imports every module here, and finds its subclass of `LoadScenario`. The method `run` deploys a service
and changes it under load, and `evaluate` turns the recording into figures. Read `manual_scaling.py` first.
"""
