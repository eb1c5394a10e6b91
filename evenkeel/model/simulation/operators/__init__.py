"""Describes Kubernetes operators that manage pods, so that their custom resources can be simulated.

Each public module is an adapter that defines at least one `adapters.Operator`, and `simulation/registry.py` finds these
automatically. An adapter can say which objects the operator creates for a custom resource, how the operator replaces
and updates pods, and which label marks the leader of a database.

Read `simulation/adapters.py` first, and then `rabbitmq.py` for a short example.
"""
