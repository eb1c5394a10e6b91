"""Simulates how a whole cluster reacts to a disruption, as a sequence of discrete events.

`builders.model.build_model` turns a snapshot into a `model.Cluster`, and the modules in `scenarios` list the
disruptions that can happen to that cluster. `simulate.simulate` runs one disruption. During the run, `engine` takes
each pod through admission, scheduling, startup and termination, while `controllers` and `operators` decide when pods
are replaced. The result is a `timeline.Timeline`, which records what happened to the pods and to the endpoints of each
service.

Read `simulate.py` first, and then `model.py` and `engine.py`.
"""
