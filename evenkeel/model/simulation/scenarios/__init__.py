"""Defines the scenarios that form the columns of the failure matrix, such as a node drain or a zone failure.

A module defines `SCENARIOS`, a dictionary from a column to a `simulate.ScenarioModel`, and `impact/columns.py` finds
these automatically. Given a cluster, a scenario yields every disruption of its kind, for example one drain for each
node that has pods. `simulate.simulate` then runs one disruption at a time.

Read `drain.py` first for a short example.
"""
