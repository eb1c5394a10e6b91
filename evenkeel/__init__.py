"""The engine of Evenkeel, a conformance and chaos test suite for highly available architectures on Kubernetes.

An audit starts with a snapshot of Kubernetes objects, which `kube` reads from a cluster or `sources` renders from a
repository. `model` estimates what each kind of failure would do to each service, and `audit` runs the controls and
applies the user's policy. `chaos` injects real faults and measures their effects, and `testing` is the public API for
doing so in a user's own tests. The results of a run are saved in run.json, from which `report` renders every report.
`base` holds the result types and the policy that these packages share, and `lab` provides a local cluster.

Read `plugin.py` first to follow a run of `pytest --evenkeel`, or `cli/main.py` to follow an `evenkeel` command.
"""
