"""Predicts in detail what one drain, upgrade or failure of chosen nodes would do to a cluster.

Start with `predict.predict`. `targets` turns the request into a disruption, which is then simulated. `moves`,
`blockers`, `services` and `upgrade` each produce one part of the `Prediction`, and `unknowns` lists what could not be
read or is not modelled.
"""
