"""A discrete-event simulation of how a whole cluster reacts to a disruption.

`build.model.build_model` turns a snapshot into the model, and `simulate.simulate` returns a timeline.
"""
