"""Simulates the built-in workload controllers, such as those for Deployments and StatefulSets.

Each controller's module defines `CONTROLLERS`, a dictionary from a workload kind to an `engine.Controller`, and
`simulation/registry.py` finds these automatically. The simulation calls a controller when something happens to one of
its pods or when a rollout starts. The controller reacts by creating or deleting pods in the simulation.

Read `Controller` in `simulation/engine.py` first, and then `deployment.py`.
"""
