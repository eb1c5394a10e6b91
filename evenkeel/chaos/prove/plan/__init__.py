"""Decides which faults test an application, and in which order.

`estimation` and `survey` describe the application as a `model`. `scenarios` describes each kind of fault as data.
`planner` lets tests share a fault as long as each result has only one possible cause.
"""
