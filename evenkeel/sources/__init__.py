"""Turns repositories, Helm charts, Kustomize overlays and cluster dumps into snapshots. All input is untrusted.

The result is a list of environments. An environment holds the snapshot of the objects that run together in one cluster.
If the policy declares its environments, `declared` renders exactly those. A cluster dump is read by `dumps`. Any other
input goes through these steps:

- `discovery` searches the files for sources, such as charts and kustomizations.
- `rendering` renders each source into a part, and `reconcile` adds what Flux or Argo CD would install.
- `grouping` decides which parts run in the same cluster, and `naming` names each group.

Anything that can't be rendered is recorded in the snapshot as a gap. Read `read_environments` in `environments.py`
first, and then `model.py` for the shared types.
"""
